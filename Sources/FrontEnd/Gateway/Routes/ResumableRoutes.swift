import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import NIOHTTP1
import NIOHTTPTypesHTTP1
import Session
import WireProtocol

/// Uploads that resume: tus 1.0 with creation, expiration and termination.
enum ResumableRoutes {
    static var all: [RawRoute] {
        [
            RawRoute(MediaCalls.getUploadOptions, tus(abilities)),
            RawRoute(MediaCalls.createUpload, tus(create)),
            RawRoute(MediaCalls.getUpload, tus(progress)),
            RawRoute(MediaCalls.continueUpload, tus(resume)),
            RawRoute(MediaCalls.deleteUpload, tus(cancel)),
        ]
    }

    /// What arrives is made durable in pieces of at most this size.
    private static let pieceBytes = 1 << 20
    /// On a slow line smaller ones will do, so that little is lost when it goes silent.
    private static let slowPiece = (bytes: 64 << 10, after: TimeAmount.seconds(1))

    /// Every answer names the version, refusals too.
    private static func tus(_ handler: @escaping RawRoute.Handler) -> RawRoute.Handler {
        { exchange in
            let request = exchange.request
            var response: Response
            do {
                if request.method != .options,
                    request.headers[Tus.resumable] ?? Tus.version != Tus.version
                {
                    response = Response(
                        status: .preconditionFailed, headers: [Tus.versions: Tus.version])
                } else {
                    response = try await handler(exchange)
                }
            } catch let error as ServiceError {
                response = Problem.response(error)
            }
            response.headers[Tus.resumable] = Tus.version
            return response
        }
    }

    private static func abilities(_ exchange: Exchange) -> Response {
        Response(
            status: .noContent,
            headers: [
                .allow: "POST, OPTIONS", Tus.versions: Tus.version,
                Tus.extensions: "creation,expiration,termination",
                Tus.sizeMax: "\(exchange.limits.mediaBytes)",
            ])
    }

    private static func create(_ exchange: Exchange) async throws -> Response {
        let (identity, request) = (try await exchange.identity(), exchange.request)
        let metadata = request.headers[Tus.metadata] ?? ""
        let announced = UploadRequest(
            type: MediaDisposition.sanitized(try Tus.type(inMetadata: metadata)),
            size: try Tus.number(Tus.length, in: request.headers),
            contentHash: try MediaRoutes.contentHash(HTTPHeaders(request.headers)),
            metadata: metadata)
        let state = try await answer {
            exchange.node.uploads.createUpload(announced, by: identity, answer: $0)
        }
        var fields = Tus.fields(state)
        fields[.location] = exchange.baseURL + MediaCalls.getUpload(state.blob).target
        return Response(status: .created, headers: fields)
    }

    /// A finished upload is shown as `POST /v1/media` would.
    private static func progress(_ exchange: Exchange) async throws -> Response {
        let state = try await open(exchange).state
        var response =
            try state.file.map { Response(try MediaCalls.uploadFile.response.encode($0, exchange)) }
            ?? Response(status: .ok, headers: [.cacheControl: "no-store", .contentLength: "0"])
        response.status = .ok
        response.headers.append(contentsOf: Tus.fields(state))
        if !state.metadata.isEmpty { response.headers[Tus.metadata] = state.metadata }
        return response
    }

    private static func resume(_ exchange: Exchange) async throws -> Response {
        let (port, request) = (try await open(exchange), exchange.request)
        guard MediaDisposition.essence(request.headers[.contentType] ?? "") == Tus.pieceType else {
            throw ServiceError(
                .unsupportedMediaType, field: "Content-Type", "must be \(Tus.pieceType)")
        }
        guard try Tus.number(Tus.offset, in: request.headers) == port.state.offset else {
            throw ServiceError.otherOffset(port.state.offset)
        }
        let announced = request.headers[.contentLength].flatMap(UInt64.init) ?? 0
        guard announced <= port.state.size - port.state.offset else { throw ServiceError.beyondEnd }
        let state = try await Request.receiving { try await pour(request, into: port) }
        return Response(status: .noContent, headers: Tus.fields(state))
    }

    /// Streams the body to the node. What came before a break is kept.
    private static func pour(_ request: Request, into port: any ResumePort) async throws
        -> UploadState
    {
        var (state, piece, keptAt) = (port.state, [UInt8](), NIODeadline.now())
        func keep() async throws {
            let (bytes, offset) = (Array(piece.prefix(Self.pieceBytes)), state.offset)
            piece.removeFirst(bytes.count)
            state = try await answer { port.append(bytes, at: offset, answer: $0) }
            keptAt = .now()
        }
        do {
            for try await buffer in request.body {
                buffer.withUnsafeReadableBytes { piece.append(contentsOf: $0) }
                guard UInt64(piece.count) <= state.size - state.offset else {
                    throw ServiceError.beyondEnd
                }
                let isSlow = .now() - keptAt >= Self.slowPiece.after
                while piece.count >= (isSlow ? Self.slowPiece.bytes : Self.pieceBytes) {
                    try await keep()
                }
            }
        } catch  where !(error is ServiceError) {
            if !piece.isEmpty { try await keep() }
            throw error
        }
        if !piece.isEmpty { try await keep() }
        return state
    }

    private static func cancel(_ exchange: Exchange) async throws -> Response {
        let (identity, blob) = try await exchange.identity(andFileOf: MediaCalls.getUpload)
        try await answer { exchange.node.uploads.cancelUpload(blob, by: identity, answer: $0) }
        return Response(status: .noContent)
    }

    private static func open(_ exchange: Exchange) async throws -> any ResumePort {
        let (identity, blob) = try await exchange.identity(andFileOf: MediaCalls.getUpload)
        return try await answer {
            exchange.node.uploads.resumeUpload(blob, by: identity, answer: $0)
        }
    }
}
