import ChatModel
import Encodings
import NIOCore
import NIOHTTP1
import Session
import WireProtocol

/// What a request for a file asks for, and how it is answered: 200, 206, 304 or 416.
struct DownloadRequest: Sendable {
    /// Whether the file is to be saved, whatever its type.
    let isSaved: Bool
    /// Whether the client's cache may keep the file. An `<img>` can say so only in its URL.
    let isCached: Bool
    private let range: String?
    private let ifRange: String?
    private let ifNoneMatch: String?

    init(_ query: Form, _ fields: HTTPHeaders) {
        // Browsers ignore a link's `download` attribute if the link leads to another origin.
        self.init(isSaved: query["download"] == "1", isCached: query["cache"] != "0", fields)
    }

    init(isSaved: Bool, isCached: Bool, _ fields: HTTPHeaders) {
        self.isSaved = isSaved
        self.isCached = isCached
        range = fields.joined("range")
        ifRange = range == nil ? nil : fields.joined("if-range")
        ifNoneMatch = fields.joined("if-none-match")
    }

    /// Whether the answer is the whole file in any case.
    var isUnconditional: Bool { range == nil && ifNoneMatch == nil }

    /// The right that a URL claims; nil if it has no signature.
    static func signedAccess(to blob: BlobID, _ query: Form) throws -> BlobAccess? {
        guard let signature = query["s"], let expiry = try query.number("e") else { return nil }
        let link = MediaLink(blob: blob, place: try place(query), expiresAtMs: expiry)
        return .signed(link, signature: signature)
    }

    /// What a signed URL names.
    private static func place(_ query: Form) throws -> MediaPlace? {
        if let text = query["u"] {
            guard let user = UserID(text) else {
                throw ServiceError.invalid("u", "is no user")
            }
            return .profile(user)
        }
        if let text = query["g"] {
            guard let group = ConversationID(text) else {
                throw ServiceError.invalid("g", "is no conversation")
            }
            return .group(group)
        }
        guard let text = query["c"], let seq = try query.number("n") else { return nil }
        guard let conversation = ConversationID(text) else {
            throw ServiceError.invalid("c", "is no conversation")
        }
        return .message(conversation, seq)
    }

    /// Answers with the first piece read, so that a file that can't be had gets an error instead of
    /// a broken connection. The answer comes inline or on a lane of the node.
    func deliver(_ port: any BlobPort, nowMs: Milliseconds, answer: @escaping Answer<FileAnswer>) {
        let view = port.view
        let etag = Self.tag(of: view)
        var head = HTTPResponseHead(version: .http1_1, status: .ok, headers: fields(of: view))
        let caching = Self.caching(isCached, until: port.expiresAtMs, nowMs: nowMs)
        head.headers.add(name: "Cache-Control", value: caching)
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
        if let first = body.readIfCached() {
            return answer(.success(FileAnswer(head: head, first: first)))
        }
        body.read { [head] in answer($0.map { FileAnswer(head: head, first: $0) }) }
    }

    private static func tag(of view: BlobView) -> String { "\"" + view.blob.description + "\"" }

    /// The value of `Cache-Control` for a file whose link is good until a time.
    static func caching(
        _ isCached: Bool, until expiresAtMs: Milliseconds?, nowMs: Milliseconds
    ) -> String {
        guard isCached else { return "no-store" }
        guard let expiresAtMs else { return "private, no-cache" }
        let seconds = (expiresAtMs - min(expiresAtMs, nowMs)) / 1_000
        return "private, max-age=" + String(seconds) + ", immutable"
    }

    /// The fields that depend neither on the time nor on the range.
    func fields(of view: BlobView) -> HTTPHeaders {
        let type = MediaDisposition.sanitized(view.type)
        return [
            "Content-Type": MediaDisposition.delivered(type), "ETag": Self.tag(of: view),
            "Accept-Ranges": "bytes",
            "Content-Disposition": MediaDisposition.field(type, name: view.name, isSaved: isSaved),
            "X-Content-Type-Options": "nosniff", "Content-Security-Policy": MediaDisposition.policy,
            // A cache must not give a page of another origin an answer without its permission.
            "Vary": "Origin",
            "Cross-Origin-Resource-Policy": "same-origin",
        ]
    }
}
