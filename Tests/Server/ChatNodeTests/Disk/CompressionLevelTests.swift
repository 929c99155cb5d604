import ChatModel
import NodeCore
import Session
import ShardStore
import Simulation
import Testing

@testable import ChatNode
@testable import LSMTree

@Suite struct CompressionLevelTests {
    @Test("A node writes zstd only once its tables say that release 0.4.0 must not open them")
    func followsTheLevel() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 1) {
            $0.newestLevel = .careful
        }
        func usesZstd() throws -> Bool { try #require(world.node).store.tree.store.usesZstd }
        func cut() {
            world.node?.store.cut()
            world.pass(.seconds(1))
        }
        func restart() throws {
            world.stop()
            try #require(world.boot())
        }
        cut()
        #expect(try !usesZstd())

        world.configure = { _ in }
        try restart()
        try #require(world.send("hello", to: .user(bob.user), by: ann, cid: 1) != nil)
        world.pass(.seconds(1))
        #expect(try !usesZstd(), "the level is only in the log")
        cut()
        #expect(try usesZstd())

        try restart()
        #expect(try usesZstd())
    }
}
