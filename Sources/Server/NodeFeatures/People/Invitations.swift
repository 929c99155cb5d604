package import ChatEngine
import ChatModel
package import NodeCore
package import Platform
import Routing
import Session
import WireProtocol

/// Makes, lists, revokes and accepts invitations, for members and operators.
package struct Invitations: Feature {
    private typealias Calls = InvitationCalls

    private static let handOverMs: Milliseconds = 30 * NodeLimits.dayMs
    private static let unknown = ServiceError(.notFound, "no such invitation")

    private let shards: Shards
    private let names: Names
    private let quotas: Quotas
    private let random: any RandomSource

    package init(shards: Shards, names: Names, quotas: Quotas, random: any RandomSource) {
        (self.shards, self.names, self.quotas, self.random) = (shards, names, quotas, random)
    }

    /// Handles ``InvitationCalls``.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.plan(Calls.createInvite, onlyPeople: true, limit: quotas.messageRefusal) {
            try invite($0.input, by: $0.identity, $1)
        }
        routes.read(Calls.listInvites) { call, queries in
            let ((group, listing), nowMs) = (call.input, shards.wallMs)
            if let group {
                return try queries.admission.invitations(
                    to: group, for: call.user, listing, nowMs: nowMs)
            }
            if call.identity.isProgram { throw ServiceError.onlyPeople }
            return try queries.admission.invitations(by: call.user, listing, nowMs: nowMs)
        }
        routes.table.on(Calls.getInvite, showToStranger)
        routes.plan(Calls.deleteInvite, onlyPeople: true) {
            try revoke($1.admission.invitation($0.input, revocableBy: $0.user))
        }
        routes.plan(Calls.acceptInvite, onlyPeople: true, limit: quotas.messageRefusal, accept)
        routes.plan(Calls.inviteFirstAccount) { call, queries in
            var terms = Invitation.Terms()
            terms.isFirstAccount = true
            return try invite(terms, by: call.asker, queries)
        }
        routes.plan(Calls.addInvite) { try invite($0.input, by: $0.asker, $1) }
        routes.plan(Calls.handOverAccount) {
            try handOver($1.user(named: $0.input, names).id, by: $0.asker, $1)
        }
        routes.plan(Calls.listAllInvites, listAll)
        routes.read(Calls.showInvite) {
            try $1.admission.invitationView($1.admission.invitation($0.input).or(Self.unknown))
        }
        routes.plan(Calls.revokeInvite) { try revoke($1.admission.invitation($0.input)) }
    }

    private func invite(_ wanted: Invitation.Terms, by maker: Identity?, _ queries: Queries) throws
        -> Plan<InvitationView>
    {
        var terms = wanted
        terms.guestUntilMs = try wanted.guestUntilMs.map { try future($0, "guestUntilMs") }
        terms.expiresMs = min(try future(wanted.expiresMs, "expiresMs"), terms.guestUntilMs ?? .max)
        guard terms.guestUntilMs == nil || terms.conversation != nil else {
            throw ServiceError.invalid("conversation", "guests need a group")
        }
        let invitation = Invitation(
            id: InvitationID(hash: random.bytes(16)), maker: maker?.user,
            key: try queries.cluster.clusterKey()?.number ?? 0, terms: terms)
        let view = try queries.admission.vet(invitation)
        return .change([.server(.invite(invitation))]) { queries in
            // A request that was under way must not outlast the sign-out that revoked the others.
            if let maker, try queries.device(maker.user, maker.device) == nil {
                throw ServiceError.signedOut
            }
            return view
        }
    }

    /// An invitation with which its owner takes an imported account over.
    func handOver(_ user: UserID, by maker: Identity?, _ queries: Queries) throws
        -> Plan<InvitationView>
    {
        var terms = Invitation.Terms()
        (terms.account, terms.expiresMs) = (user, Self.handOverMs)
        return try invite(terms, by: maker, queries)
    }

    /// Turns a duration, or a time since 1970, into such a time.
    private func future(_ ms: Milliseconds, _ field: String) throws -> Milliseconds {
        let (nowMs, durationMax) = (shards.wallMs, Milliseconds(1e12))
        let time = ms < durationMax ? nowMs + ms : ms
        guard time > nowMs, time < nowMs + durationMax else {
            throw ServiceError.invalid(field, "must lie within the next 30 years")
        }
        return time
    }

    /// An invitation that works, for a stranger who knows its code.
    private func showToStranger(
        _ call: Call<InvitationID>, answer: @escaping Answer<InvitationView>
    ) {
        let nowMs = shards.wallMs
        shards.read(.all, for: .network(call.network), answer) { queries in
            var view = try queries.admission.validInvitation(call.input, nowMs: nowMs).or(
                .invitationOver)
            view.group = try view.invitation.terms.conversation.map(queries.admission.preview)
            return view
        }
    }

    /// Notes which codes of others an operator's account sees, before it sees them.
    private func listAll(_ call: Call<Listing>, _ queries: Queries) throws
        -> Plan<ListView<InvitationView>>
    {
        let list = try queries.admission.invitations(by: nil, call.input, nowMs: shards.wallMs)
        guard let asker = call.asker?.user, shards.level.tracesSecrets else { return .answer(list) }
        let unseen = list.items.map(\.invitation)
            .filter { $0.maker != asker && !$0.seenBy.contains(asker) }.map(\.id)
        if unseen.isEmpty { return .answer(list) }
        return .change([.server(.showInvitations(unseen, to: asker))]) { _ in list }
    }

    private func revoke(_ invitation: Invitation?) throws -> Plan<Void> {
        .change([.server(.revokeInvitation(try invitation.or(Self.unknown).id))])
    }

    /// Who invites one person has asked for their friendship already. Only the first time counts,
    /// so that the inviter can end it for good.
    private func accept(_ call: Call<InvitationID>, _ queries: Queries) throws
        -> Plan<ConversationView>
    {
        let (id, user) = (call.input, call.user)
        guard let inviter = try queries.admission.inviter(of: user, by: id, nowMs: shards.wallMs)
        else {
            return try accept(toGroup: id, by: user, queries)
        }
        let pair = try queries.relations.pair(user, inviter, names)
        let sides = try queries.change(of: pair) == nil ? [(inviter, user), (user, inviter)] : []
        // The conversation comes last, because it says that all was done.
        let commands =
            sides.map { Command.people(.relate(pair: pair, by: $0, peer: $1, .friend(true))) }
            + sides.map {
                Command.conversation(.createDirect(conversation: pair, by: $0, peer: $1))
            }
        return .run { answer in
            shards.propose(inTurn: commands, orRefuse: answer) {
                shards.read(.any, for: .node, commands.isEmpty ? answer : afterChange(answer)) {
                    try $0.conversation(pair, asker: user).or(.noConversation)
                }
            }
        }
    }

    private func accept(toGroup id: InvitationID, by user: UserID, _ queries: Queries) throws
        -> Plan<ConversationView>
    {
        let nowMs = shards.wallMs
        guard let view = try queries.admission.validInvitation(id, for: user, nowMs: nowMs) else {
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
    ) throws -> Plan<ConversationView> {
        var commands: [PeopleCommand] = []
        if try !queries.isMember(user, of: admission.conversation) {
            try queries.relations.refuseConfined(user)
            try queries.admission.check(admission, of: user)
            commands = first + [.join(user, admission, isGuest: false)]
        }
        return .change(commands, bots: try queries.programs.bots(among: [user])) { queries in
            guard let view = try queries.conversation(admission.conversation, asker: user) else {
                throw ServiceError(.notFound, "no such group")
            }
            return view
        }
    }
}
