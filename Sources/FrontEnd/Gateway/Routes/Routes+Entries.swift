import ChatModel
import Encodings
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Session
import WireProtocol

/// Changes to messages and marks: what the frames `send`, `edit`, `erase`, `react`, `pin` and
/// `mark` do on a WebSocket.
extension Routes {
    var entryCalls: [Call] {
        let entry: RouterPath = "/v1/conversations/:conversation/entries/:seq"
        let reaction: RouterPath = "/v1/conversations/:conversation/entries/:seq/reactions/:emoji"
        return [
            Route(.post, "/v1/conversations/:conversation/entries", send)
                .named(
                    "sendMessage", .user, takes: [.body(.send), .idempotencyKey],
                    gives: [.created(.sent), .ok(.sent)],
                    note: "A repeat with the same cid or Idempotency-Key gets 200."),
            Route(.patch, entry, edit)
                .named(
                    "editMessage", .user, takes: [.body(.entryPatch), .idempotencyKey],
                    gives: [.ok(.sent), .gone]),
            Route(.delete, entry, erase)
                .named(
                    "eraseMessage", .user, takes: [.idempotencyKey], gives: [.noContent, .gone]),
            Route(.get, "/v1/conversations/:conversation/entries/:seq/reactions", reactors)
                .named("listReactions", .user, takes: [paging], gives: [.ok(.reactors)]),
            Route(.put, reaction, react)
                .named("addReaction", .user, takes: [.idempotencyKey], gives: [.noContent, .gone]),
            Route(.delete, reaction, react)
                .named(
                    "removeReaction", .user, takes: [.idempotencyKey], gives: [.noContent, .gone]),
            Route(.put, "/v1/conversations/:conversation/pins/:seq", pin)
                .named("pinMessage", .user, takes: [], gives: [.noContent, .gone]),
            Route(.delete, "/v1/conversations/:conversation/pins/:seq", pin)
                .named("unpinMessage", .user, takes: [], gives: [.noContent]),
            Route(.put, "/v1/conversations/:conversation/marks", mark)
                .named("setMarks", .user, takes: [.body(.markPut)], gives: [.noContent]),
            Route(.patch, "/v1/conversations/:conversation/threads/:seq", markThread)
                .named("updateThread", .user, takes: [.body(.threadPatch)], gives: [.noContent]),
            Route(.put, "/v1/conversations/:conversation/mentions/:seq", markMention)
                .named("markMention", .user, takes: [], gives: [.noContent]),
        ]
    }

    @Sendable private func send(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let (bytes, encoding) = try await wireBody(request)
        let message = try decoder(request, context).send(bytes, encoding)
        let sent = try await submit(message: message, by: identity, context)
        return reply(request, sent.isDuplicate ? .ok : .created, by: identity) { $0.sent(sent) }
    }

    @Sendable private func reactors(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (identity, id): (_, ConversationID) = try await identity(
            request, context, reading: "conversation")
        let (seq, part) = (try context.seq(), try listing(request))
        let list = try await answer {
            node.conversations.reactors(
                to: seq, in: id, for: identity, cursor: part.cursor, limit: part.limit, answer: $0)
        }
        return reply(request, by: identity) { $0.reactors(list) }
    }

    @Sendable private func edit(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let (bytes, encoding) = try await wireBody(request)
        let edit = try decoder(request, context).edit(context.seq(), bytes, encoding)
        let sent = try await submit(message: edit, by: identity, context)
        return reply(request, by: identity) { $0.sent(sent) }
    }

    @Sendable private func erase(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let erasure = try decoder(request, context).erase(context.seq())
        _ = try await submit(.message(erasure), by: identity, context)
        return Self.noContent
    }

    @Sendable private func react(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let emoji = Form.text(of: (context.parameters.get("emoji") ?? "").utf8)
        let reaction = try decoder(request, context)
            .react(context.seq(), with: emoji, isRemoved: request.method == .delete)
        do {
            _ = try await submit(.message(reaction), by: identity, context)
        } catch let error as ServiceError where error == .sameReaction || error == .noReaction {
            // PUT and DELETE ask for a state, and the message is in it already.
        }
        return Self.noContent
    }

    @Sendable private func pin(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let pin = MessageRequest.pin(
            try context.identifier("conversation"), target: try context.seq(), cid: newMessageID(),
            isRemoved: request.method == .delete)
        _ = try await submit(.message(pin), by: identity, context)
        return Self.noContent
    }

    @Sendable private func mark(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let (bytes, encoding) = try await wireBody(request)
        let mark = try decoder(request, context).mark(bytes, encoding)
        _ = try await submit(.mark(mark), by: identity, context)
        return Self.noContent
    }

    @Sendable private func markThread(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let (bytes, encoding) = try await wireBody(request)
        let mark = try decoder(request, context).markThread(context.seq(), bytes, encoding)
        _ = try await submit(mark, by: identity, context)
        return Self.noContent
    }

    @Sendable private func markMention(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let mark = ChangeRequest.markPart(
            try context.identifier("conversation"), .mention(try context.seq()))
        _ = try await submit(mark, by: identity, context)
        return Self.noContent
    }

    private func decoder(
        _ request: Request, _ context: GatewayContext
    ) throws(ServiceError) -> HTTPChangeDecoder {
        HTTPChangeDecoder(
            try context.identifier("conversation"),
            idempotencyKey: HTTPField.Name("Idempotency-Key").flatMap { request.headers[$0] },
            limits, newID: newMessageID)
    }

    private func newMessageID() -> ClientMessageID {
        ClientMessageID(high: host.randomSeed(), low: host.randomSeed())
    }

    private func submit(
        message: MessageRequest, by identity: Identity, _ context: GatewayContext
    ) async throws -> Sent {
        guard case .sent(let sent) = try await submit(.message(message), by: identity, context)
        else { throw ServiceError(.internal, "the node answered something else") }
        return sent
    }
}

extension GatewayContext {
    /// The entry in the path.
    func seq() throws(ServiceError) -> EntrySequence {
        guard let seq = parameters.get("seq", as: EntrySequence.self), seq > 0 else {
            throw ServiceError(.notFound, "the path names nothing")
        }
        return seq
    }
}
