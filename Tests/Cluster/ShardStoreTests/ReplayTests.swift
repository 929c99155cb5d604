import LSMTree
import SimulatedPlatform
import Testing

@testable import ShardStore

/// How much a start replays after a kill, and how many cuts that takes.
@Suite struct ReplayTests {
    private let disk = SimulatedFileSystem(seed: 1)

    /// Each command writes 256 KiB, and a memtable takes 32 MiB.
    private func open() throws -> StoreNode {
        let node = try StoreNode(disk, seed: 1, tiny: false, dirtyMsMax: 600_000)
        node.numbers.makeBatch = { number, shard in
            var batch = WriteBatch()
            batch.put(
                Commands.first, key: [UInt8(shard), UInt8(number)],
                value: [UInt8](repeating: 7, count: 256 << 10))
            return batch
        }
        try node.settle()
        return node
    }

    private func write(_ count: UInt64, to node: StoreNode, apart: Duration = .zero) throws {
        for number in 1...count {
            #expect(node.propose(0, number))
            try node.settle()
            node.scheduler.advance(by: apart)
        }
    }

    private func commandsReplayed(afterKilling node: StoreNode) throws -> Int {
        node.machine.kill()
        let next = try open()
        defer { next.machine.kill() }
        return next.numbers.takeDecided().flatMap(\.numbers).count
    }

    @Test("After a burst, one cut leaves nothing to replay")
    func burst() throws {
        let node = try open()
        try write(40, to: node)
        #expect(node.numbers.cuts == 0)
        node.scheduler.advance(by: .seconds(4))
        #expect(node.numbers.cuts == 1)
        node.scheduler.advance(by: .seconds(20))
        #expect(node.numbers.cuts == 1)
        #expect(try commandsReplayed(afterKilling: node) == 0)
    }

    @Test("A few writes are not worth a cut, and are replayed")
    func few() throws {
        let node = try open()
        try write(20, to: node)
        node.scheduler.advance(by: .seconds(20))
        #expect(node.numbers.cuts == 0)
        #expect(try commandsReplayed(afterKilling: node) == 20)
    }

    @Test("Steady writes fill their memtable, and a kill replays only what followed it")
    func steady() throws {
        let node = try open()
        try write(120, to: node, apart: .milliseconds(250))
        #expect(node.numbers.cuts == 0)
        try write(20, to: node, apart: .milliseconds(250))
        #expect(node.numbers.cuts == 1)
        #expect((1..<20).contains(try commandsReplayed(afterKilling: node)))
    }

    @Test("A trickle after a burst is a lull, and a steady trickle is none")
    func trickle() {
        func isEverLull(burst: Int) -> Bool {
            var watch = LullWatch()
            return (0..<600).contains { second in
                watch.isLull(
                    bytes: burst + second * 30_000, nowMs: UInt64(second) * 1_000,
                    ageMsMax: 600_000)
            }
        }
        #expect(isEverLull(burst: 20 << 20))
        #expect(!isEverLull(burst: 0))
    }
}
