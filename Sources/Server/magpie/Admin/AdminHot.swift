import ArgumentParser
import Foundation
import MagpieServer
import WireProtocol

extension Admin {
    /// `magpie admin hot` shows where the load comes from.
    struct Hot: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "hot",
            abstract: "Show the busiest nodes, shards and conversations, and what would help.",
            discussion: """
                All figures are averages over the last 30 seconds. A node's load is the \
                utilisation of its scarcest resource: its processors, the lane that applies \
                messages, or its sockets. A shard's "busy" is its share of that lane's time, on a \
                node that has it.

                Changes are messages, edits, reactions, read marks and the like. Deliveries count \
                only the sockets of the node that answers. docs/operate/monitoring.md has more.

                Examples:
                  magpie admin hot
                  magpie admin hot --url http://127.0.0.1:8082 --json
                """)
        @OptionGroup var target: Target

        func run() async throws { try await target.show(ClusterCalls.hot()) }
    }
}

extension HotSpots: ShownAnswer {
    private static let shardsMax = 10

    var lines: [String] {
        let ending = advice.isEmpty ? ["The load needs no attention."] : advice
        return Array([nodeLines, shardLines, conversationLines, ending].joined(separator: [""]))
    }

    private var nodeLines: [String] {
        let nodes = load.nodes.sorted { ($0.load ?? 0) > ($1.load ?? 0) }
        let rows: [String] = nodes.map {
            column("\($0.node)", 7) + ($0.load.map(percent) ?? "unreachable")
        }
        return ["node   load"] + rows
    }

    private var shardLines: [String] {
        let down = downShards ?? []
        let outages: [String] = down.map { column("\($0)", 7) + "down" }
        let running = load.shards.filter { !down.contains($0.shard) }
        let rows = running.prefix(Self.shardsMax).map {
            [
                column("\($0.shard)", 7), column(percent($0.busyRatio), 7),
                column(rate($0.commandsPerSecond), 12), column(rate($0.bytesPerSecond / 1_000), 10),
                megabytes($0.tableBytes.value),
            ].joined()
        }
        return ["shard  busy   commands/s  kB/s      in tables"] + outages + rows
    }

    private var conversationLines: [String] {
        if conversations.isEmpty { return ["No conversation has changed in the last 30 seconds."] }
        let rows = conversations.map {
            [
                column($0.conversation, 38), column("\($0.shard)", 7),
                column(rate($0.changesPerSecond), 11), rate($0.deliveriesPerSecond),
            ].joined()
        }
        let scope = load.nodes.count > 1 ? " on node \(node)" : ""
        return [column("conversation", 38) + "shard  changes/s  deliveries/s" + scope] + rows
    }

    private func percent(_ ratio: Double) -> String { String(format: "%.0f %%", ratio * 100) }

    private func rate(_ value: Double) -> String {
        String(format: value > 0 && value < 10 ? "%.2f" : "%.0f", value)
    }
}
