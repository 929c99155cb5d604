package import ChatMedia
package import ChatModel
package import Replication
import ShardStore
import Synchronization

/// Changes which nodes make up the cluster, and where they stand, as operators ask.
///
/// A call only changes the cluster's map. The leaders of the groups then add and remove replicas;
/// see `ConsensusLoop+Membership.swift`.
package final class Membership: Sendable {
    private let maps: MapChanges
    private let media: MediaKeeper
    private let placements: Placements
    private let isFinishing: Atomic<Bool> = Atomic(false)

    package init(maps: MapChanges, media: MediaKeeper, placements: Placements) {
        self.placements = placements
        self.maps = maps
        self.media = media
    }

    /// Adds a node. The nodes find out by themselves, and bring it up to date. A node that is
    /// still leaving stays instead.
    package func addNode(_ node: ClusterMap.Node, answer: @escaping Answer<Void>) {
        maps.propose(answer) { map in
            if let place = map.nodes.firstIndex(where: {
                $0.number == node.number && $0.isLeaving && $0.peerAddress == node.peerAddress
            }) {
                return map.nodes[place].isLeaving = false
            }
            if map.nodes.contains(where: { $0.number == node.number }) {
                throw ServiceError(
                    .conflict,
                    "node \(node.number) is in the cluster: replace-node says where it is now"
                )
            }
            guard map.nodes.count < ClusterMap.nodesMax else {
                throw ServiceError(
                    .invalidArgument, "a cluster has at most \(ClusterMap.nodesMax) nodes")
            }
            guard map.nodes.contains(where: \.fingerprint.isEmpty) else {
                throw ServiceError(
                    .conflict, "nodes join this cluster with 'magpie admin invite-node'")
            }
            map.nodes.append(node)
        }
    }

    /// Puts a node in the place of the lost one with its number, whose site it inherits.
    package func replaceNode(
        _ node: ClusterMap.Node, site: SiteChange = SiteChange(), answer: @escaping Answer<Void>
    ) {
        // A node with a key of its own can only have moved: its successor needs an invitation.
        // Nor is it another machine if only the URL changes.
        let isSuccessor = maps.store.cluster.map.nodes.contains {
            $0.number == node.number && $0.fingerprint.isEmpty
                && ($0.peerAddress != node.peerAddress || $0.url == node.url)
        }
        maps.propose(answer, isParting: isSuccessor && !maps.isPresent(node.number)) {
            if site != SiteChange() { try placements.fileGuard.check($0) }
        } change: { map in
            let place = try map.place(of: node.number)
            let known = map.nodes[place]
            let isElsewhere = ![known.peerAddress, maps.store.cluster.address(of: node.number)]
                .contains(node.peerAddress)
            if isElsewhere, maps.isPresent(node.number) {
                throw ServiceError(
                    .conflict,
                    "node \(node.number) is alive at \(known.peerAddress): stop it before another "
                        + "takes its place")
            }
            (map.nodes[place].peerAddress, map.nodes[place].url) = (node.peerAddress, node.url)
            map.nodes[place].label(site)
        }
    }

    /// Stores where clients reach this node.
    package func announce(url: String, answer: @escaping Answer<Void>) {
        maps.propose(answer) { $0.nodes[try $0.place(of: maps.store.cluster.node)].url = url }
    }

    /// Changes a node's region or zone, or whether it is a standby.
    package func labelNode(_ number: NodeNumber, _ site: SiteChange, answer: @escaping Answer<Void>)
    {
        maps.propose(answer) {
            try maps.requireMajority(under: $0)
            try placements.fileGuard.check($0)
        } change: { map in
            let place = try map.place(of: number)
            map.nodes[place].label(site)
        }
    }

    /// Takes a node out of the cluster: its replicas leave their groups, and then it is no peer any
    /// more.
    package func removeNode(_ number: NodeNumber, answer: @escaping Answer<Void>) {
        maps.propose(answer) {
            try checkRemoval(of: number, leadingTo: $0)
        } change: { map in
            guard let place = map.nodes.firstIndex(where: { $0.number == number }) else {
                throw ServiceError(.notFound, "no node \(number) in this cluster")
            }
            // A lost node may be the very heir that a leaving voter waits for.
            if let leaving = map.nodes.first(where: \.isLeaving),
                maps.isPresent(number) || leaving.number == number
            {
                throw ServiceError(
                    .conflict,
                    "node \(leaving.number) is still leaving: wait until it is gone, or keep it "
                        + "with 'magpie admin remove-node --node \(leaving.number) --cancel'; "
                        + "'magpie admin plan' shows what it waits for")
            }
            guard map.staying != [number] else {
                throw ServiceError(.invalidArgument, "the last node cannot be removed")
            }
            map.nodes[place].isLeaving = true
            if !map.nodes.contains(where: \.isCandidate) { try handVotes(of: number, in: &map) }
        }
    }

    /// The last voter leaves, as when a server moves to another machine. Nodes that have joined
    /// wait for their votes only so that no single loss stops the cluster, which it would anyway.
    private func handVotes(of number: NodeNumber, in map: inout ClusterMap) throws {
        let joined = map.nodes.indices.filter {
            map.nodes[$0].isJoining && !map.nodes[$0].isLeaving
        }
        let heirs = joined.filter { media.report(of: map.nodes[$0].number)?.isFilled == true }
        guard !heirs.isEmpty else {
            let other = map.nodes[joined.first ?? 0].number
            throw ServiceError(
                .conflict,
                "node \(number) is the only one that votes, and "
                    + (joined.isEmpty
                        ? "the others are standbys: let one vote with 'magpie admin label-node "
                            + "--node NUMBER --no-standby'"
                        : "node \(other) lacks some of its data: let it run until 'magpie admin "
                            + "media status' shows that it has every file"))
        }
        for place in heirs { map.nodes[place].label(SiteChange(isStandby: false)) }
    }

    private func checkRemoval(of number: NodeNumber, leadingTo map: ClusterMap) throws {
        try maps.requireMajority(under: map, "without node \(number)")
        if maps.isPresent(number) { try requireKnownHeirs(under: map) }
        guard map.replicaSets.isEmpty else { return try placements.fileGuard.check(map) }
        // The map says that all nodes have everything, but they may not have fetched it yet.
        try maps.requireAllShards()
        let voters = maps.layout(of: map).voters
        guard voters.contains(where: { media.report(of: $0)?.isFilled == true }) else {
            throw ServiceError(
                .conflict,
                "the other nodes still fetch files: wait until 'magpie admin media status' "
                    + "shows one that has every file"
                    + (maps.isPresent(number)
                        ? ""
                        : ". Node \(number) may have the only copy of some: start it, with an "
                            + "empty directory if its data is lost"))
        }
    }

    /// A node that has no vote yet gets none while a voter that has not heard of it is away.
    private func requireKnownHeirs(under map: ClusterMap) throws {
        let (wanted, voting) = (maps.layout(of: map).voters, maps.store.reports.get().first?.voters)
        for heir in wanted where voting?.contains(heir) == false {
            for away in wanted
            where !maps.isPresent(away) && voting?.contains(away) == true
                && !maps.store.cluster.isAcquainted(away, with: heir)
            {
                throw ServiceError(
                    .conflict,
                    "node \(heir) would have to vote, but node \(away) is away and has not heard "
                        + "of it: start, replace or remove node \(away) first")
            }
        }
    }

    /// Takes a leaving node off the map, once no group has a replica on it.
    package func finishLeaving(_ number: NodeNumber) {
        guard !isFinishing.exchange(true, ordering: .acquiring) else { return }
        let done: Answer<Void> = { [self] _ in isFinishing.store(false, ordering: .releasing) }
        maps.propose(done, isParting: true) { map in
            guard map.nodes.contains(where: { $0.number == number && $0.isLeaving }),
                !placements.fileGuard.needs(number, under: map)
            else { throw ServiceError(.conflict, "node \(number) is still needed") }
            map.nodes.removeAll { $0.number == number && $0.isLeaving }
        }
    }
}

extension ClusterMap.Node {
    /// An operator who says whether the node is a standby overrules its joining.
    mutating func label(_ change: SiteChange) {
        site = change.applied(to: site)
        if change.isStandby != nil { isJoining = false }
    }
}
