import ArgumentParser
import Foundation
import MagpieServer
import WireProtocol

extension Admin {
    /// `magpie admin split` divides a shard, and waits until the new one has a leader.
    struct SplitShard: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "split", abstract: "Split a shard in two, without interrupting chats.",
            discussion: """
                A new shard takes the upper slots. No message is copied. A cluster does this \
                automatically for shards larger than "placement set --shard-size". Shards cannot \
                be merged again, and each costs some throughput. The split continues if you \
                interrupt this command.

                Examples:
                  magpie admin shards --slots
                  magpie admin split --shard 1
                  magpie admin split --shard 1 --slot 8192
                """)
        @OptionGroup var target: Target
        @Option(help: "The shard to split.") var shard: UInt32
        @Option(help: "The new shard's first slot. (default: the slot that halves the bytes)")
        var slot: UInt64?

        func run() async throws {
            let server = try await target.access.find()
            let split = ClusterCalls.split(shard, slot)
            let body = try await server.body(of: split)
            let child = try split.output(of: body)
            FileHandle.standardError.show("splitting shard \(shard) at slot \(child.firstSlot)\n")
            for turn in 1... {
                let shards = try await server.ask(ClusterCalls.shards()).shards
                if shards.contains(where: { $0.shard == child.shard && $0.leader != nil }) { break }
                try await ContinuousClock().sleep(for: .milliseconds(250))
                guard turn.isMultiple(of: 40) else { continue }
                FileHandle.standardError.show(
                    "still splitting after \(turn / 4) s; it needs a majority of the nodes, "
                        + "and room on their disks\n")
            }
            target.print(child, json: body)
        }
    }
}

extension NewShard: ShownAnswer {
    var lines: [String] { ["the new shard \(shard) begins at slot \(firstSlot)"] }
}
