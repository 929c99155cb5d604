import ClusterModel
import LSMTree
import Platform
import RaftCore
import SimulatedPlatform
import TestSupport
import Testing

@testable import ShardStore

@Suite struct FirstCommandTests {
    @Test("a command from before the election waits for no tick")
    func noTick() throws {
        let scheduler = SimulatedScheduler(seed: 1)
        let options = ShardStoreOptions(tree: TreeOptions(keyspaces: Commands.keyspaces))
        let store = try ShardStore(
            fileSystem: SimulatedFileSystem(seed: 1), directory: "/data", clock: scheduler.clock,
            scheduler: scheduler, options: options, shards: StoreNode.shards,
            failed: { Issue.record("\($0)") })
        try store.start(NumberMachine())
        let answers = Recorded<Bool>()
        #expect(store.submit([], to: 0, waiter: Waiter { answers.add($0 == nil) }))
        scheduler.runUntilIdle()
        #expect(answers.all == [true])
        store.stop()
        store.close()
    }
}
