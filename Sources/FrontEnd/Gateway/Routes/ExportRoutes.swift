import ChatModel
import Encodings
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Logging
import NIOCore
import Routing
import Session
import WireProtocol

struct ExportRoutes {
    private let broken = BrokenDownloads()

    var all: [RawRoute] {
        [
            RawRoute(TransferCalls.exportMine, exportOwn),
            RawRoute(TransferCalls.exportAny, exportAny),
            RawRoute(TransferCalls.getExportFailure, failure),
        ]
    }

    private func exportOwn(_ exchange: Exchange) async throws -> Response {
        let identity =
            if let ticket = exchange.query["ticket"] {
                try await answer {
                    exchange.node.authenticator.authenticate(
                        .ticket(ticket), reading: .all, answer: $0)
                }
            } else {
                try await exchange.identity(reading: .all)
            }
        let (conversation, _) = try exchange.input(of: TransferCalls.exportMine)
        return try await export(conversation, for: identity.user, by: identity, exchange)
    }

    private func exportAny(_ exchange: Exchange) async throws -> Response {
        let call = try await exchange.admit(to: TransferCalls.exportAny)
        let (conversation, reader, attempt) = call.input
        return try await export(conversation, for: reader, by: nil, exchange) { reason in
            if let attempt { broken.note(attempt, reason: reason) }
        }
    }

    private func failure(_ exchange: Exchange) async throws -> Response {
        let call = try await exchange.admit(to: TransferCalls.getExportFailure)
        guard let reason = broken.reason(call.input) else {
            throw ServiceError(.notFound, "this node has not broken that export off")
        }
        return Response(try OperatorJSON.answer(ExportFailure(reason: reason)))
    }

    private func export(
        _ conversation: ConversationID?, for reader: UserID?, by identity: Identity?,
        _ exchange: Exchange, onFailure: @escaping @Sendable (_ reason: String) -> Void = { _ in }
    ) async throws -> Response {
        let what = conversation.map { "conversation \($0)" } ?? reader.map { "the data of \($0)" }
        let line = AuditLine(
            (identity == nil ? "operator: " : "") + "export \(what ?? "everything")")
        let port: any ExportStream
        do {
            port = try await answer {
                exchange.node.exports.export(
                    conversation, for: reader, by: identity?.user, answer: $0)
            }
        } catch let error as ServiceError {
            exchange.note(line, by: identity, for: .user, refusal: error)
            throw error
        }
        exchange.note(line, by: identity, for: .user, refusal: nil)
        let type = "application/zip"
        let fields: HTTPFields = [
            .contentType: type, .cacheControl: "no-store",
            .contentDisposition: MediaDisposition.field(type, name: port.name),
        ]
        let body = ResponseBody { [logger = exchange.context.logger] writer in
            do {
                while let bytes = try await answer({ port.next(answer: $0) }) {
                    if !bytes.isEmpty { try await writer.write(ByteBuffer(bytes: bytes)) }
                }
            } catch let error as ServiceError {
                logger.warning("\(line.what) broke off: \(error.detail)")
                onFailure(error.detail)
                throw error
            }
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: fields, body: body)
    }
}
