import Bytes
import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import Session
import WireProtocol

/// Uploads and the delivery of media.
extension Routes {
    var mediaCalls: [Call] {
        [
            Call(.post, "/v1/media") { request, _ in
                try await upload(request, by: identity(request))
            },
            Call(.get, "/media/:blob", blob),
        ]
    }

    /// Bytes handed to the node, or read from it, at a time.
    private static let mediaPieceBytes = 256 << 10

    func upload(_ request: Request, by identity: Identity) async throws -> Response {
        let size = request.headers[.contentLength].flatMap(UInt64.init)
        guard (size ?? 0) <= limits.mediaBytes else { throw Self.tooLarge(limits) }
        let announced = UploadRequest(
            type: MediaDisposition.sanitized(request.headers[.contentType]), size: size,
            contentHash: try Self.contentHash(request))
        let port = try await answer {
            node.uploads.beginUpload(announced, by: identity, answer: $0)
        }
        let last: [UInt8]
        do {
            last = try await Self.receiving { try await pour(request, into: port) }
        } catch {
            port.abandon()
            throw error
        }
        let view = try await answer { port.finish(with: last, answer: $0) }
        return reply(request, .created) { $0.upload(view) }
    }

    /// Streams the body to the node, whose answers are the back pressure. Returns the last bytes,
    /// which fill no piece.
    private func pour(_ request: Request, into port: any UploadPort) async throws -> [UInt8] {
        var total: UInt64 = 0
        var piece: [UInt8] = []
        for try await buffer in request.body {
            total += UInt64(buffer.readableBytes)
            guard total <= limits.mediaBytes else { throw Self.tooLarge(limits) }
            buffer.withUnsafeReadableBytes { piece.append(contentsOf: $0) }
            guard piece.count >= Self.mediaPieceBytes else { continue }
            let full = piece
            piece = []
            try await answer { port.append(full, answer: $0) }
        }
        return piece
    }

    private static func tooLarge(_ limits: Limits) -> ServiceError {
        ServiceError(.tooLarge, "media is above \(limits.mediaBytes) bytes")
    }

    /// `X-Content-SHA256`: 64 hexadecimal digits.
    static func contentHash(_ request: Request) throws(ServiceError) -> [UInt8]? {
        guard let name = HTTPField.Name("X-Content-SHA256"), let text = request.headers[name]
        else { return nil }
        guard let hash = Hex.decode(text), hash.count == 32 else {
            throw ServiceError(.invalidArgument, "X-Content-SHA256: is not 64 hexadecimal digits")
        }
        return hash
    }

    @Sendable private func blob(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let id: BlobID = try context.identifier("blob")
        let access: BlobAccess
        let query = FormQuery(request.uri.query)
        if let signature = query["s"], let expiry = try query.number("e") {
            let link = MediaLink(blob: id, place: try Self.place(query), expiresAtMs: expiry)
            access = .signed(link, signature: signature)
        } else {
            access = .user(id, try await identity(request, reading: .slots([id.slot])))
        }
        let port = try await answer { node.downloads.openBlob(access, answer: $0) }
        return try await Self.deliver(
            request, port, on: context.loop, nowMs: host.wallMilliseconds())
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

    /// The response for an opened blob: 200, 206, 304 or 416.
    private static func deliver(
        _ request: Request, _ port: any BlobPort, on loop: any EventLoop, nowMs: Milliseconds
    ) async throws -> Response {
        let view = port.view
        let etag = "\"\(view.blob)\""
        // Browsers ignore a link's `download` attribute if the link leads to another origin.
        var fields = mediaFields(
            view, etag, isSaved: FormQuery(request.uri.query)["download"] == "1")
        if let end = port.expiresAtMs {
            let seconds = end > nowMs ? (end - nowMs) / 1_000 : 0
            fields[.cacheControl] = "private, max-age=\(seconds), immutable"
        } else {
            fields[.cacheControl] = "private, no-cache"
        }
        if EntityTag.matches(request.headers[.ifNoneMatch], etag) {
            fields[.contentType] = nil
            return Response(status: .notModified, headers: fields)
        }
        // If-Range with another tag: the client's part is of something else, so send the whole.
        let condition = request.headers[.ifRange]
        let range =
            condition == nil || condition == etag
            ? ByteRange(request.headers[.range], size: view.size) : .whole
        switch range {
        case .notSatisfiable:
            var response = Problem.response(
                ServiceError(.rangeNotSatisfiable, "the media has \(view.size) bytes"))
            response.headers[.contentRange] = "bytes */\(view.size)"
            return response
        case .whole:
            return try await stream(port, 0..<view.size, .ok, fields, on: loop)
        case .part(let part):
            fields[.contentRange] = "bytes \(part.lowerBound)-\(part.upperBound - 1)/\(view.size)"
            return try await stream(port, part, .partialContent, fields, on: loop)
        }
    }

    private static func mediaFields(_ view: BlobView, _ etag: String, isSaved: Bool) -> HTTPFields {
        let type = MediaDisposition.sanitized(view.type)
        var fields: HTTPFields = [
            .contentType: MediaDisposition.delivered(type), .eTag: etag, .acceptRanges: "bytes",
            .contentDisposition: MediaDisposition.field(type, name: view.name, isSaved: isSaved),
            .xContentTypeOptions: "nosniff", .contentSecurityPolicy: MediaDisposition.policy,
            // A cache must not give a page of another origin an answer without its permission.
            .vary: "Origin",
        ]
        if let name = HTTPField.Name("Cross-Origin-Resource-Policy") {
            fields[name] = "same-origin"
        }
        return fields
    }

    /// Reads a piece at a time, as fast as the client takes it. The first is read before the answer
    /// begins, so that a file that can't be had gets an error instead of a broken connection.
    private static func stream(
        _ port: any BlobPort, _ range: Range<UInt64>, _ status: HTTPResponse.Status,
        _ fields: HTTPFields, on loop: any EventLoop
    ) async throws -> Response {
        @Sendable func piece(at start: UInt64) async throws -> ByteBuffer {
            let part = start..<min(start + UInt64(mediaPieceBytes), range.upperBound)
            if part.isEmpty { return ByteBuffer() }
            let buffer: ByteBuffer = try await answer { answer in
                // The copy is made on the thread that read the bytes, not on the event loop.
                port.read(part) { answer($0.map(ByteBuffer.init(bytes:))) }
            }
            guard buffer.readableBytes == part.count else {
                throw ServiceError(.internal, "the media ended early")
            }
            return buffer
        }
        var fields = fields
        fields[.contentLength] = String(range.count)
        let first = try await piece(at: range.lowerBound)
        let rest = range.dropFirst(first.readableBytes)
        if rest.isEmpty {
            return Response(status: status, headers: fields, body: ResponseBody(byteBuffer: first))
        }
        let starts = stride(from: rest.lowerBound, to: rest.upperBound, by: mediaPieceBytes)
        let body = ResponseBody(contentLength: range.count) { writer in
            try await withTaskExecutorPreference(LoopExecutor(loop)) {
                try await writer.write(first)
                for start in starts { try await writer.write(piece(at: start)) }
            }
            try await writer.finish(nil)
        }
        return Response(status: status, headers: fields, body: body)
    }
}
