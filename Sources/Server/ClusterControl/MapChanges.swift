import ChatEngine
import ChatModel
package import NodeCore
package import ShardStore

/// Makes the cluster's next map from a change, with voters and leaders to match, and proposes it.
package struct MapChanges: Sendable {
    typealias Change = (inout ClusterMap) throws -> Void

    let shards: Shards
    let store: ShardStore
    private let secrets: ClusterSecrets
    private var cluster: ClusterLinks { store.cluster }

    package init(shards: Shards, store: ShardStore, secrets: ClusterSecrets) {
        self.secrets = secrets
        self.shards = shards
        self.store = store
    }

    /// The map after a change. Throws a ``ServiceError`` if its policy cannot be met.
    func preview(_ change: Change) throws -> ClusterMap {
        if cluster.isAlone {
            throw ServiceError(
                .conflict,
                "this node is configured to be alone: 'magpie admin invite-node' makes a cluster "
                    + "of it")
        }
        var map = cluster.map
        let present = layout(of: map)
        try change(&map)
        map.epoch += 1
        map.nodes.sort { $0.number < $1.number }
        map.invitations = map.invitations.filter { map.staying.contains($0.issuer) }
        map.layout = map.layout ?? present
        map.layout = try map.replanned(
            shards: store.reports.get(), count: shards.map.nextShard, isPresent: isPresent)
        return map
    }

    /// Proposes the map after a change, unless that or `check` throws.
    ///
    /// - Parameter isParting: the change drops a machine, to which no group sends its log any more.
    ///   The cluster's key is replaced first, so that no crash can leave the machine's copy valid.
    func propose(
        _ answer: @escaping Answer<Void>, isParting: Bool = false,
        check: (ClusterMap) throws -> Void = { _ in }, change: Change
    ) {
        commit(change, isParting: isParting, check: check, answer: { answer($0.map { _ in }) })
    }

    /// The same, with the new map as its answer.
    func commit(
        _ change: Change, isParting: Bool = false, check: (ClusterMap) throws -> Void = { _ in },
        answer: @escaping Answer<ClusterMap>
    ) {
        do {
            let map = try preview(change)
            try check(map)
            let key = isParting ? [secrets.parting] : []
            shards.propose(inTurn: key + [.cluster(.setMap(map))], orRefuse: answer) {
                answer(.success(map))
            }
        } catch {
            shards.refuse(answer, error as? ServiceError ?? ServiceError(.internal, "\(error)"))
        }
    }

    /// Throws unless most of those who would vote under a map are there to take over.
    func requireMajority(under map: ClusterMap, _ circumstance: String = "after this change") throws
    {
        let voters = layout(of: map).voters
        let alive = voters.count(where: isPresent)
        if alive > voters.count / 2 { return }
        throw ServiceError(
            .conflict,
            "\(circumstance) only \(alive) of \(voters.count) "
                + "\(map.isUniform ? "nodes" : "voters") are there, no majority: bring the "
                + "others back first")
    }

    /// Throws while a shard is down, and names it.
    func requireAllShards() throws {
        if let shard = store.downShards.first { throw ServiceError(.conflict, shard.outage) }
    }

    func layout(of map: ClusterMap) -> ShardLayout {
        Planner.layout(of: map, shards: Int(shards.map.nextShard))
    }

    func isPresent(_ node: UInt16) -> Bool { node == cluster.node || cluster.isConnected(node) }
}

extension ClusterMap {
    /// The layout with voters and leaders to match. Throws if its policy cannot be met.
    func replanned(shards: [ShardReport], count: UInt32, isPresent: (UInt16) -> Bool) throws
        -> ShardLayout
    {
        var map = self
        // A node that is away and never got its vote has no claim to it.
        let voting = Set(shards.flatMap(\.voters))
        map.layout?.voters.removeAll { !isPresent($0) && !voting.contains($0) }
        // Among nodes that stand alike, a new voter gets its share of the leaders at once.
        let hasNewVoter = nodes.contains {
            $0.isCandidate && layout?.voters.contains($0.number) == false
        }
        if isUniform, hasNewVoter, let layout, layout.policy.hasLearners {
            map.layout?.leaders = layout.leaders.map { $0.isPinned ? $0 : .init(node: 0) }
        }
        let planner = Planner(map, absent: Set(staying.filter { !isPresent($0) }))
        if let objection = planner.objection { throw ServiceError(.invalidArgument, objection) }
        return planner.layout(shards: Int(count))
    }

    /// The index of a node that stays; throws for any other number.
    func place(of number: UInt16) throws -> Int {
        guard let place = nodes.firstIndex(where: { $0.number == number && !$0.isLeaving }) else {
            let known = staying.map { "\($0)" }.joined(separator: ", ")
            throw ServiceError(
                .notFound, "no node \(number) stays in this cluster, which has \(known)")
        }
        return place
    }
}
