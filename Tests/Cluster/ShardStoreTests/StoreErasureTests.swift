import Bytes
import Platform
import RecordLog
import Replication
import SimulatedPlatform
import TestSupport
import Testing

@testable import ShardStore

/// The way of an erasure from the apply lane through cuts to the log's files, in which the erased
/// command must not be found any more.
@Suite struct StoreErasureTests {
    private static let text: UInt64 = 0xFEED_FACE_CAFE_BEEF
    private static let erasure: UInt64 = 0xDEAD_0001

    /// Files of the log that hold the erased command.
    private static func holders(_ disk: SimulatedFileSystem) -> [String] {
        let needle = Array(Commands.payload(text).prefix(8))
        return disk.paths(holding: needle).filter { $0.hasPrefix("data/log/") }
    }

    private static func node(_ disk: SimulatedFileSystem) throws -> StoreNode {
        let node = try StoreNode(disk, seed: 3, tiny: false, segmentBytes: 16_384)
        node.numbers.erasing = [erasure]
        try node.settle()
        return node
    }

    /// Commands that erase nothing, with a cut now and then.
    private static func fill(
        _ node: StoreNode, _ numbers: ClosedRange<UInt64>, cutsEach: UInt64 = 40
    ) throws {
        for number in numbers {
            _ = node.propose(ShardID(number % 3), number)
            try node.settle()
            if number % cutsEach == 0 {
                node.store.cut()
                try node.settle()
            }
        }
    }

    private static func eraseText(_ node: StoreNode) throws {
        _ = node.propose(0, text)
        _ = node.propose(0, erasure)
        try node.settle()
    }

    @Test("Text and erasure in one segment, which a later cut frees")
    func laterCut() throws {
        let disk = SimulatedFileSystem(seed: 1)
        let node = try Self.node(disk)
        defer { node.machine.kill() }
        try Self.fill(node, 1...200, cutsEach: 1000)
        try Self.eraseText(node)
        node.store.cut()
        try node.settle()
        #expect(node.numbers.cuts == 1)
        #expect(Self.holders(disk).count == 1, "the segment is being written")
        try Self.fill(node, 201...320)
        #expect(node.numbers.cuts > 3)
        #expect(Self.holders(disk) == [])
    }

    @Test("Each of two cuts that come to the log together says what was erased before it")
    func twoCuts() throws {
        let disk = SimulatedFileSystem(seed: 2)
        let node = try Self.node(disk)
        defer { node.machine.kill() }
        try Self.fill(node, 1...200, cutsEach: 1000)
        node.store.cut()
        try Self.eraseText(node)
        node.store.cut()
        try node.settle()
        #expect(node.numbers.cuts == 2)
        try Self.fill(node, 201...320)
        #expect(Self.holders(disk) == [])
    }

    @Test(
        "The cut of a graceful stop comes too late for the log, and so does one that power ends",
        arguments: [true, false])
    func restart(isGraceful: Bool) throws {
        let disk = SimulatedFileSystem(seed: 3)
        let node = try Self.node(disk)
        try Self.fill(node, 1...20, cutsEach: 1000)
        try Self.eraseText(node)
        if isGraceful {
            node.store.stop()
            node.store.close()
            node.machine.kill()
        } else {
            node.store.cut()
            node.scheduler.runUntilIdle()
            node.machine.kill()
            disk.powerCycle(seed: 4)
        }
        #expect(Self.holders(disk).count == 1)
        let again = try Self.node(disk)
        defer { again.machine.kill() }
        again.numbers.erasing = []
        try Self.fill(again, 201...320)
        #expect(Self.holders(disk) == [])
    }
}
