import ChatModel
import ClusterControl

/// Tells operators what stands out in the load, and what would help.
///
/// `Tools/packaging/prometheus-rules.yaml` repeats the thresholds.
struct LoadAdvice {
    private static let lastingSeconds = 300
    private static let shardBytesMax: UInt64 = 50_000_000_000
    /// One conversation always stands out on a quiet server, where that means nothing.
    private static let changesPerSecondMin = 10.0

    let report: LoadReport
    let nodes: [NodeReport]
    /// See ``Placements/relief``.
    var relief: [String]?

    /// The lasting problems, for the Server page. They name no conversation, since operators'
    /// accounts do not see who talks to whom.
    var warnings: [String] {
        guard report.saturatedSeconds >= Self.lastingSeconds else { return largeShards }
        let warning =
            "The server has been near its limit of messages for \(report.saturatedSeconds / 60) "
            + "minutes. 'magpie admin hot' shows where they come from."
        return [warning] + largeShards
    }

    /// Everything that stands out right now, for `magpie admin hot`.
    var all: [String] {
        [absence, saturation, dominance].compactMap(\.self) + (relief ?? []) + busyNodes
            + largeShards
    }

    private var absence: String? {
        guard nodes.contains(where: { !$0.isReady && !$0.isLeaving }) else { return nil }
        return "Not all nodes serve clients. 'magpie admin server' says which, and what to do."
    }

    private var saturation: String? {
        guard report.busyRatio >= LoadReport.saturatedRatio else { return nil }
        let finding =
            "This node is near its limit of messages. Faster cores or a faster disk would help."
        if relief != nil { return finding }
        if dominance != nil {
            return finding + " More nodes would not: a conversation cannot be split."
        }
        let hasEnough = nodes.count { !$0.site.isStandby && !$0.isLeaving } > ReplicaSet.size
        return finding + " So would \(hasEnough ? "" : "four or more nodes with ")"
            + "'magpie admin placement set --learners off': now every node applies every message."
    }

    private var dominance: String? {
        let commands = report.shards.map(\.commandsPerSecond).reduce(0, +)
        let least = max(Self.changesPerSecondMin, commands / 2)
        guard let top = report.conversations.first(where: { $0.changesPerSecond > least }) else {
            return nil
        }
        return "One conversation gets most of the changes. Check it for a runaway program: "
            + "magpie admin conversation show \(top.conversation)"
    }

    private var busyNodes: [String] {
        let homes = Homes(among: nodes)
        return nodes.compactMap { node in
            if homes.isOverloaded(node) {
                return "Node \(node.number) is much busier than the average, so new clients go to "
                    + "other nodes. If this lasts, spread the programs that always use its address."
            }
            guard node.isReady, node.load >= LoadReport.saturatedRatio else { return nil }
            let finding = "Node \(node.number) has little capacity left. "
            guard node.isSelf else { return finding + "Run this command there for the cause." }
            // A saturated apply lane has its own remedy.
            return saturation == nil ? finding + "Give it more cores, or add a node." : nil
        }
    }

    /// A single node never copies a shard, so there its size does not matter.
    private var largeShards: [String] {
        report.shards.filter { nodes.count > 1 && $0.tableBytes > Self.shardBytesMax }.map {
            "Shard \($0.shard) holds \($0.tableBytes / 1_000_000_000) GB, so a new node "
                + "takes long to copy it. Use 'magpie admin split', unless one conversation "
                + "fills it: then 'magpie admin retention' can limit its growth."
        }
    }
}
