package import ChatModel
package import NodeCore
import Replication
import ShardStore

/// The changes of the map by which invited machines become nodes. The caller has checked that the
/// machine holds the invitation's code, and the key that it names.
package struct Admissions: Sendable {
    /// For an invitation that the map does not have.
    package static let unknownInvitation: ServiceError = ServiceError(
        .gone,
        "this invitation was revoked, or has expired: get another with 'magpie admin invite-node'")

    private let maps: MapChanges
    private let keeper: RosterKeeper

    package init(maps: MapChanges, roster: RosterKeeper) {
        self.maps = maps
        keeper = roster
    }

    private var own: NodeNumber { maps.store.cluster.node }

    /// Stores an invitation, and forgets those that have expired.
    ///
    /// - Parameter issuer: this node as it runs now. A map from an earlier cluster may have another
    ///   key for it, and while it is the only node, also other addresses.
    package func invite(
        _ invitation: NodeInvitation, by issuer: ClusterMap.Node, answer: @escaping Answer<Void>
    ) {
        maps.propose(answer) { map in
            let place = try map.place(of: own)
            if map.nodes.count == 1 {
                map.nodes[place].fingerprint = issuer.fingerprint
                (map.nodes[place].peerAddress, map.nodes[place].url) = (
                    issuer.peerAddress, issuer.url
                )
            }
            try requireRoom(for: invitation, in: map)
            map.invitations.removeAll { $0.expiresAtMs <= maps.shards.wallMs }
            if map.invitations.count == NodeInvitation.countMax {
                guard let used = map.invitations.firstIndex(where: { $0.usedBy != nil }) else {
                    throw ServiceError(
                        .invalidArgument,
                        "\(NodeInvitation.countMax) invitations are open: revoke some with "
                            + "'magpie admin invite-node --revoke'")
                }
                map.invitations.remove(at: used)
            }
            map.invitations.append(invitation)
        }
    }

    /// Makes an invitation worthless.
    package func revoke(_ name: String, answer: @escaping Answer<Void>) {
        maps.propose(answer) { map in
            guard let place = map.invitations.firstIndex(where: { $0.name == name }) else {
                throw ServiceError(
                    .notFound, "no invitation \(name): 'magpie admin invite-node --list' has all")
            }
            if let node = map.invitations[place].usedBy {
                throw ServiceError(
                    .gone,
                    "node \(node) has joined with this invitation: "
                        + "'magpie admin remove-node --node \(node)' takes it out")
            }
            map.invitations.remove(at: place)
        }
    }

    /// Makes all invitations worthless.
    package func revokeAll(answer: @escaping Answer<Void>) {
        maps.propose(answer) { $0.invitations = [] }
    }

    /// Lists a new key of this node. Its invitations end, since their codes name the former one.
    package func list(fingerprint: [UInt8], answer: @escaping Answer<Void>) {
        maps.propose(answer) { map in
            map.nodes[try map.place(of: own)].fingerprint = fingerprint
            map.invitations.removeAll { $0.issuer == own }
        }
    }

    /// Throws what ``admit(_:labels:by:answer:)`` would answer now, and changes nothing.
    package func check(_ node: ClusterMap.Node, labels: SiteChange, by invitation: UInt32) throws {
        _ = try maps.preview { try add(node, labels, by: invitation, to: &$0) }
    }

    /// Uses the invitation up and lists the node, in one step. The node's number is chosen here.
    /// The answer is the roster for the new node. A node that asks again gets the same number.
    package func admit(
        _ node: ClusterMap.Node, labels: SiteChange, by invitation: UInt32,
        answer: @escaping Answer<Roster>
    ) {
        let map = maps.store.cluster.map
        let isReplacing =
            map.invitations.contains { $0.id == invitation && $0.replaces != nil }
            && !map.nodes.contains { $0.fingerprint == node.fingerprint }
        maps.commit(
            { try add(node, labels, by: invitation, to: &$0) }, isParting: isReplacing,
            answer: { result in
                answer(result.flatMap { roster(for: node.fingerprint, under: $0) })
            })
    }

    private func roster(for fingerprint: [UInt8], under map: ClusterMap)
        -> Result<Roster, ServiceError>
    {
        guard var roster = keeper.roster(with: map),
            let node = map.nodes.first(where: { $0.fingerprint == fingerprint })
        else { return .failure(ServiceError(.internal, "the map lacks the new node")) }
        roster.node = node.number
        return .success(roster)
    }

    private func add(
        _ wish: ClusterMap.Node, _ labels: SiteChange, by id: UInt32, to map: inout ClusterMap
    ) throws {
        guard let index = map.invitations.firstIndex(where: { $0.id == id }) else {
            throw Self.unknownInvitation
        }
        let invitation = map.invitations[index]
        let known = map.nodes.firstIndex { $0.fingerprint == wish.fingerprint && !$0.isLeaving }
        let isRepeated = known.map { map.nodes[$0].number == invitation.usedBy } ?? false
        if !isRepeated {
            try requireOpen(invitation)
            // A join that was killed may come back with a new invitation.
            if known == nil { try requireRoom(for: invitation, in: map) }
        }
        let replaced = try invitation.replaces.map(map.place)
        let place = known ?? replaced ?? append(wish, labels, to: &map)
        if place == replaced { map.nodes[place].label(labels) }
        if let other = map.nodes.first(where: {
            $0.peerAddress == wish.peerAddress && $0.number != map.nodes[place].number
        }) {
            throw ServiceError(
                .invalidArgument,
                "\(wish.peerAddress) is the address of node \(other.number). To take its place, "
                    + "ask for an invitation with 'magpie admin invite-node --replace "
                    + "\(other.number)'; else choose another --peer")
        }
        map.nodes[place].fingerprint = wish.fingerprint
        (map.nodes[place].peerAddress, map.nodes[place].url) = (wish.peerAddress, wish.url)
        map.invitations[index].usedBy = map.nodes[place].number
    }

    /// A node waits for its vote as a standby, unless files are spread: it would copy all of them.
    private func append(_ wish: ClusterMap.Node, _ labels: SiteChange, to map: inout ClusterMap)
        -> Int
    {
        let numbers = map.nodes.map(\.number)
        let last = numbers.last ?? 0
        var node = wish
        node.number = last < .max ? last + 1 : (1...last).first { !numbers.contains($0) } ?? last
        node.site = labels.applied(to: Site())
        node.isJoining = !node.site.isStandby
        if map.layout?.policy.spreadsFiles != true { node.site.isStandby = true }
        map.nodes.append(node)
        return map.nodes.count - 1
    }

    private func requireOpen(_ invitation: NodeInvitation) throws {
        let remedy = "get another with 'magpie admin invite-node'"
        if let node = invitation.usedBy {
            throw ServiceError(.gone, "this invitation was used by node \(node): \(remedy)")
        }
        guard maps.shards.wallMs < invitation.expiresAtMs else {
            throw ServiceError(.gone, "this invitation has expired: \(remedy)")
        }
    }

    private func requireRoom(for invitation: NodeInvitation, in map: ClusterMap) throws {
        guard let number = invitation.replaces else {
            if map.nodes.count < ClusterMap.nodesMax { return }
            throw ServiceError(
                .invalidArgument, "a cluster has at most \(ClusterMap.nodesMax) nodes")
        }
        _ = try map.place(of: number)
        guard !maps.store.cluster.health.alive.contains(number) else {
            throw ServiceError(
                .conflict, "node \(number) is alive: stop it before another takes its place")
        }
    }
}
