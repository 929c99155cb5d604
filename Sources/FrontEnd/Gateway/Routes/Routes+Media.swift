import Bytes
import ChatModel
import Encodings
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import NIOHTTP1
import NIOHTTPTypesHTTP1
import Session
import WireProtocol

/// The uploads and downloads that ``FileHandler`` leaves to the router.
extension Routes {
    static let uploadPath = "/v1/media"

    var mediaCalls: [Call] {
        let link: [OpenAPI.Input] = [
            .id("c"), .number("n"), .id("u"), .id("g"), .number("e"), .text("s"),
            .query("download", .choice(["1"])), .query("cache", .choice(["0"])), .header("Range"),
            .header("If-Range"), .header("If-None-Match"),
        ]
        return [
            Route(.post, RouterPath(Self.uploadPath), takeUpload)
                .named(
                    "uploadFile", .user,
                    takes: [.bytes("application/octet-stream"), .header("X-Content-SHA256")],
                    gives: [.created(.upload), .overQuota],
                    note: "The body is the file itself, and Content-Type may name its type."),
            Route(.get, "/media/:blob", blob)
                .named(
                    "downloadFile", .userOrLink, takes: link,
                    gives: [
                        .file(.ok), .file(.partialContent).with("Content-Range"),
                        .empty(.notModified), .refusal(.rangeNotSatisfiable),
                    ], note: "Load the url of a Media as it is: its query is the right to do so."),
            Route(.post, "/v1/clear-cache") { _, _ in Self.cacheClearing }
                .named(
                    "clearCache", .anybody, takes: [], gives: [.noContent],
                    note: "The answer has a browser drop the files that it has cached."),
        ]
    }

    /// Has a browser drop the files that it has cached. It needs no token, since the session that
    /// loaded them may have been ended from elsewhere.
    private static var cacheClearing: Response {
        var response = noContent
        if let name = HTTPField.Name("Clear-Site-Data") { response.headers[name] = #""cache""# }
        return response
    }

    @Sendable private func takeUpload(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        guard !MediaDisposition.isEnvelope(request.headers[.contentType] ?? "") else {
            throw ServiceError(
                .unsupportedMediaType,
                "Content-Type: multipart is not taken; send the file itself as the body, "
                    + "as curl --data-binary @FILE does")
        }
        return try await upload(request, by: identity)
    }

    func upload(_ request: Request, by identity: Identity) async throws -> Response {
        let announced = try UploadRequest(HTTPHeaders(request.headers), bytesMax: limits.mediaBytes)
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
            guard total <= limits.mediaBytes else {
                throw Self.tooLarge(bytesMax: limits.mediaBytes)
            }
            buffer.withUnsafeReadableBytes { piece.append(contentsOf: $0) }
            guard piece.count >= FileAnswer.pieceBytes else { continue }
            let full = piece
            piece = []
            try await answer { port.append(full, answer: $0) }
        }
        return piece
    }

    static func tooLarge(bytesMax: UInt64) -> ServiceError {
        ServiceError(.tooLarge, "media is above \(bytesMax) bytes")
    }

    /// `X-Content-SHA256`: 64 hexadecimal digits.
    static func contentHash(_ fields: HTTPHeaders) throws(ServiceError) -> [UInt8]? {
        guard let text = fields.joined("x-content-sha256") else { return nil }
        guard let hash = Hex.decode(text), hash.count == 32 else {
            throw ServiceError(.invalidArgument, "X-Content-SHA256: is not 64 hexadecimal digits")
        }
        return hash
    }

    @Sendable private func blob(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let id: BlobID = try context.identifier("blob")
        let query = Form(query: request.uri.query)
        let asked = DownloadRequest(query, HTTPHeaders(request.headers))
        let access: BlobAccess
        if let signed = try DownloadRequest.signedAccess(to: id, query) {
            access = signed
        } else {
            access = .user(id, try await identity(request, reading: .slots([id.slot])))
        }
        let download = try await answer { (done: @escaping Answer<FileAnswer>) in
            node.downloads.openBlob(access) { [host] opened in
                switch opened {
                case .failure(let error): done(.failure(error))
                case .success(let port):
                    asked.deliver(port, nowMs: host.wallMilliseconds(), answer: done)
                }
            }
        }
        let head = try HTTPResponse(download.head)
        return Response(
            status: head.status, headers: head.headerFields,
            body: Self.body(from: download.first, on: context.loop))
    }

    /// Reads a piece at a time, as fast as the client takes it.
    private static func body(from first: FileAnswer.Piece, on loop: any EventLoop) -> ResponseBody {
        guard let rest = first.rest else { return ResponseBody(byteBuffer: first.bytes) }
        return ResponseBody(contentLength: first.bytes.readableBytes + rest.range.count) { writer in
            try await withTaskExecutorPreference(LoopExecutor(loop)) {
                var piece = first
                try await writer.write(piece.bytes)
                while let rest = piece.rest {
                    piece = try await answer(rest.read)
                    try await writer.write(piece.bytes)
                }
            }
            try await writer.finish(nil)
        }
    }
}
