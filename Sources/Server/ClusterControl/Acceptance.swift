import ChatModel
package import NodeCore
import Replication
package import ShardStore
import Synchronization

/// Keeps a node from serving while its configured peers are a cluster without it.
///
/// A restored or recovered node is its own majority. If most of its peers still have the cluster
/// that it came from, they are a majority too, and both sides would acknowledge messages. So a node
/// that could serve alone first gives its peers time to answer.
package final class Acceptance: Sendable {
    /// Seconds; a peer that runs has answered by then, since a handshake may take three.
    private static let hearingTicks = 4
    private static let hearing = "asks its peers whether they have a cluster without it"

    private let cluster: ClusterLinks
    private let meters: NodeMeters
    private let directory: String
    private let notice: @Sendable (String) -> Void
    private let ticksLeft: Atomic<Int>

    package init(
        cluster: ClusterLinks, meters: NodeMeters, isSoleVoter: Bool, directory: String,
        notice: @escaping @Sendable (String) -> Void
    ) {
        self.cluster = cluster
        self.meters = meters
        self.directory = directory
        self.notice = notice
        ticksLeft = Atomic(isSoleVoter ? Self.hearingTicks : 0)
    }

    /// Decides anew. The node calls it before it starts, and then each second.
    func tick() {
        if cluster.isAlone { return }
        let count = cluster.map.nodes.count
        let unheard = cluster.map.nodes.map(\.number).filter {
            $0 != cluster.node && !cluster.isConnected($0)
        }
        let left = couldServe(unheard) ? ticksLeft.load(ordering: .relaxed) : 0
        ticksLeft.store(max(0, left - 1), ordering: .relaxed)
        let objection = objection(nodeCount: count)
        if let objection, objection != meters.holdReason { notice("this node \(objection)") }
        meters.hold(objection ?? (left > 0 ? Self.hearing : nil))
    }

    /// Whether these peers could be a majority without this node. A restored node has lost the
    /// layout, so it cannot tell which of them vote, and two may be enough.
    private func couldServe(_ peers: [NodeNumber]) -> Bool {
        let map = cluster.map
        if map.isUniform { return peers.count * 2 > map.nodes.count }
        let voters = cluster.voters
        // After a recovery the other nodes count as joining, and any may have been the sole voter.
        let isJoinerAmong = map.nodes.contains { $0.isJoining && peers.contains($0.number) }
        if voters == [cluster.node], isJoinerAmong { return true }
        return peers.count(where: voters.contains) * 2 > voters.count
            || map.layout == nil && peers.count { !map.site(of: $0).isStandby } >= 2
    }

    private func objection(nodeCount: Int) -> String? {
        let disownings = cluster.disownings
        let rivals = disownings.filter { $0.value == .otherCluster }.keys.sorted()
        if couldServe(rivals) {
            let nodes = rivals.map { "\($0)" }.joined(separator: " and ")
            return "serves nobody, because the nodes \(nodes) run another cluster, as when a "
                + "backup was restored beside them. One lost disk needs no restore: stop this "
                + "node, move \(directory) away, and start it with an empty directory. To go on "
                + "with this node's data instead, stop the other nodes"
        }
        let unlisting = disownings.count { $0.value == .notListed }
        let isRemoved = cluster.isMember ? unlisting * 2 > nodeCount : unlisting > 0
        return isRemoved ? "was removed from the cluster: stop it" : nil
    }
}
