package import ChatEngine
import ChatModel
package import NodeCore
import Platform
import Session

/// Answers what operators ask about accounts, invitations, reports, retention and the server's
/// settings. Fresh rows turn a request into a ``Plan``.
package final class OperatorCalls: OperatorPort {
    private let plans: PlanRunner
    private let invitations: Invitations
    private let moderation: Moderation
    private let accounts: AccountChanges
    private let passwords: Passwords
    private let shards: Shards
    private let names: Names
    private let quota: MediaQuota

    package init(
        plans: PlanRunner, invitations: Invitations, accounts: AccountChanges, passwords: Passwords,
        shards: Shards, names: Names, quota: MediaQuota
    ) {
        self.plans = plans
        self.invitations = invitations
        moderation = Moderation(shards: shards)
        self.accounts = accounts
        self.passwords = passwords
        self.shards = shards
        self.names = names
        self.quota = quota
    }

    /// Answers the request of an operator's account, or of the operator's token (nil).
    func operate(
        _ request: OperatorRequest, by identity: Identity?, answer: @escaping Answer<PeopleAnswer>
    ) {
        plans.carryOut(for: identity, answer) { [self] in try plan(request, by: identity, $0) }
    }

    private func plan(_ request: OperatorRequest, by identity: Identity?, _ queries: Queries) throws
        -> Plan
    {
        let asker = identity?.user
        switch request {
        case .accounts(let listing): return .answer(.accounts(try queries.accounts(listing)))
        case .account(let name):
            return .answer(try queries.accountAnswer(queries.user(named: name, names).id, quota))
        case .change(let name, let change):
            return try plan(change, of: try queries.user(named: name, names).id, by: asker, queries)
        case .resetPassword(let name):
            return resetPassword(of: try queries.user(named: name, names))
        case .removeSecondFactor(let name):
            let user = try queries.user(named: name, names).id
            if user == asker {
                throw ServiceError(.conflict, "turn your own second factor off with its code")
            }
            let commands = shards.signingOut(user, by: [.people(.secondFactor(user, .remove))])
            return .run { [self] answer in
                shards.propose(inTurn: commands, orRefuse: answer) { [self] in show(user, answer) }
            }
        case .invite(let terms): return try invitations.invite(terms, by: identity, queries)
        case .invitations(let listing): return try plan(invitations: listing, for: asker, queries)
        case .revoke(let id): return try invitations.revoke(id, by: nil, queries)
        case .reports(let listing): return .answer(.reports(try queries.reports(listing)))
        case .closeReport(let id): return .change([.server(.closeReport(id))])
        case .report(let id): return try moderation.show(id, queries)
        case .eraseReported(let id): return try moderation.eraseReported(id, queries)
        case .nameOwner(let group, let name):
            return try moderation.nameOwner(queries.user(named: name, names).id, of: group, queries)
        case .invitation(let id): return try invitations.show(id, queries)
        case .handOver(let name):
            return try invitations.handOver(
                queries.user(named: name, names).id, by: identity, queries)
        case .retention:
            return .change([]) { [shards] in
                .retention(try $0.serverRetention(wallMs: shards.wallMs))
            }
        case .exempt(let conversation, let isExempt):
            return .run { [self] answer in
                shards.propose(.retention(conversation, .exempt(isExempt)), orRefuse: answer) { _ in
                    answer(.success(.done))
                }
            }
        case .settings(let changes): return try plan(changes, by: asker, queries)
        }
    }

    private func plan(
        _ change: AccountChange, of user: UserID, by asker: UserID?, _ queries: Queries
    ) throws -> Plan {
        guard let dismissal = change.dismissal else {
            return .run { [self] answer in
                let changed: Answer<Void> = unlessRefused(answer) { [self] in show(user, answer) }
                accounts.change(user, change, answer: changed)
            }
        }
        if user == asker {
            throw ServiceError(.conflict, "you would lock yourself out: ask another operator")
        }
        let wasOperator = try queries.account(user).isOperator
        return .run { [self] answer in
            let shown: Answer<PeopleAnswer> = unlessRefused(answer) { [self] _ in show(user, answer)
            }
            accounts.dismiss(
                user, by: change, wasOperator: wasOperator,
                answer: dismissal.deletes ? answer : shown)
        }
    }

    /// Notes which codes of others an account sees, before it sees them.
    private func plan(invitations listing: Listing, for asker: UserID?, _ queries: Queries) throws
        -> Plan
    {
        let list = try queries.invitations(by: nil, listing, nowMs: shards.wallMs)
        guard let asker, shards.level.tracesSecrets else { return .answer(.invitations(list)) }
        let unseen = list.items.map(\.invitation)
            .filter { $0.maker != asker && !$0.seenBy.contains(asker) }.map(\.id)
        if unseen.isEmpty { return .answer(.invitations(list)) }
        return .change([.server(.showInvitations(unseen, to: asker))]) { _ in .invitations(list) }
    }

    /// Answers with an account that has just been changed.
    private func show(_ user: UserID, _ answer: @escaping Answer<PeopleAnswer>) {
        shards.read(.any, for: .node, afterChange(answer)) { [quota] in
            try $0.accountAnswer(user, quota)
        }
    }

    private func resetPassword(of user: UserView) -> Plan {
        .run { [self] answer in
            passwords.onHashLane(for: .node, orRefuse: answer) { [self] in
                let password = passwords.newPassword()
                let credential = passwords.credential(password)
                accounts.change(user.id, .setPassword(credential: credential, keeping: nil)) {
                    answer($0.map { .password(username: user.username, password) })
                }
            }
        }
    }

    private func plan(_ changes: [ServerChange], by asker: UserID?, _ queries: Queries) throws
        -> Plan
    {
        try queries.prefetch(queries.defaultGroups()) { try queries.group($0, asker: nil) }
        var closed: [ConversationID] = []
        for case .setDefaultGroup(let group, true) in changes {
            guard try queries.group(group, asker: nil) != nil else {
                throw ServiceError(.notFound, "addGroup: no such open group; its owner can open it")
            }
            // Default groups that were closed are not shown, and must not count to the limit.
            closed = try queries.defaultGroups().filter { id in
                try queries.unlessSilent { try queries.group(id, asker: nil) == nil } == true
            }
        }
        let all = closed.map { ServerChange.setDefaultGroup($0, false) } + changes
        try queries.checkRoom(for: all)
        return .change(all.map(PeopleCommand.server)) { queries in
            let ids = try queries.defaultGroups()
            let groups = try queries.collect(ids) { try queries.group($0, asker: asker) }
            return .settings(
                membersMayInvite: try queries.membersMayInvite(),
                needsInvitation: try queries.needsInvitation(), defaultGroups: groups.values,
                isPartial: groups.isPartial, secondFactor: try queries.secondFactorRequirement())
        }
    }

    /// Answers a question about conversations, from fresh rows.
    func inventory(_ request: InventoryRequest, answer: @escaping Answer<any Encodable & Sendable>)
    {
        shards.read(.all, for: .node, answer) { [names] queries in
            switch request {
            case .conversations(let name, let listing):
                let user = try name.map { try queries.user(named: $0, names).id }
                return try queries.conversationList(of: user, listing)
            case .conversation(let id): return try queries.summary(of: id)
            case .members(let id, let listing): return try queries.memberList(of: id, listing)
            case .secrets(let name):
                return try queries.secrets(knownTo: queries.user(named: name, names).id)
            case .deletion(let name, let erasesMessages, let cursor):
                return try queries.deletionPreview(
                    of: queries.user(named: name, names).id, erasesMessages: erasesMessages,
                    cursor: cursor)
            }
        }
    }

    func newPassword() -> String { passwords.newPassword() }
}
