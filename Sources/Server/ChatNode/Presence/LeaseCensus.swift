import ChatModel
import Replication
import ShardStore

/// Follows whose leases a new or restarted owner still lacks. Until it has them, it would report
/// people as offline who are connected to those nodes.
struct LeaseCensus {
    /// A node that runs has connected after so many seconds.
    private static let absentTicksMax = 3
    /// One node that never answers must not take everybody's presence away.
    static let ticksMax = 8

    private let cluster: ClusterLinks
    private var unheard: [NodeNumber]
    private var ticks = 0

    init(_ cluster: ClusterLinks, peers: [NodeNumber]) {
        self.cluster = cluster
        unheard = peers
    }

    var isComplete: Bool {
        ticks >= Self.ticksMax
            || unheard.allSatisfy { node in
                guard let peer = cluster.peer(node) else { return ticks >= Self.absentTicksMax }
                return !peer.isConnected
            }
    }

    mutating func noteHeard(_ node: NodeNumber) { unheard.removeAll { $0 == node } }

    /// The answers can be long, so the questions become rarer.
    mutating func tick() {
        ticks += 1
        guard ticks.nonzeroBitCount == 1 || ticks.isMultiple(of: 16) else { return }
        for node in unheard { ask(node) }
    }

    func ask(_ node: NodeNumber) {
        guard unheard.contains(node) else { return }
        _ = cluster.send(NodeFrame.leasesAsk.encoded(), to: node)
    }
}
