import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Session
import SlackAPI
import WireProtocol

/// What admins of groups and operators do about webhooks and bots.
extension Routes {
    var programCalls: [Call] { groupProgramCalls + adminWebhookCalls + adminBotCalls }

    private var groupProgramCalls: [Call] {
        [
            manage(.post, "/v1/conversations/:conversation/webhooks") { request, _, group in
                try await peopleBody(request).newWebhook(in: group)
            }
            .named(
                "createWebhook", .user, takes: [.body(.newWebhook)], gives: [.created(.webhook)]),
            manage(.get, "/v1/conversations/:conversation/webhooks") { .webhooks($2, Listing()) }
                .named("listWebhooks", .user, takes: [], gives: [.ok(.webhooks)]),
            manage(.delete, "/v1/conversations/:conversation/webhooks/:webhook") {
                .revokeWebhook(try $1.identifier("webhook"), in: $2)
            }
            .named("revokeWebhook", .user, takes: [], gives: [.noContent]),
            Route(.get, "/v1/conversations/:conversation/bots", programs)
                .named(
                    "listBots", .user, takes: [], gives: [.ok(.users)],
                    note: "The bots and webhooks among the members."),
        ]
    }

    private var adminWebhookCalls: [Call] {
        [
            admin(.post, "/admin/webhooks", checking: .token) { request, _ in
                .programs(try await peopleBody(request).newWebhook(in: nil))
            }
            .named(
                "adminCreateWebhook", .operatorToken, takes: [.body(.newWebhook)],
                gives: [.created(.webhook)]),
            operate(.get, "/admin/webhooks") { request, _ in .webhooks(nil, try listing(request)) }
                .named("adminListWebhooks", .operators, takes: [paging], gives: [.ok(.webhooks)]),
            operate(.get, "/admin/webhooks/:webhook") { .webhook(try $1.identifier("webhook")) }
                .named("adminGetWebhook", .operators, takes: [], gives: [.ok(.webhook)]),
            operate(.delete, "/admin/webhooks/:webhook") {
                .revokeWebhook(try $1.identifier("webhook"), in: nil)
            }
            .named("adminRevokeWebhook", .operators, takes: [], gives: [.noContent]),
        ]
    }

    private var adminBotCalls: [Call] {
        [
            operate(.post, "/admin/bots") { request, _ in try await peopleBody(request).newBot() }
                .named(
                    "adminCreateBot", .operators, takes: [.body(.newBot)], gives: [.created(.bot)]),
            operate(.get, "/admin/bots") { request, _ in .bots(try listing(request)) }
                .named("adminListBots", .operators, takes: [paging], gives: [.ok(.bots)]),
            operate(.get, "/admin/bots/:name") { .bot($1.name) }
                .named("adminGetBot", .operators, takes: [], gives: [.ok(.bot)]),
            operate(.patch, "/admin/bots/:name") {
                .changeBot($1.name, try await peopleBody($0).botChange())
            }
            .named("adminChangeBot", .operators, takes: [.body(.botPatch)], gives: [.ok(.bot)]),
            operate(.post, "/admin/bots/:name/new-token") { .renewToken($1.name) }
                .named("adminRenewBotToken", .operators, takes: [], gives: [.ok(.bot)]),
            operate(.post, "/admin/bots/:name/test") { .testBot($1.name) }
                .named("adminTestBot", .operators, takes: [], gives: [.noContent]),
        ]
    }

    private func operate(
        _ method: HTTPRequest.Method, _ path: RouterPath,
        _ read: @escaping @Sendable (Request, GatewayContext) async throws -> ProgramRequest
    ) -> Route {
        admin(method, path, checking: .account) { .programs(try await read($0, $1)) }
    }

    private func manage(
        _ method: HTTPRequest.Method, _ path: RouterPath,
        _ read:
            @escaping @Sendable (Request, GatewayContext, ConversationID) async throws ->
            ProgramRequest
    ) -> Route {
        Route(method, path) { request, context in
            let identity = try await identity(request, reading: .all)
            let asked = try await read(request, context, context.identifier("conversation"))
            let accounts = try slack().programs.accounts
            let found = try await audited(Audit.words(for: asked), by: identity, context) {
                try await answer { accounts.manage(asked, by: identity, answer: $0) }
            }
            return reply(found, to: asked, request, context)
        }
    }

    @Sendable private func programs(_ request: Request, _ context: GatewayContext) async throws
        -> Response
    {
        let identity = try await identity(request, reading: .all)
        let id: ConversationID = try context.identifier("conversation")
        let accounts = try slack().programs.accounts
        let found = try await answer { accounts.programs(in: id, for: identity, answer: $0) }
        return reply(request, by: identity) { $0.users(found) }
    }

    func reply(
        _ found: ProgramAnswer, to asked: ProgramRequest, _ request: Request,
        _ context: GatewayContext
    ) -> Response {
        if case .done = found { return Self.noContent }
        let status: HTTPResponse.Status =
            switch asked {
            case .addWebhook, .addBot: .created
            default: .ok
            }
        let base = context.caller.relayURL ?? host.outsideURL ?? baseURL(context)
        return reply(request, status) {
            $0.programs(found, base: base.hasSuffix("/") ? String(base.dropLast()) : base)
        }
    }
}
