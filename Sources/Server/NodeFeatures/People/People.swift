package import ChatEngine
import ChatModel
package import NodeCore
import Routing
import Session
import WireProtocol

/// Friends, blocks and open groups.
package struct People: Feature {
    private let invitations: Invitations
    private let names: Names
    private let quotas: Quotas

    package init(invitations: Invitations, names: Names, quotas: Quotas) {
        (self.invitations, self.names, self.quotas) = (invitations, names, quotas)
    }

    /// Handles ``PeopleCalls``.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.read(PeopleCalls.listFriends) { try $1.relations.friends(of: $0.user, $0.input) }
        routes.read(PeopleCalls.listBlocks) { try $1.relations.blocks(of: $0.user, $0.input) }
        routes.plan(PeopleCalls.addFriend, limit: quotas.messageRefusal) {
            try relate($0, .friend(true), $1)
        }
        routes.plan(PeopleCalls.removeFriend, limit: quotas.messageRefusal) {
            try relate($0, .friend(false), $1)
        }
        routes.plan(PeopleCalls.addBlock) { try relate($0, .block(true), $1) }
        routes.plan(PeopleCalls.removeBlock) { try relate($0, .block(false), $1) }
        routes.read(PeopleCalls.listOpenGroups) { call, queries in
            try queries.relations.refuseConfined(call.user)
            return try queries.groups(call.input, asker: call.user)
        }
        routes.read(PeopleCalls.getOpenGroup) { call, queries in
            try queries.relations.refuseConfined(call.user)
            return try queries.group(call.input, asker: call.user)
                .or(ServiceError(.notFound, "no such group"))
        }
        routes.read(PeopleCalls.listOpenEntries) { call, queries in
            let (group, anchor, limit) = call.input
            try queries.relations.refuseConfined(call.user)
            return try queries.visit(group, asker: call.user, anchor: anchor, limit: limit)
                .cut(toBytes: Limits.pageBytesMax, anchor: anchor)
        }
        routes.plan(PeopleCalls.joinGroup, limit: quotas.messageRefusal) {
            try invitations.join($0.user, Admission($0.input, .openGroup), $1)
        }
    }

    private func relate(_ call: Call<UserID>, _ change: RelationChange, _ queries: Queries) throws
        -> Plan<Void>
    {
        let (user, peer) = (call.user, call.input)
        guard try queries.user(peer, asker: user) != nil else { throw ServiceError.noUser }
        if change == .friend(true) {
            try queries.relations.requireWelcome(user, at: peer, names) { _ in .everyone }
            try queries.relations.refuseConfined(peer)
        }
        let pair = try queries.relations.pair(user, peer, names)
        var commands = [PeopleCommand.relate(pair: pair, by: user, peer: peer, change)]
        // A conversation that a friend began has not needed the other's setting so far.
        for (one, other) in [(user, peer), (peer, user)] {
            if let copy = try queries.chores.chore(of: one, ifUnansweredIn: pair, with: other) {
                commands.insert(copy, at: 0)
            }
        }
        return .change(commands)
    }
}
