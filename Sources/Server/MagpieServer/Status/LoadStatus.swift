import ClusterControl
import ShardStore

/// `GET /admin/load`: how busy nodes and shards were in the last 30 seconds.
package struct LoadStatus: Codable, Sendable {
    /// The load of one node.
    package struct Node: Codable, Sendable {
        /// The node's number.
        package let node: UInt16
        /// The used share of its scarcest resource; nil while the node cannot be reached.
        package let load: Double?
        /// Whether new clients are sent to other nodes.
        package let overloaded: Bool
    }

    /// The work for one shard on the answering node, or else on a node that has it.
    package struct Shard: Codable, Sendable {
        /// The shard's number.
        package let shard: UInt32
        /// The share of the time in which the apply lane worked on its commands.
        package let busyRatio: Double
        /// The rate of those commands.
        package let commandsPerSecond: Double
        /// The rate at which they fill the log.
        package let bytesPerSecond: Double
        /// The estimated size of its rows in tables.
        package let tableBytes: QuotedInteger
    }

    /// The share of the time in which the answering node's apply lane worked.
    package let busyRatio: Double
    /// All nodes, by number.
    package let nodes: [Node]
    /// All shards, beginning with the busiest.
    package let shards: [Shard]

    init(_ report: LoadReport, nodes: [NodeReport]) {
        let homes = Homes(among: nodes)
        busyRatio = report.busyRatio
        self.nodes = nodes.map {
            Node(
                node: $0.number, load: $0.isConnected ? $0.load : nil,
                overloaded: homes.isOverloaded($0))
        }
        shards = report.shards.sorted { $0.busyRatio > $1.busyRatio }.map {
            Shard(
                shard: $0.shard, busyRatio: $0.busyRatio, commandsPerSecond: $0.commandsPerSecond,
                bytesPerSecond: $0.bytesPerSecond, tableBytes: QuotedInteger($0.tableBytes))
        }
    }

    /// Returns lines of the Prometheus format. They name no conversation, because local requests
    /// for them need no token.
    static func metrics(_ report: LoadReport, load: Double, store: StoreMeters) -> String {
        var lines = MetricLines()
        lines.ratio("load_ratio", "The used share of processors, apply lane or sockets.", load)
        lines.ratio(
            "apply_busy_ratio", "The share of the last 30 s in which the apply lane worked.",
            report.busyRatio)
        let work = store.shards
        lines.start("shard_commands_total", "Commands applied to the shard.", "counter")
        for shard in report.shards {
            lines.add(work[shard.shard]?.commands ?? 0, #"shard="\#(shard.shard)""#)
        }
        lines.start("shard_bytes", "Estimated bytes of the shard in sorted tables.")
        for shard in report.shards { lines.add(shard.tableBytes, #"shard="\#(shard.shard)""#) }
        return lines.text
    }
}
