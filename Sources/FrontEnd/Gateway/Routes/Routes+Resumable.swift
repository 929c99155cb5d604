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
extension Routes {
    var resumableCalls: [Call] {
        let version = OpenAPI.Input.header("Tus-Resumable", .choice([Tus.version]))
        let otherVersion = OpenAPI.Output.empty(.preconditionFailed).with("Tus-Version")
        return [
            Route(.options, "/v1/media/uploads", tus(abilities))
                .named(
                    "getUploadOptions", .anybody, takes: [],
                    gives: [.noContent.with("Tus-Version", "Tus-Extension", "Tus-Max-Size")]),
            Route(.post, "/v1/media/uploads", tus(create))
                .named(
                    "createUpload", .user,
                    takes: [
                        version, .header("Upload-Length", .number).required,
                        .header("Upload-Metadata"), .header("X-Content-SHA256"),
                    ],
                    gives: [
                        .empty(.created).with("Location", "Upload-Expires"), otherVersion,
                        .refusal(.tooLarge), .overQuota,
                    ], note: "The last segment of Location is the blob id of the file."),
            Route(.get, "/v1/media/uploads/:upload", tus(progress))
                .named(
                    "getUpload", .user, takes: [version],
                    gives: [.empty(.ok).with("Upload-Offset", "Upload-Length"), otherVersion],
                    note: "Once the upload is finished, the body is what uploadFile answers."),
            Route(.patch, "/v1/media/uploads/:upload", tus(resume))
                .named(
                    "continueUpload", .user,
                    takes: [
                        version, .header("Upload-Offset", .number).required, .bytes(Tus.pieceType),
                    ], gives: [.noContent.with("Upload-Offset"), otherVersion, .overQuota]),
            Route(.delete, "/v1/media/uploads/:upload", tus(cancel))
                .named("deleteUpload", .user, takes: [version], gives: [.noContent, otherVersion]),
        ]
    }

    /// What arrives is made durable in pieces of at most this size.
    private static let pieceBytes = 1 << 20
    /// On a slow line smaller ones will do, so that little is lost when it goes silent.
    private static let slowPiece = (bytes: 64 << 10, after: TimeAmount.seconds(1))

    /// Every answer names the version, refusals too.
    private func tus(_ handler: @escaping Handler) -> Handler {
        { request, context in
            var response: Response
            do {
                if request.method != .options,
                    request.headers[Tus.resumable] ?? Tus.version != Tus.version
                {
                    response = Response(
                        status: .preconditionFailed, headers: [Tus.versions: Tus.version])
                } else {
                    response = try await handler(request, context)
                }
            } catch let error as ServiceError {
                response = Problem.response(error)
            }
            response.headers[Tus.resumable] = Tus.version
            return response
        }
    }

    @Sendable private func abilities(_: Request, _: GatewayContext) -> Response {
        Response(
            status: .noContent,
            headers: [
                .allow: "POST, OPTIONS", Tus.versions: Tus.version,
                Tus.extensions: "creation,expiration,termination",
                Tus.sizeMax: "\(limits.mediaBytes)",
            ])
    }

    @Sendable private func create(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let metadata = request.headers[Tus.metadata] ?? ""
        let announced = UploadRequest(
            type: MediaDisposition.sanitized(try Tus.type(inMetadata: metadata)),
            size: try Tus.number(Tus.length, in: request.headers),
            contentHash: try Self.contentHash(HTTPHeaders(request.headers)), metadata: metadata)
        let state = try await answer {
            node.uploads.createUpload(announced, by: identity, answer: $0)
        }
        var fields = Tus.fields(state)
        fields[.location] = "\(baseURL(context))/v1/media/uploads/\(state.blob)"
        return Response(status: .created, headers: fields)
    }

    /// A finished upload is shown as `POST /v1/media` would.
    @Sendable private func progress(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let state = try await open(request, context).state
        var response =
            state.file.map { file in reply(request) { $0.upload(file) } }
            ?? Response(status: .ok, headers: [.cacheControl: "no-store", .contentLength: "0"])
        response.headers.append(contentsOf: Tus.fields(state))
        if !state.metadata.isEmpty { response.headers[Tus.metadata] = state.metadata }
        return response
    }

    @Sendable private func resume(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let port = try await open(request, context)
        guard MediaDisposition.essence(request.headers[.contentType] ?? "") == Tus.pieceType else {
            throw ServiceError(.unsupportedMediaType, "Content-Type: must be \(Tus.pieceType)")
        }
        guard try Tus.number(Tus.offset, in: request.headers) == port.state.offset else {
            throw ServiceError.otherOffset(port.state.offset)
        }
        let announced = request.headers[.contentLength].flatMap(UInt64.init) ?? 0
        guard announced <= port.state.size - port.state.offset else { throw ServiceError.beyondEnd }
        let state = try await Self.receiving { try await pour(request, into: port) }
        return Response(status: .noContent, headers: Tus.fields(state))
    }

    /// Streams the body to the node. What came before a break is kept.
    private func pour(_ request: Request, into port: any ResumePort) async throws -> UploadState {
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

    @Sendable private func cancel(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (identity, blob): (_, BlobID) = try await identity(request, context, reading: "upload")
        try await answer { node.uploads.cancelUpload(blob, by: identity, answer: $0) }
        return Self.noContent
    }

    private func open(_ request: Request, _ context: GatewayContext) async throws -> any ResumePort
    {
        let (identity, blob): (_, BlobID) = try await identity(request, context, reading: "upload")
        return try await answer { node.uploads.resumeUpload(blob, by: identity, answer: $0) }
    }
}
