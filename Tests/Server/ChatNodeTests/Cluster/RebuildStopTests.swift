import Bytes
import ChatModel
import Replication
import Session
import ShardStore
import Simulation
import Testing

@testable import ChatNode

/// Nodes that are stopped while they are rebuilt.
@Suite struct RebuildStopTests {
    @Test("A node may be stopped at any moment of its rebuild, and the next start is sound")
    func stops() throws {
        let cluster = SimulatedCluster.started(seed: 61)
        try cluster.register("ann")
        // A cut behind which the log is let go: who comes anew needs a snapshot.
        cluster.pass(seconds: 700)
        // The apply lane has much to do, so that installs wait for it.
        cluster.onMachine = { number, machine in
            if number != 3 { return }
            machine.waitsForDisk(
                lanes: ["apply"],
                LaneDelay(minimumNanoseconds: 20_000_000, meanNanoseconds: 50_000_000))
        }
        var random = SplitMix64(seed: 61)
        for round in 0..<24 {
            cluster.wipe(3)
            cluster.incidents.change { $0 = [] }
            cluster.start(3)
            let isFetching = cluster.run {
                cluster.incidents.value.contains { $0.contains("fetching shard") }
            }
            #expect(isFetching, "round \(round)")
            let now = cluster.scheduler.clock.monotonicNanoseconds()
            let end = now + random.next() % 400_000_000
            cluster.run { cluster.scheduler.clock.monotonicNanoseconds() >= end }
            cluster.node(3)?.stop()
            cluster.kill(3)
            cluster.start(3)
            let isReady = cluster.run { cluster.isReady(3) }
            #expect(isReady, "round \(round): \(cluster.failure(3) ?? "")")
            #expect(!cluster.incidents.value.contains { $0.contains("damaged") })
        }
        for shard in cluster.shards {
            #expect(cluster.run { cluster.agree(3, 1, on: shard) }, "shard \(shard)")
        }
    }
}
