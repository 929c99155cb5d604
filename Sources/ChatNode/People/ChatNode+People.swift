import ChatEngine
package import ChatModel
import Platform
package import Session
import ShardStore

/// What users ask about people and open groups. Fresh rows turn a request into a ``Plan``.
extension ChatNode {
    /// What a request comes to.
    enum Plan: Sendable {
        case answer(PeopleAnswer)
        /// Commands in turn, then an answer from the rows as they are after them.
        case change([PeopleCommand], @Sendable (Queries) throws -> PeopleAnswer = { _ in .done })
        /// More steps than that.
        case run(@Sendable (@escaping Answer<PeopleAnswer>) -> Void)
    }

    /// Answers a user's request.
    package func people(
        _ request: PeopleRequest, by identity: Identity, answer: @escaping Answer<PeopleAnswer>
    ) {
        if let refusal = rateRefusal(request, identity.user) { return refuse(answer, refusal) }
        carryOut(for: identity, answer) { [self] in try plan(request, identity, $0) }
    }

    func carryOut(
        for identity: Identity?, _ answer: @escaping Answer<PeopleAnswer>,
        _ plan: @escaping @Sendable (Queries) throws -> Plan
    ) {
        let asker = identity.map { Asker.user($0.user) } ?? .node
        read(fresh(.all, for: identity), for: asker, orRefuse: answer, plan) { [self] plan in
            switch plan {
            case .answer(let found): answer(.success(found))
            case .run(let steps): steps(answer)
            case .change(let commands, let show):
                quotas.work.charge(asker, WorkShares.change * commands.count)
                propose(inTurn: commands.map(Command.people), orRefuse: answer) { [self] in
                    // What is done must not be answered with a rate limit.
                    read(.any, for: .node, answer, show)
                }
            }
        }
    }

    private func rateRefusal(_ request: PeopleRequest, _ user: UserID) -> ServiceError? {
        switch request {
        case .relate(_, .friend), .invite, .accept, .join: messageRefusal(user)
        case .report where configuration.limits.isRateLimited:
            quotas.reports.take(user, nowMs: seams.clock.wallMilliseconds()).map {
                ServiceError(.rateLimited, "too many reports; wait a little", retryAfterMs: $0)
            }
        default: nil
        }
    }

    private func plan(_ request: PeopleRequest, _ identity: Identity, _ queries: Queries) throws
        -> Plan
    {
        let user = identity.user
        switch request {
        case .account: return .answer(try Self.account(user, queries))
        case .deleteAccount(let password, let erasesMessages):
            return .run { [self] answer in
                deleteAccount(identity, password: password, erasesMessages: erasesMessages) {
                    answer($0.map { .done })
                }
            }
        case .findUsers(let listing):
            try queries.refuseGuest(user)
            return .answer(.users(try queries.users(listing, asker: user, names)))
        case .friends(let listing): return .answer(.friends(try queries.friends(of: user, listing)))
        case .blocks(let listing): return .answer(.users(try queries.blocks(of: user, listing)))
        case .relate(let peer, let change): return try relate(user, peer, change, queries)
        case .report(let report): return try file(report, queries)
        case .invite(let terms): return try invite(terms, by: user, queries)
        case .invitations(let listing):
            let nowMs = seams.clock.wallMilliseconds()
            return .answer(.invitations(try queries.invitations(by: user, listing, nowMs: nowMs)))
        case .revoke(let id): return try revoke(id, by: user, queries)
        case .accept(let id): return try accept(id, by: user, queries)
        case .groups(let listing):
            try queries.refuseGuest(user)
            return .answer(.groups(try queries.groups(listing, asker: user)))
        case .visit(let group, let anchor, let limit):
            try queries.refuseGuest(user)
            return .answer(
                .page(try queries.visit(group, asker: user, anchor: anchor, limit: limit)))
        case .join(let group): return try join(user, Admission(group, .openGroup), queries)
        case .setOwn(let conversation, let change):
            return .change([.setOwn(conversation, user, change)]) {
                .own(conversation, try $0.ownSettings(of: user, in: conversation) ?? OwnSettings())
            }
        }
    }

    static func account(_ user: UserID, _ queries: Queries) throws -> PeopleAnswer {
        guard let view = try queries.accountView(user) else { throw noUser }
        return .account(view)
    }

    private func relate(
        _ user: UserID, _ peer: UserID, _ change: RelationChange, _ queries: Queries
    ) throws -> Plan {
        guard try queries.user(peer, asker: user) != nil else { throw Self.noUser }
        if change == .friend(true) {
            try queries.requireWelcome(user, at: peer, names) { _ in .everyone }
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

    private func file(_ report: Report, _ queries: Queries) throws -> Plan {
        guard try queries.user(report.user, asker: report.reporter) != nil else {
            throw Self.noUser
        }
        guard try report.conversation == nil || queries.message(of: report) != nil else {
            throw ServiceError(.notFound, "seq: no such message of this user")
        }
        let id = ReportID(high: seams.clock.wallMilliseconds(), low: seams.random.word())
        return .change([.server(.report(id, report))])
    }
}
