import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Logging
import NIOCore
import Session

/// Data that leaves or comes as a whole: backups, imports and exports. For operators, these need
/// the token: an operator's account must not read everybody's messages.
extension Routes {
    /// Why this node broke an export off.
    private struct ExportFailure: Encodable, OpenAPI.Record {
        var reason = ""
    }

    var transferCalls: [Call] {
        let broken = BrokenDownloads()
        return [
            Route(.get, "/v1/export", exportOwn)
                .named(
                    "exportMine", .userOrLink, takes: [.id("conversation"), .text("ticket")],
                    gives: [.file(.ok, type: "application/zip"), .notFound]),
            Route(.get, "/admin/export") { try await exportAny($0, $1, broken) }
                .named(
                    "exportAny", .operatorToken,
                    takes: [.id("conversation"), .id("user"), .id("attempt")],
                    gives: [.file(.ok, type: "application/zip"), .notFound]),
            Route(.get, "/admin/export/failures/:attempt") {
                try await exportFailure($0, $1, broken)
            }
            .named(
                "getExportFailure", .operatorToken, takes: [],
                gives: [.ok(json: ExportFailure.self)]),
            Route(.post, "/admin/backup", backUp).outsideDocument,
            Route(.post, "/admin/import", takeImport).outsideDocument,
            Route(.post, "/admin/import/files", takeImportedFile).outsideDocument,
        ]
    }

    /// A browser's download has no header of its own, so a ticket will do.
    @Sendable private func exportOwn(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity =
            if let ticket = query(request, "ticket") {
                try await answer {
                    node.signIns.authenticate(.ticket(ticket), reading: .all, answer: $0)
                }
            } else {
                try await identity(request, reading: .all)
            }
        return try await export(request, context, for: identity.user, by: identity)
    }

    private func exportAny(
        _ request: Request, _ context: GatewayContext, _ broken: BrokenDownloads
    ) async throws -> Response {
        try await require(.token, request, context)
        let reader: UserID? = try identifier(request, "user")
        let attempt: BrokenDownloads.ID? = try identifier(request, "attempt")
        return try await export(request, context, for: reader, by: nil) { reason in
            if let attempt { broken.note(attempt, reason: reason) }
        }
    }

    private func exportFailure(
        _ request: Request, _ context: GatewayContext, _ broken: BrokenDownloads
    ) async throws -> Response {
        try await require(.token, request, context)
        guard let reason = broken.reason(try context.identifier("attempt")) else {
            throw ServiceError(.notFound, "this node has not broken that export off")
        }
        return try Self.json(ExportFailure(reason: reason))
    }

    private func export(
        _ request: Request, _ context: GatewayContext, for reader: UserID?, by identity: Identity?,
        onFailure: @escaping @Sendable (_ reason: String) -> Void = { _ in }
    ) async throws -> Response {
        let conversation: ConversationID? = try identifier(request, "conversation")
        let what = conversation.map { "conversation \($0)" } ?? reader.map { "the data of \($0)" }
        let words = (identity == nil ? "operator: " : "") + "export \(what ?? "everything")"
        let port = try await audited(words, by: identity, context) {
            try await answer {
                node.exports.export(conversation, for: reader, by: identity?.user, answer: $0)
            }
        }
        let type = "application/zip"
        let fields: HTTPFields = [
            .contentType: type, .cacheControl: "no-store",
            .contentDisposition: MediaDisposition.field(type, name: port.name),
        ]
        let body = ResponseBody { writer in
            do {
                while let bytes = try await answer({ port.next(answer: $0) }) {
                    if !bytes.isEmpty { try await writer.write(ByteBuffer(bytes: bytes)) }
                }
            } catch let error as ServiceError {
                context.logger.warning("\(words) broke off: \(error.detail)")
                onFailure(error.detail)
                throw error
            }
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: fields, body: body)
    }

    @Sendable private func backUp(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let asked = try await operatorRequest(request, context, BackupRequest.init(unpacking:))
        return Self.binary(
            try await audited(asked == .begin ? "operator: back up" : nil, by: nil, context) {
                try await answer { node.backups.backUp(asked, answer: $0) }
            })
    }

    @Sendable private func takeImport(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let asked = try await operatorRequest(request, context, ImportRequest.init(unpacking:))
        let found = try await answer { node.imports.importBatch(asked, answer: $0) }
        if case .conversation(let id) = found {
            audit.note("operator: import into \(id)", from: context.caller.address)
        }
        return Self.binary(found.encoded())
    }

    /// An upload in the name of an imported author: `?user=ID`.
    @Sendable private func takeImportedFile(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        try await require(.token, request, context)
        guard let user: UserID = try identifier(request, "user") else {
            throw ServiceError(.invalidArgument, "user: the id of the author")
        }
        let author = Identity(user: user, device: Identity.noDevice, expiresAtMs: .max)
        return try await upload(request, by: author)
    }

    /// A query parameter that is an id.
    func identifier<Kind>(_ request: Request, _ name: String) throws -> Identifier<Kind>? {
        try query(request, name).map { text in
            guard let id = Identifier<Kind>(text) else {
                throw ServiceError(.invalidArgument, "\(name): is no UUID")
            }
            return id
        }
    }

    private func operatorRequest<Value>(
        _ request: Request, _ context: GatewayContext, _ decode: ([UInt8]) throws -> Value
    ) async throws -> Value {
        try await require(.token, request, context)
        let bytes = try await body(request)
        guard let value = try? decode(bytes) else {
            throw ServiceError(.invalidArgument, "body: use the server's release of magpie")
        }
        return value
    }

    private static func binary(_ bytes: [UInt8]) -> Response {
        Response(
            status: .ok,
            headers: [.contentType: "application/octet-stream", .cacheControl: "no-store"],
            body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
    }
}
