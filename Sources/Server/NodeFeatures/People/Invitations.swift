import ChatEngine
import ChatModel
import NodeCore
package import Platform
import Session

/// Plans what members and operators do with invitations: make, revoke and accept them.
package struct Invitations: Sendable {
    private static let handOverMs: Milliseconds = 30 * NodeLimits.dayMs

    private let clock: any Clock
    private let random: any RandomSource

    package init(clock: any Clock, random: any RandomSource) {
        self.clock = clock
        self.random = random
    }

    func invite(_ wanted: Invitation.Terms, by maker: Identity?, _ queries: Queries) throws -> Plan
    {
        var terms = wanted
        terms.guestUntilMs = try wanted.guestUntilMs.map { try future($0, "guestUntilMs") }
        terms.expiresMs = min(try future(wanted.expiresMs, "expiresMs"), terms.guestUntilMs ?? .max)
        guard terms.guestUntilMs == nil || terms.conversation != nil else {
            throw ServiceError(.invalidArgument, "conversation: guests need a group")
        }
        let invitation = Invitation(
            id: InvitationID(hash: random.bytes(16)), maker: maker?.user,
            key: try queries.clusterKey()?.number ?? 0, terms: terms)
        let view = try queries.vet(invitation)
        return .change([.server(.invite(invitation))]) { queries in
            // A request that was under way must not outlast the sign-out that revoked the others.
            if let maker, try queries.device(maker.user, maker.device) == nil {
                throw ServiceError.signedOut
            }
            return .invitation(view)
        }
    }

    /// An invitation with which its owner takes an imported account over.
    func handOver(_ user: UserID, by maker: Identity?, _ queries: Queries) throws -> Plan {
        var terms = Invitation.Terms()
        (terms.account, terms.expiresMs) = (user, Self.handOverMs)
        return try invite(terms, by: maker, queries)
    }

    /// Turns a duration, or a time since 1970, into such a time.
    private func future(_ ms: Milliseconds, _ field: String) throws -> Milliseconds {
        let (nowMs, durationMax) = (clock.wallMilliseconds(), Milliseconds(1e12))
        let time = ms < durationMax ? nowMs + ms : ms
        guard time > nowMs, time < nowMs + durationMax else {
            throw ServiceError(.invalidArgument, "\(field): must lie within the next 30 years")
        }
        return time
    }

    func show(_ id: InvitationID, _ queries: Queries) throws -> Plan {
        guard let invitation = try queries.invitation(id) else {
            throw ServiceError(.notFound, "no such invitation")
        }
        return .answer(.invitation(try queries.invitationView(invitation)))
    }

    /// - Parameter user: nil for operators, who revoke everybody's.
    func revoke(_ id: InvitationID, by user: UserID?, _ queries: Queries) throws -> Plan {
        let found =
            if let user {
                try queries.invitation(id, revocableBy: user)
            } else {
                try queries.invitation(id)
            }
        guard let found else { throw ServiceError(.notFound, "no such invitation") }
        return .change([.server(.revokeInvitation(found.id))])
    }

    func accept(_ id: InvitationID, by user: UserID, _ queries: Queries) throws -> Plan {
        let nowMs = clock.wallMilliseconds()
        guard let view = try queries.validInvitation(id, for: user, nowMs: nowMs) else {
            throw ServiceError.invitationOver
        }
        guard let admission = view.invitation.admission else {
            throw ServiceError(.conflict, "this invitation is for a new account, and you have one")
        }
        // An account would stay for good.
        if view.invitation.terms.guestUntilMs != nil,
            try !queries.isMember(user, of: admission.conversation)
        {
            throw ServiceError(
                .permissionDenied, "this link is for guests: ask an admin to add your account")
        }
        return try join(user, admission, after: [.server(.useInvitation(id, by: user))], queries)
    }

    /// Somebody who is a member already, or may not join, uses nothing up.
    func join(
        _ user: UserID, _ admission: Admission, after first: [PeopleCommand] = [],
        _ queries: Queries
    ) throws -> Plan {
        var commands: [PeopleCommand] = []
        if try !queries.isMember(user, of: admission.conversation) {
            try queries.refuseConfined(user)
            try queries.check(admission, of: user)
            commands = first + [.join(user, admission, isGuest: false)]
        }
        return .change(commands, bots: try queries.bots(among: [user])) { queries in
            guard let view = try queries.conversation(admission.conversation, asker: user) else {
                throw ServiceError(.notFound, "no such group")
            }
            return .conversation(view)
        }
    }
}
