package import ChatEngine
package import ChatModel
package import NodeCore
package import Platform
import Routing
import Session
import WireProtocol

/// Makes, shows, changes and revokes webhooks and bots.
package final class ProgramAccounts: Feature {
    private typealias Calls = ProgramCalls

    private let shards: Shards
    private let names: Names
    private let events: BotEvents
    private let quotas: Quotas
    private let limits: Limits
    private let random: any RandomSource

    package init(
        shards: Shards, names: Names, events: BotEvents, quotas: Quotas, limits: Limits,
        random: any RandomSource
    ) {
        self.shards = shards
        self.names = names
        self.events = events
        self.quotas = quotas
        self.limits = limits
        self.random = random
    }

    /// Handles ``ProgramCalls``.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.plan(Calls.createWebhook, onlyPeople: true, limit: quotas.newWebhookRefusal) {
            [self] call, queries in
            let (group, name) = call.input
            try queries.programs.checkWebhookAccess(group, by: call.user)
            return try addWebhook(named: name, to: group, by: call.user, queries)
        }
        routes.plan(Calls.listWebhooks, onlyPeople: true) { call, queries in
            try queries.programs.checkWebhookAccess(call.input, by: call.user)
            return .answer(
                ListView(items: try queries.programs.webhooks(in: call.input), cursor: nil))
        }
        routes.plan(Calls.revokeWebhook, onlyPeople: true) { [self] call, _ in
            let (group, webhook) = call.input
            return change(.removeWebhook(group, webhook, by: call.user))
        }
        routes.read(Calls.listBots) { call, queries in
            let found = try queries.programs.programs(in: call.input, asker: call.user)
            return ListView(items: try found.or(.noConversation), cursor: nil)
        }
        addOperatorRoutes(to: &routes)
    }

    private func addOperatorRoutes(to routes: inout FeatureRoutes) {
        routes.plan(Calls.adminCreateWebhook) { [self] in
            try addWebhook(named: $0.input.1, to: $0.input.0, by: nil, $1)
        }
        routes.read(Calls.adminListWebhooks) { try $1.programs.webhooks($0.input) }
        routes.read(Calls.adminGetWebhook) { try $1.programs.webhook($0.input).or(.noWebhook) }
        routes.plan(Calls.adminRevokeWebhook) { [self] call, queries in
            let group = try queries.programs.webhook(call.input).or(.noWebhook).conversation
            return change(.removeWebhook(group, call.input, by: nil))
        }
        routes.plan(Calls.adminCreateBot) { [self] call, queries in
            let (name, displayName, settings) = call.input
            let asker = try operatorID(call.asker, queries)
            return try addBot(named: name, displayName, settings, by: asker, queries)
        }
        routes.read(Calls.adminListBots) { try $1.programs.bots($0.input) }
        routes.read(Calls.adminGetBot) { [self] in try bot(named: $0.input, $1) }
        routes.plan(Calls.adminChangeBot) { [self] call, queries in
            let ((name, wanted), asker) = (call.input, try operatorID(call.asker, queries))
            try check(displayName: wanted.displayName, eventsURL: wanted.eventsURL)
            let id = try bot(named: name, queries).user.id
            return change(.changeBot(id, wanted), by: asker, thenShow: id)
        }
        routes.plan(Calls.adminRenewBotToken) { [self] call, queries in
            let asker = try operatorID(call.asker, queries)
            let secret = ProgramSecret(of: try bot(named: call.input, queries).user.id, random)
            return change(
                .renewToken(secret.user, secret.device), by: asker, thenShow: secret.user, secret)
        }
        routes.plan(Calls.adminTestBot) { [self] in try test(bot(named: $0.input, $1), $1) }
    }

    /// Who will know a bot's secrets. Their right was checked before the request's body came, which
    /// can take long.
    private func operatorID(_ asker: Identity?, _ queries: Queries) throws -> UserID {
        if let asker, try !queries.account(asker.user).isOperator {
            throw ServiceError(.permissionDenied, "only operators may do this")
        }
        return asker?.user ?? .server
    }

    private func change(_ command: ProgramCommand) -> Plan<Void> {
        .run { [shards] answer in
            shards.propose(.program(command), orRefuse: answer) { _ in answer(.success(())) }
        }
    }

    // MARK: Webhooks

    /// An account whose second command fails stays unused: nobody has learnt its secret.
    private func addWebhook(
        named name: String, to group: ConversationID, by maker: UserID?, _ queries: Queries
    ) throws -> Plan<WebhookView> {
        try check(name: name, "name")
        try queries.programs.checkRoomForWebhook(in: group)
        // In its group's slot, so that one read barrier serves a request.
        let id = UserID(hash: Array(group.bytes.prefix(2)) + random.bytes(14))
        let secret = ProgramSecret(of: id, random)
        let origin = WebhookOrigin(group: group, maker: maker, atMs: shards.wallMs)
        let admit = Command.program(.admitWebhook(account(secret, name: "", shownAs: name), origin))
        let add = Command.program(.addWebhook(group, id, by: maker))
        // Nobody can see or use the account before it has joined. So if another webhook has just
        // taken the last place, that is a plain refusal.
        return .run { [self] answer in
            shards.propose(inTurn: [admit], orRefuse: answer) { [self] in
                shards.propose(inTurn: [add], orRefuse: answer) { [self] in
                    shards.read(.any, for: .node, afterChange(answer)) { queries in
                        var view = try queries.programs.webhook(id).or(.noWebhook)
                        view.secret = secret.text
                        return view
                    }
                }
            }
        }
    }

    // MARK: Bots

    private func bot(named name: String, _ queries: Queries) throws -> BotView {
        let ids = UserID(name).map { [$0] } ?? names.users(String(name.trimmingPrefix("@")))
        guard let found = try ids.compactMap({ try queries.programs.bot($0) }).first else {
            throw ServiceError.noBot
        }
        return found
    }

    private func addBot(
        named typed: String, _ displayName: String?, _ settings: BotSettings, by asker: UserID,
        _ queries: Queries
    ) throws -> Plan<BotView> {
        let name = UserName.fold(String(typed.trimmingPrefix("@")))
        if let objection = UserName.objection(to: name) { throw objection }
        try check(displayName: displayName, eventsURL: settings.eventsURL)
        guard try names.users(name).allSatisfy({ try queries.user($0) == nil }) else {
            throw ServiceError(.conflict, field: "username", "is taken")
        }
        let secret = ProgramSecret(of: names.newUser(name), random)
        let new = account(secret, name: name, shownAs: displayName ?? name)
        return change(.admitBot(new, settings), by: asker, thenShow: secret.user, secret)
    }

    private func change(
        _ command: ProgramCommand, by asker: UserID, thenShow bot: UserID,
        _ secret: ProgramSecret? = nil
    ) -> Plan<BotView> {
        let whole = shards.level.tracesSecrets ? .asked(by: asker, command) : command
        return .run { [shards, names] answer in
            shards.propose(.program(whole), orRefuse: answer) { _ in
                shards.read(.any, for: .node, afterChange(answer)) { queries in
                    guard var view = try queries.programs.bot(bot) else { throw ServiceError.noBot }
                    view.secrets = secret?.botSecrets(names)
                    return view
                }
            }
        }
    }

    private func test(_ bot: BotView, _ queries: Queries) throws -> Plan<Void> {
        guard let endpoint = try BotEndpoint(of: bot.user.id, queries, names),
            let poster = events.poster
        else {
            throw ServiceError(
                .conflict,
                bot.hasToken
                    ? "this bot has no eventsUrl: it takes its events by Socket Mode"
                    : "this bot has no token: give it a new one")
        }
        return .run { answer in
            poster.post(nil, to: endpoint) { outcome in
                switch outcome {
                case .taken: answer(.success(()))
                // Not `unavailable`, which clients would take for this server's trouble.
                case .refused(let why), .unavailable(let why):
                    answer(.failure(ServiceError(.conflict, "the bot \(why)")))
                }
            }
        }
    }

    // MARK: What operators type

    private func account(_ secret: ProgramSecret, name: String, shownAs: String) -> NewAccount {
        NewAccount(
            user: secret.user, name: name, displayName: shownAs, credential: [],
            device: secret.device, deviceName: "")
    }

    private func check(displayName: String?, eventsURL: String?) throws {
        if let displayName { try check(name: displayName, "displayName") }
        if let url = eventsURL, !url.isEmpty, let objection = events.poster?.objection(to: url) {
            throw ServiceError.invalid("eventsUrl", objection)
        }
    }

    private func check(name: String, _ field: String) throws {
        if name.allSatisfy(\.isWhitespace) { throw ServiceError.invalid(field, "is missing") }
        guard name.utf8.count <= limits.nameBytes else {
            throw ServiceError.invalid(field, "at most \(limits.nameBytes) bytes")
        }
        if let objection = ShownName.objection(to: name, field: field) { throw objection }
    }
}
