import Bytes
import ChatModel
import Encodings
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import NIOHTTP1
import NIOHTTPTypesHTTP1
import Routing
import Session
import WireProtocol

/// The uploads and downloads that ``FileHandler`` leaves to the router.
enum MediaRoutes {
    static var all: [RawRoute] {
        [
            RawRoute(MediaCalls.uploadFile, takeUpload), RawRoute(MediaCalls.downloadFile, blob),
            RawRoute(MediaCalls.clearCache) { _ in
                Response(HTTPAnswer(status: 204, headers: ["Clear-Site-Data": #""cache""#]))
            },
            RawRoute(TransferCalls.importFile) {
                let user = try await $0.admit(to: TransferCalls.importFile).input
                let author = Identity(user: user, device: Identity.noDevice, expiresAtMs: .max)
                return try await upload($0, by: author)
            },
        ]
    }

    private static func takeUpload(_ exchange: Exchange) async throws -> Response {
        let identity = try await exchange.identity()
        guard !MediaDisposition.isEnvelope(exchange.request.headers[.contentType] ?? "") else {
            throw ServiceError(
                .unsupportedMediaType, field: "Content-Type",
                "multipart is not taken; send the file itself as the body, "
                    + "as curl --data-binary @FILE does")
        }
        return try await upload(exchange, by: identity)
    }

    private static func upload(_ exchange: Exchange, by identity: Identity) async throws -> Response
    {
        let (request, bytesMax) = (exchange.request, exchange.limits.mediaBytes)
        let announced = try UploadRequest(HTTPHeaders(request.headers), bytesMax: bytesMax)
        let port = try await answer {
            exchange.node.uploads.beginUpload(announced, by: identity, answer: $0)
        }
        let last: [UInt8]
        do {
            last = try await Request.receiving {
                try await pour(request, into: port, upTo: bytesMax)
            }
        } catch {
            port.abandon()
            throw error
        }
        let view = try await answer { port.finish(with: last, answer: $0) }
        return Response(try MediaCalls.uploadFile.response.encode(view, exchange))
    }

    /// Streams the body to the node, whose answers are the back pressure. Returns the last bytes,
    /// which fill no piece.
    private static func pour(_ request: Request, into port: any UploadPort, upTo bytesMax: UInt64)
        async throws -> [UInt8]
    {
        var total: UInt64 = 0
        var piece: [UInt8] = []
        for try await buffer in request.body {
            total += UInt64(buffer.readableBytes)
            guard total <= bytesMax else { throw tooLarge(bytesMax: bytesMax) }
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
            throw ServiceError.invalid("X-Content-SHA256", "is not 64 hexadecimal digits")
        }
        return hash
    }

    private static func blob(_ exchange: Exchange) async throws -> Response {
        let (id, query) = (try exchange.input(of: MediaCalls.downloadFile), exchange.query)
        let asked = DownloadRequest(query, HTTPHeaders(exchange.request.headers))
        let access: BlobAccess
        if let signed = try DownloadRequest.signedAccess(to: id, query) {
            access = signed
        } else {
            access = .user(id, try await exchange.identity(reading: .slots([id.slot])))
        }
        let download = try await answer { (done: @escaping Answer<FileAnswer>) in
            exchange.node.downloads.openBlob(access) { [host = exchange.host] opened in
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
            body: body(from: download.first, on: exchange.context.channel.eventLoop))
    }

    /// Reads a piece at a time, as fast as the client takes it.
    private static func body(from first: FileAnswer.Piece, on loop: any EventLoop) -> ResponseBody {
        guard let rest = first.rest else { return ResponseBody(byteBuffer: first.bytes) }
        return ResponseBody(contentLength: first.bytes.readableBytes + rest.range.count) { writer in
            try await withTaskExecutorPreference(LoopExecutor(loop)) {
                var piece = first
                try await writer.write(piece.bytes)
                while let rest = piece.rest {
                    piece = try await answer { rest.read(answer: $0) }
                    try await writer.write(piece.bytes)
                }
            }
            try await writer.finish(nil)
        }
    }
}
