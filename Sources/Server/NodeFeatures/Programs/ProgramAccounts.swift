package import ChatEngine
package import ChatModel
package import NodeCore
package import Platform
import Session

/// Makes, shows, changes and revokes webhooks and bots. Fresh rows turn a request into its steps.
package final class ProgramAccounts: ProgramAccountPort {
    private typealias Steps = @Sendable (@escaping Answer<ProgramAnswer>) -> Void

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

    func operate(
        _ request: ProgramRequest, by identity: Identity?, answer: @escaping Answer<ProgramAnswer>
    ) {
        carryOut(for: identity, answer) { [self] queries in
            // The right was checked before the request's body came, which can take long.
            if let identity, try !queries.account(identity.user).isOperator {
                throw ServiceError(.permissionDenied, "only operators may do this")
            }
            return try steps(request, byOperator: identity?.user ?? .server, queries)
        }
    }

    func manage(
        _ request: ProgramRequest, by identity: Identity, answer: @escaping Answer<ProgramAnswer>
    ) {
        if identity.isProgram { return shards.refuse(answer, .onlyPeople) }
        if case .addWebhook = request, let refusal = quotas.newWebhookRefusal(identity.user) {
            return shards.refuse(answer, refusal)
        }
        carryOut(for: identity, answer) { [self] in try steps(request, by: identity.user, $0) }
    }

    func programs(
        in conversation: ConversationID, for identity: Identity,
        answer: @escaping Answer<[UserView]>
    ) {
        shards.read(.all, by: identity, answer) { queries in
            guard let found = try queries.programs(in: conversation, asker: identity.user) else {
                throw ServiceError.noConversation
            }
            return found
        }
    }

    private func carryOut(
        for identity: Identity?, _ answer: @escaping Answer<ProgramAnswer>,
        _ plan: @escaping @Sendable (Queries) throws -> Steps
    ) {
        let asker = identity.map { Asker.user($0.user) } ?? .node
        shards.read(shards.fresh(.all, for: identity), for: asker, orRefuse: answer, plan) {
            $0(answer)
        }
    }

    private func steps(_ request: ProgramRequest, by admin: UserID, _ queries: Queries) throws
        -> Steps
    {
        switch request {
        case .addWebhook(let group, let name):
            try queries.checkWebhookAccess(group, by: admin)
            return try addWebhook(named: name, to: group, by: admin, queries)
        case .webhooks(let group?, _):
            try queries.checkWebhookAccess(group, by: admin)
            return show(.webhooks(ListView(items: try queries.webhooks(in: group), cursor: nil)))
        case .revokeWebhook(let webhook, let group?):
            return change(.removeWebhook(group, webhook, by: admin))
        default: throw ServiceError(.permissionDenied, "only operators may do this")
        }
    }

    private func steps(_ request: ProgramRequest, byOperator asker: UserID, _ queries: Queries)
        throws -> Steps
    {
        switch request {
        case .addWebhook(let group, let name):
            return try addWebhook(named: name, to: group, by: nil, queries)
        case .webhooks(_, let listing): return show(.webhooks(try queries.webhooks(listing)))
        case .webhook(let id): return show(.webhook(try webhook(id, queries)))
        case .revokeWebhook(let id, _):
            return change(.removeWebhook(try webhook(id, queries).conversation, id, by: nil))
        case .addBot(let username, let displayName, let settings):
            return try addBot(named: username, displayName, settings, by: asker, queries)
        case .bots(let listing): return show(.bots(try queries.bots(listing)))
        case .bot(let name): return show(.bot(try bot(named: name, queries)))
        case .changeBot(let name, let wanted):
            try check(displayName: wanted.displayName, eventsURL: wanted.eventsURL)
            let id = try bot(named: name, queries).user.id
            return change(.changeBot(id, wanted), by: asker, thenShow: id)
        case .renewToken(let name):
            let secret = ProgramSecret(of: try bot(named: name, queries).user.id, random)
            return change(
                .renewToken(secret.user, secret.device), by: asker, thenShow: secret.user, secret)
        case .testBot(let name): return try test(try bot(named: name, queries), queries)
        }
    }

    private func show(_ found: ProgramAnswer) -> Steps { { $0(.success(found)) } }

    private func change(_ command: ProgramCommand) -> Steps {
        { [shards] answer in
            shards.propose(.program(command), orRefuse: answer) { _ in answer(.success(.done)) }
        }
    }

    // MARK: Webhooks

    private func webhook(_ id: UserID, _ queries: Queries) throws -> WebhookView {
        guard let found = try queries.webhook(id) else { throw ServiceError.noWebhook }
        return found
    }

    /// An account whose second command fails stays unused: nobody has learnt its secret.
    private func addWebhook(
        named name: String, to group: ConversationID, by maker: UserID?, _ queries: Queries
    ) throws -> Steps {
        try check(name: name, "name")
        try queries.checkRoomForWebhook(in: group)
        // In its group's slot, so that one read barrier serves a request.
        let id = UserID(hash: Array(group.bytes.prefix(2)) + random.bytes(14))
        let secret = ProgramSecret(of: id, random)
        let origin = WebhookOrigin(group: group, maker: maker, atMs: shards.wallMs)
        let admit = Command.program(.admitWebhook(account(secret, name: "", shownAs: name), origin))
        let add = Command.program(.addWebhook(group, id, by: maker))
        // Nobody can see or use the account before it has joined. So if another webhook has just
        // taken the last place, that is a plain refusal.
        return { [self] answer in
            shards.propose(inTurn: [admit], orRefuse: answer) { [self] in
                shards.propose(inTurn: [add], orRefuse: answer) { [self] in
                    shards.read(.any, for: .node, afterChange(answer)) { [self] queries in
                        var view = try webhook(id, queries)
                        view.secret = secret.text
                        return .webhook(view)
                    }
                }
            }
        }
    }

    // MARK: Bots

    private func bot(named name: String, _ queries: Queries) throws -> BotView {
        let ids = UserID(name).map { [$0] } ?? names.users(String(name.trimmingPrefix("@")))
        guard let found = try ids.compactMap({ try queries.bot($0) }).first else {
            throw ServiceError.noBot
        }
        return found
    }

    private func addBot(
        named typed: String, _ displayName: String?, _ settings: BotSettings, by asker: UserID,
        _ queries: Queries
    ) throws -> Steps {
        let name = UserName.fold(String(typed.trimmingPrefix("@")))
        if let objection = UserName.objection(to: name) {
            throw ServiceError(.invalidArgument, objection)
        }
        try check(displayName: displayName, eventsURL: settings.eventsURL)
        guard try names.users(name).allSatisfy({ try queries.user($0) == nil }) else {
            throw ServiceError(.conflict, "username: is taken")
        }
        let secret = ProgramSecret(of: names.newUser(name), random)
        let new = account(secret, name: name, shownAs: displayName ?? name)
        return change(.admitBot(new, settings), by: asker, thenShow: secret.user, secret)
    }

    private func change(
        _ command: ProgramCommand, by asker: UserID, thenShow bot: UserID,
        _ secret: ProgramSecret? = nil
    ) -> Steps {
        let whole = shards.level.tracesSecrets ? .asked(by: asker, command) : command
        return { [shards, names] answer in
            shards.propose(.program(whole), orRefuse: answer) { _ in
                shards.read(.any, for: .node, afterChange(answer)) { queries in
                    guard var view = try queries.bot(bot) else { throw ServiceError.noBot }
                    view.secrets = secret?.botSecrets(names)
                    return .bot(view)
                }
            }
        }
    }

    private func test(_ bot: BotView, _ queries: Queries) throws -> Steps {
        guard let endpoint = try queries.endpoint(of: bot.user.id, names),
            let poster = events.poster
        else {
            throw ServiceError(
                .conflict,
                bot.hasToken
                    ? "this bot has no eventsUrl: it takes its events by Socket Mode"
                    : "this bot has no token: give it a new one")
        }
        return { answer in
            poster.post(nil, to: endpoint) { outcome in
                switch outcome {
                case .taken: answer(.success(.done))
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
            throw ServiceError(.invalidArgument, "eventsUrl: \(objection)")
        }
    }

    private func check(name: String, _ field: String) throws {
        let objection: String? =
            if name.allSatisfy(\.isWhitespace) {
                "\(field): is missing"
            } else if name.utf8.count > limits.nameBytes {
                "\(field): at most \(limits.nameBytes) bytes"
            } else {
                ShownName.objection(to: name, field: field)
            }
        if let objection { throw ServiceError(.invalidArgument, objection) }
    }
}
