package import ChatEngine
import ChatModel
package import NodeCore
package import Platform
import Session

/// Answers what users ask about people and open groups. Fresh rows turn a request into a ``Plan``.
package final class People: PeoplePort {
    private let plans: PlanRunner
    private let invitations: Invitations
    private let profiles: Profiles
    private let secondFactors: SecondFactors
    private let shards: Shards
    private let names: Names
    private let quotas: Quotas
    private let random: any RandomSource

    package init(
        plans: PlanRunner, invitations: Invitations, profiles: Profiles,
        secondFactors: SecondFactors, shards: Shards,
        names: Names, quotas: Quotas, random: any RandomSource
    ) {
        self.plans = plans
        self.invitations = invitations
        self.profiles = profiles
        self.secondFactors = secondFactors
        self.shards = shards
        self.names = names
        self.quotas = quotas
        self.random = random
    }

    /// Answers a user's request.
    func people(
        _ request: PeopleRequest, by identity: Identity, answer: @escaping Answer<PeopleAnswer>
    ) {
        if identity.isProgram, request.isForPeople { return shards.refuse(answer, .onlyPeople) }
        if let refusal = rateRefusal(request, identity.user) {
            return shards.refuse(answer, refusal)
        }
        plans.carryOut(for: identity, answer) { [self] in try plan(request, identity, $0) }
    }

    private func rateRefusal(_ request: PeopleRequest, _ user: UserID) -> ServiceError? {
        switch request {
        case .relate(_, .friend), .invite, .accept, .join: quotas.messageRefusal(user)
        case .report: quotas.reportRefusal(user)
        default: nil
        }
    }

    private func plan(_ request: PeopleRequest, _ identity: Identity, _ queries: Queries) throws
        -> Plan
    {
        let user = identity.user
        switch request {
        case .account: return .answer(try queries.accountAnswer(user, quotas.media))
        case .deleteAccount(let password, let erasesMessages):
            return .run { [self] answer in
                profiles.deleteAccount(
                    identity, password: password, erasesMessages: erasesMessages, answer: answer)
            }
        case .secondFactor(let asked): return try secondFactors.plan(asked, by: identity, queries)
        case .findUsers(let listing):
            try queries.refuseConfined(user)
            return .answer(.users(try queries.users(listing, asker: user, names)))
        case .friends(let listing): return .answer(.friends(try queries.friends(of: user, listing)))
        case .blocks(let listing): return .answer(.users(try queries.blocks(of: user, listing)))
        case .relate(let peer, let change): return try relate(user, peer, change, queries)
        case .report(let report): return try file(report, queries)
        case .invite(let terms): return try invitations.invite(terms, by: identity, queries)
        case .invitations(let listing):
            let nowMs = shards.wallMs
            return .answer(.invitations(try queries.invitations(by: user, listing, nowMs: nowMs)))
        case .groupInvitations(let group, let listing):
            let list = try queries.invitations(to: group, for: user, listing, nowMs: shards.wallMs)
            return .answer(.invitations(list))
        case .revoke(let id): return try invitations.revoke(id, by: user, queries)
        case .accept(let id): return try accept(id, by: user, queries)
        case .groups(let listing):
            try queries.refuseConfined(user)
            return .answer(.groups(try queries.groups(listing, asker: user)))
        case .group(let id):
            try queries.refuseConfined(user)
            guard let group = try queries.group(id, asker: user) else {
                throw ServiceError(.notFound, "no such group")
            }
            return .answer(.group(group))
        case .visit(let group, let anchor, let limit):
            try queries.refuseConfined(user)
            return .answer(
                .page(try queries.visit(group, asker: user, anchor: anchor, limit: limit)))
        case .join(let group):
            return try invitations.join(user, Admission(group, .openGroup), queries)
        case .deleteConversation(let id): return try delete(id, by: user, queries)
        case .setOwn(let conversation, let change):
            // Apply would refuse the draft too, but by then its text would be in the log.
            if change.draft?.isEmpty == false, try queries.isEncrypted(conversation) {
                let isMember = try queries.isMember(user, of: conversation)
                throw isMember ? ServiceError.onlyEncrypted : ServiceError.noConversation
            }
            return .change([.setOwn(conversation, user, change)]) {
                .own(conversation, try $0.ownSettings(of: user, in: conversation) ?? OwnSettings())
            }
        }
    }

    /// Who invites one person has asked for their friendship already. Only the first time counts,
    /// so that the inviter can end it for good.
    private func accept(_ id: InvitationID, by user: UserID, _ queries: Queries) throws -> Plan {
        guard let inviter = try queries.inviter(of: user, by: id, nowMs: shards.wallMs) else {
            return try invitations.accept(id, by: user, queries)
        }
        let pair = try queries.pair(user, inviter, names)
        let sides = try queries.change(of: pair) == nil ? [(inviter, user), (user, inviter)] : []
        // The conversation comes last, because it says that all was done.
        let commands =
            sides.map { Command.people(.relate(pair: pair, by: $0, peer: $1, .friend(true))) }
            + sides.map { Command.conversation(.createDirect(conversation: pair, by: $0, peer: $1)) }
        return .run { [shards] answer in
            shards.propose(inTurn: commands, orRefuse: answer) {
                shards.read(.any, for: .node, commands.isEmpty ? answer : afterChange(answer)) {
                    queries in
                    guard let view = try queries.conversation(pair, asker: user) else {
                        throw ServiceError.noConversation
                    }
                    return .conversation(view)
                }
            }
        }
    }

    private func relate(
        _ user: UserID, _ peer: UserID, _ change: RelationChange, _ queries: Queries
    ) throws -> Plan {
        guard try queries.user(peer, asker: user) != nil else { throw ServiceError.noUser }
        if change == .friend(true) {
            try queries.requireWelcome(user, at: peer, names) { _ in .everyone }
            try queries.refuseConfined(peer)
        }
        let pair = try queries.pair(user, peer, names)
        var commands = [PeopleCommand.relate(pair: pair, by: user, peer: peer, change)]
        // A conversation that a friend began has not needed the other's setting so far.
        for (one, other) in [(user, peer), (peer, user)] {
            if let copy = try queries.chore(of: one, ifUnansweredIn: pair, with: other) {
                commands.insert(copy, at: 0)
            }
        }
        return .change(commands)
    }

    /// A repeat is answered as the first request was.
    private func delete(_ id: ConversationID, by user: UserID, _ queries: Queries) throws -> Plan {
        guard let view = try queries.conversation(id, asker: user) else {
            throw ServiceError.noConversation
        }
        if view.state.isDeleted { return .answer(.done) }
        if view.kind == .direct {
            let peer = try view.members.first { $0.user != user }.flatMap {
                try queries.user($0.user)
            }
            guard peer?.isDeleted == true else {
                throw ServiceError(
                    .permissionDenied,
                    "a direct conversation is deleted only once the other account is; archive it")
            }
        }
        return .change([.delete(id, by: user)])
    }

    private func file(_ report: Report, _ queries: Queries) throws -> Plan {
        guard try queries.user(report.user, asker: report.reporter) != nil else {
            throw ServiceError.noUser
        }
        var report = report
        report.copy = try queries.copy(for: report)
        let id = ReportID(high: shards.wallMs, low: random.word())
        return .change([.server(.report(id, report))])
    }
}

extension PeopleRequest {
    /// Whether a bot is refused it.
    fileprivate var isForPeople: Bool {
        switch self {
        case .deleteAccount, .deleteConversation, .invite, .invitations, .revoke, .accept: true
        default: false
        }
    }
}
