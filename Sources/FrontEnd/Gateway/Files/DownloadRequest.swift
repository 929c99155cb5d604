import ChatModel
import NIOCore
import NIOHTTP1
import Session

/// What a request for a file asks for, and how it is answered: 200, 206, 304 or 416.
struct DownloadRequest: Sendable {
    /// The right that the URL claims; nil if it has no signature.
    let signed: BlobAccess?
    private let isSaved: Bool
    private let range: String?
    private let ifRange: String?
    private let ifNoneMatch: String?

    init(_ blob: BlobID, _ query: FormQuery, _ fields: HTTPHeaders) throws {
        if let signature = query["s"], let expiry = try query.number("e") {
            let link = MediaLink(blob: blob, place: try Self.place(query), expiresAtMs: expiry)
            signed = .signed(link, signature: signature)
        } else {
            signed = nil
        }
        // Browsers ignore a link's `download` attribute if the link leads to another origin.
        isSaved = query["download"] == "1"
        range = fields.joined("range")
        ifRange = fields.joined("if-range")
        ifNoneMatch = fields.joined("if-none-match")
    }

    /// What a signed URL names.
    private static func place(_ query: FormQuery) throws -> MediaPlace? {
        if let text = query["u"] {
            guard let user = UserID(text) else {
                throw ServiceError(.invalidArgument, "u: is no user")
            }
            return .profile(user)
        }
        if let text = query["g"] {
            guard let group = ConversationID(text) else {
                throw ServiceError(.invalidArgument, "g: is no conversation")
            }
            return .group(group)
        }
        guard let text = query["c"], let seq = try query.number("n") else { return nil }
        guard let conversation = ConversationID(text) else {
            throw ServiceError(.invalidArgument, "c: is no conversation")
        }
        return .message(conversation, seq)
    }

    /// Opens the file and reads the first piece, so that a file that can't be had gets an error
    /// instead of a broken connection. The answer comes on a lane of the node.
    func open(
        _ access: BlobAccess, at node: any DownloadPort, nowMs: Milliseconds,
        answer: @escaping Answer<FileAnswer>
    ) {
        let readAhead = range == nil && ifNoneMatch == nil ? UInt64(FileAnswer.pieceBytes) : 0
        node.openBlob(access, readAhead: readAhead) { opened in
            switch opened {
            case .failure(let error): answer(.failure(error))
            case .success(let (port, firstBytes)): deliver(port, firstBytes, nowMs, answer)
            }
        }
    }

    private func deliver(
        _ port: any BlobPort, _ firstBytes: [UInt8], _ nowMs: Milliseconds,
        _ answer: @escaping Answer<FileAnswer>
    ) {
        let view = port.view
        let etag = "\"" + view.blob.description + "\""
        let lifeMs = port.expiresAtMs.map { $0 - min($0, nowMs) }
        var head = HTTPResponseHead(
            version: .http1_1, status: .ok, headers: fields(view, etag, lifeMs: lifeMs))
        var wanted = 0..<view.size
        if EntityTag.matches(ifNoneMatch, etag) {
            (head.status, wanted) = (.notModified, 0..<0)
            head.headers.remove(name: "Content-Type")
        } else if ifRange == nil || ifRange == etag {
            // With another tag the client's part is of something else, so it gets the whole.
            switch ByteRange(range, size: view.size) {
            case .whole: break
            case .part(let part):
                (head.status, wanted) = (.partialContent, part)
                head.headers.add(
                    name: "Content-Range",
                    value: "bytes \(part.lowerBound)-\(part.upperBound - 1)/\(view.size)")
            case .notSatisfiable:
                var refusal = FileAnswer(
                    refusal: ServiceError(.rangeNotSatisfiable, "the media has \(view.size) bytes"))
                refusal.head.headers.add(name: "Content-Range", value: "bytes */\(view.size)")
                return answer(.success(refusal))
            }
        }
        head.headers.add(name: "Content-Length", value: String(wanted.count))
        let body = FileAnswer.Rest(port: port, range: wanted)
        guard firstBytes.isEmpty, !wanted.isEmpty else {
            return answer(.success(FileAnswer(head: head, first: body.piece(firstBytes))))
        }
        body.read { [head] in answer($0.map { FileAnswer(head: head, first: $0) }) }
    }

    private func fields(_ view: BlobView, _ etag: String, lifeMs: Milliseconds?) -> HTTPHeaders {
        let type = MediaDisposition.sanitized(view.type)
        let caching = lifeMs.map { "private, max-age=\($0 / 1_000), immutable" }
        return [
            "Content-Type": MediaDisposition.delivered(type), "ETag": etag,
            "Accept-Ranges": "bytes",
            "Content-Disposition": MediaDisposition.field(type, name: view.name, isSaved: isSaved),
            "X-Content-Type-Options": "nosniff", "Content-Security-Policy": MediaDisposition.policy,
            // A cache must not give a page of another origin an answer without its permission.
            "Vary": "Origin",
            "Cross-Origin-Resource-Policy": "same-origin",
            "Cache-Control": caching ?? "private, no-cache",
        ]
    }
}
