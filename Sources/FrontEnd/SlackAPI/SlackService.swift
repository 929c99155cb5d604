import ChatModel
import ChatText
package import NIOCore
package import Platform
package import Routing
import Secrets
package import Session
import Synchronization
import WireProtocol

/// Slack's side of a node: incoming webhooks, the Web API and Socket Mode.
package final class SlackService: Sendable {
    let programs: ProgramPorts
    let node: NodePorts
    /// The calls that bots share with people.
    let routes: Routes
    let composer: Composer
    let random: any RandomSource
    private let counts = Mutex((webhooks: [String: Int](), methods: [String: Int]()))

    package init(
        _ node: NodePorts, _ routes: Routes, _ programs: ProgramPorts, clock: any Clock,
        random: any RandomSource
    ) {
        self.node = node
        self.routes = routes
        self.programs = programs
        self.random = random
        composer = Composer(sockets: node.sockets, bots: programs.bots, clock: clock)
    }

    /// Requests since the start, by outcome: `ok`, or the word of the error.
    package var requests: (webhooks: [String: Int], methods: [String: Int]) {
        counts.withLock { $0 }
    }

    /// Answers a request to a webhook's URL.
    func postWebhook(_ request: any RoutedRequest) async throws -> SlackReply {
        let (secret, field) = (request.pathParameter("secret") ?? "", request.header)
        let reply = try await inPlainText(unknown: "no_service") {
            let webhook = try await answer { programs.webhooks.admit(secret, answer: $0) }
            let bytes = try await request.slackBody()
            let read = composer.converting(for: webhook.identity) {
                WebhookBody(
                    Self.payload(of: bytes, type: field("content-type")),
                    type: field("content-type"), gitHubEvent: field("x-github-event"),
                    sentryResource: field("sentry-hook-resource"))
            }
            switch read {
            case .ignored: return .ok
            case .invalid: return SlackReply(400, "invalid_payload")
            case .unreadable(let reason): return SlackReply(400, "invalid_payload", because: reason)
            case .noText: return SlackReply(400, "no_text")
            case .message(let message):
                let content = try await composer.content(of: message, by: webhook)
                let cid = field("idempotency-key").flatMap(Self.cid(ofKey:)) ?? newCID()
                try await answer {
                    programs.webhooks.post(content, cid: cid, by: webhook, answer: $0)
                }
                return .ok(for: message.source)
            }
        }
        counts.withLock { $0.webhooks[reply.outcome, default: 0] += 1 }
        return reply
    }

    /// Answers a method of the Web API.
    func callMethod(_ request: any RoutedRequest) async throws -> SlackReply {
        let (method, token) = (request.pathParameter("method") ?? "", request.token)
        let reply: SlackReply
        do {
            guard let perform = Methods.all[method] else {
                let isDialog = method.hasPrefix("views.") || method.hasPrefix("dialog.")
                let list = "docs/api/slack-api.md lists the methods that Magpie has"
                throw SlackError("unknown_method", isDialog ? Controls.explanation : list)
            }
            // With a token in the head, a stranger's body is never read.
            let known = token == nil ? nil : try await bot(of: token)
            let given = try await request.slackArguments()
            let caller = if let known { known } else { try await bot(of: given["token"]) }
            let methods = Methods(
                service: self, bot: caller, arguments: given,
                objects: SlackObjects(links: node.sockets.links, baseURL: request.baseURL))
            let result = try await perform(methods)
            reply = SlackReply(
                result, lacksControls: composer.converting(for: caller) { given.hasControls })
        } catch let error as SlackError {
            reply = SlackReply(error)
        } catch let error as ServiceError {
            reply = SlackReply(SlackError(error))
        }
        counts.withLock { $0.methods[reply.outcome, default: 0] += 1 }
        return reply
    }

    /// Answers a request to a command's `response_url`.
    func respond(_ request: any RoutedRequest) async throws -> SlackReply {
        let permit = try SlackCalls.respond.request.decode(request, [])
        return try await inPlainText(unknown: "expired_url") {
            let (bot, command) = try await answer {
                programs.bots.redeemCommand(permit, answer: $0)
            }
            let bytes = try await request.slackBody()
            let read = composer.converting(for: bot) { JSON(answer: bytes) }
            guard read.isObject else { return SlackReply(400, "invalid_payload") }
            return try await composer.reply(read, isAcknowledgement: false, to: command, by: bot)
                ? .ok(for: read) : SlackReply(400, "no_text")
        }
    }

    /// Answers a request to an `upload_url`. It may be repeated after a break.
    func upload(_ request: any RoutedRequest) async throws -> SlackReply {
        let permit = try SlackCalls.upload.request.decode(request, [])
        let type = request.header("Content-Type")
        return try await inPlainText(unknown: "expired_url") {
            let (bot, blob) = try await answer { programs.bots.redeemUpload(permit, answer: $0) }
            let port = try await answer { node.uploads.resumeUpload(blob, by: bot, answer: $0) }
            var file = FileInBody(
                size: port.state.size, multipart: Multipart(contentType: type), pieceBytes: 1 << 20)
            var offset: UInt64 = 0
            func keep(_ pieces: [[UInt8]]) async throws {
                for piece in pieces {
                    let start = offset
                    offset += UInt64(piece.count)
                    if start < port.state.offset { continue }
                    _ = try await answer { port.append(piece, at: start, answer: $0) }
                }
            }
            do {
                try await request.stream { try await keep(file.add($0)) }
                try await keep(file.finish())
            } catch is FileInBody.WrongSize {
                return SlackReply(400, "wrong_length")
            }
            return .ok
        }
    }

    /// The handler of a bot's WebSocket; nil unless the ticket is one of this server.
    package func makeSocket(ticket text: String, on channel: any Channel) -> (any ChannelHandler)? {
        programs.events.ticket(text).map { ticket in
            SocketModeHandler(
                ticket, on: channel, events: programs.events, composer: composer,
                writer: EventWriter(links: node.sockets.links, baseURL: ticket.baseURL))
        }
    }

    func newCID() -> ClientMessageID { ClientMessageID(hash: random.bytes(16)) }

    private func bot(of token: String?) async throws -> Identity {
        guard let token else { throw SlackError("not_authed", "the bot's token is missing") }
        let identity = try await answer {
            node.authenticator.authenticate(.token(token), reading: .all, answer: $0)
        }
        guard identity.isProgram else {
            throw SlackError("invalid_auth", "this is a person's token, and /api is for bots")
        }
        return identity
    }

    private func inPlainText(unknown: String, _ body: () async throws -> SlackReply) async throws
        -> SlackReply
    {
        do {
            return try await body()
        } catch let error as ServiceError {
            return SlackReply(refusing: error, unknown: unknown)
        }
    }

    /// `curl -F` sends the field `payload` in a multipart body.
    private static func payload(of bytes: [UInt8], type: String?) -> [UInt8] {
        guard let parts = Multipart(contentType: type)?.parts(in: bytes), !parts.isEmpty else {
            return bytes
        }
        return parts.first { $0.name == "payload" }.map { Array(bytes[$0.value]) } ?? []
    }

    /// The draft standard has the key in quotes. One that is no UUID serves as well.
    private static func cid(ofKey field: String) -> ClientMessageID? {
        guard let key = field.split(separator: "\"").first else { return nil }
        return ClientMessageID(key) ?? ClientMessageID(hash: SHA256.hash(Array(key.utf8)))
    }
}
