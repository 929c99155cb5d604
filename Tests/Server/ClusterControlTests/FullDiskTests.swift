import ChatModel
import Replication
import ShardStore
import Testing

@testable import ClusterControl

@Suite("The planner and full disks")
struct FullDiskTests {
    @Test("A dip counts only once it has lasted")
    func dips() {
        var dips = DiskDips()
        dips.step([1: 1_000, 2: 1_000], sustainMs: 60, nowMs: 0)
        dips.step([1: 950, 2: 10], sustainMs: 60, nowMs: 10)
        #expect(dips.formerCapacities == [2: 1_000])
        dips.step([1: 950, 2: 1_000], sustainMs: 60, nowMs: 45)
        dips.step([1: 950, 2: 10], sustainMs: 60, nowMs: 50)
        dips.step([1: 950, 2: 10], sustainMs: 60, nowMs: 100)
        #expect(dips.formerCapacities == [2: 1_000])
        dips.step([1: 950, 2: 10], sustainMs: 60, nowMs: 110)
        #expect(dips.formerCapacities.isEmpty)
    }

    @Test("No step leads to a node that takes no writes")
    func closedNode() {
        let nodes = (1...4).map { ClusterMap.Node(number: $0, peerAddress: "", url: "") }
        let sets = (0..<4).map {
            ReplicaSet(
                shard: $0 + 1, firstSlot: Slot(rawValue: UInt16($0) * 4_096), voters: [1, 2, 3])
        }
        func steps(closed: Set<NodeNumber>) -> Int {
            SpreadPlanner(
                sets, rules: SetRules(ClusterMap(epoch: 1, nodes: nodes), lost: []),
                capacities: [1: 1 << 30, 2: 1 << 30, 3: 1 << 30, 4: 1 << 30],
                fileBytes: { _ in 1 << 20 }, closed: closed
            ).steps.count
        }
        #expect(steps(closed: []) > 0 && steps(closed: [4]) == 0)
    }
}
