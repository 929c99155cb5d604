import ChatModel
import Replication
import ShardStore
import Testing

@testable import ChatMedia
@testable import ClusterControl

/// Four nodes, of which the first three keep all four shards.
@Suite("The controller")
struct ControllerTests {
    private var controller = Controller()
    private var view: ClusterView

    init() throws {
        let owners = ShardMap(dataShards: 4)
        var map = ClusterMap(
            epoch: 2, nodes: (1...4).map { .init(number: $0, peerAddress: "", url: "") })
        var layout = Planner.layout(of: map, shards: 5)
        (layout.policy.spreadsFiles, layout.policy.replaceAfterMs) = (true, 60_000)
        layout.sets = try owners.dataShards.map {
            ReplicaSet(
                shard: $0, firstSlot: try #require(owners.slots(of: $0)).lowerBound,
                voters: [1, 2, 3])
        }
        map.layout = layout
        view = ClusterView(
            map: map, owners: owners, nowMs: 0, isLeader: true, sizes: FileSizes(),
            work: ClusterWork([:], shards: owners))
        for node in map.staying {
            view.nodes.append(
                NodeReport(
                    number: node, url: "", peerAddress: "", isSelf: node == 1, isConnected: true,
                    isReady: true, load: 0, groupsLed: 0, health: Health()))
            view.stocks[node] = StockReport(
                epoch: 2, capacityBytes: 1 << 30, surplusBytes: 0, lacks: [])
        }
    }

    /// The steps that are due after so many seconds more.
    private mutating func due(after seconds: Int) -> [ClusterPlan.Step] {
        for _ in 0..<seconds {
            view.nowMs += 1_000
            controller.observe(view)
        }
        return controller.plan(view).steps.filter { $0.order != nil }
    }

    @Test("A move stands in the plan first, and is ordered once the nodes have settled")
    mutating func balance() throws {
        #expect(due(after: 5).isEmpty)
        #expect(controller.plan(view).steps.contains { $0.action.hasSuffix("to node 4") })
        let step = try #require(due(after: 10).first)
        guard case .storeSets(let sets) = step.order else { throw CancellationError() }
        let moving = try #require(sets.first { $0.move != nil })
        #expect(step.action.hasPrefix("shard \(moving.shard) moves") && moving.move?.target == 4)
    }

    @Test("A pause holds the balance up, but not the replacement of a lost node")
    mutating func pause() {
        view.map.layout?.policy.isPaused = true
        #expect(due(after: 100).isEmpty)
        (view.nodes[2].isConnected, view.stocks[3]) = (false, nil)
        #expect(due(after: 50).isEmpty)
        #expect(due(after: 20).map(\.reason) == ["node 3 stays away"])
    }

    @Test("A node beyond a broken link is not replaced")
    mutating func brokenLink() {
        view.map.layout?.policy.isPaused = true
        (view.nodes[2].isConnected, view.nodes[2].isReachedByOthers) = (false, true)
        view.stocks[3] = nil
        #expect(due(after: 100).isEmpty)
    }

    @Test("Nothing moves to a full disk, and nothing splits for it")
    mutating func fullDisk() {
        view.nodes[3].health?.isFull = true
        #expect(due(after: 100).isEmpty)
    }

    @Test("A large shard splits, unless another split is under way")
    mutating func largeShard() {
        view.largeShard = (1, Slot(rawValue: 100))
        #expect(due(after: 1).map(\.order) == [.split(1, at: Slot(rawValue: 100))])
        view.split = Split(parent: 2, child: 5, slot: Slot(rawValue: 5_000))
        #expect(due(after: 100).isEmpty)
    }
}
