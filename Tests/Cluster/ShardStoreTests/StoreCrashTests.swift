import Bytes
import LSMTree
import Platform
import RaftCore
import RecordLog
import Replication
import SimulatedPlatform
import TestSupport
import Testing

@testable import ShardStore

/// Power cuts through log and tree together (invariant I12): what is recovered is the state after a
/// prefix of each shard's commands that holds every acknowledged one, whole batches only.
@Suite struct StoreCrashTests {
    @Test("a crash at any operation leaves a prefix with all that was promised", arguments: 0..<2)
    func everywhere(seed: UInt64) throws {
        var whole = StoreRun(seed: seed)
        try whole.life(plan: nil)
        let count = whole.disk.operationCount
        #expect(count > 150 && whole.cuts > 3, "the script is long enough to mean something")
        #expect(whole.released > 1, "cuts let segments of the log go")
        let plans = CrashPlan.sweep(count, from: Int(seed), step: 19) { $0 + Int(seed) }
        for plan in plans {
            var run = StoreRun(seed: seed)
            try run.life(plan: plan)
            run.disk.powerCycle(seed: plan.seed)
            try run.life(plan: nil)
            #expect(run.problems == [], "seed \(seed), \(plan)")
        }
        Trust.report(plans.count, "simulated crashes")
    }

    @Test("lives on one disk, each ended by a power cut", arguments: 0..<(isLong ? 200 : 6))
    func lives(seed: UInt64) throws {
        var run = StoreRun(seed: 1000 + seed)
        var generator = SplitMix64(seed: seed)
        for _ in 0..<6 where run.problems.isEmpty {
            let ahead = Int(generator.next() % 260)
            let moment = CrashPlan.Moment.allCases[Int(generator.next() % 3)]
            let plan = CrashPlan(
                index: run.disk.operationCount + ahead, moment: moment, seed: generator.next())
            try run.life(plan: plan)
            run.disk.powerCycle(seed: plan.seed)
        }
        try run.life(plan: nil)
        #expect(run.problems == [], "seed \(seed)")
        #expect(run.acknowledged > 10, "seed \(seed)")
    }
}

/// Lives on one disk, and what must hold across them.
private struct StoreRun {
    let disk: SimulatedFileSystem
    var problems: [String] = []
    var cuts = 0
    /// Segments of the log that are gone.
    var released: UInt64 = 0
    /// Numbers of decided commands of each shard, in order.
    private var decided: [[UInt64]] = [[], [], []]
    /// Entries by shard and index: the numbers of their commands.
    private var entries: [[LogIndex: [UInt64]]] = [[:], [:], [:]]
    /// Hash chain at each index.
    private var hashes: [[LogIndex: UInt64]] = [[:], [:], [:]]
    private var nextNumber: UInt64 = 1
    private var generator: SplitMix64
    private let seed: UInt64

    init(seed: UInt64) {
        self.seed = seed
        disk = SimulatedFileSystem(seed: seed)
        generator = SplitMix64(seed: seed)
    }

    var acknowledged: Int { decided.reduce(0) { $0 + $1.count } }

    mutating func life(plan: CrashPlan?) throws {
        disk.plan(plan)
        let node: StoreNode
        do {
            node = try StoreNode(disk, seed: generator.next())
        } catch {
            if !disk.isDown { problems.append("no start: \(error)") }
            return
        }
        defer { node.machine.kill() }
        if !disk.isDown { try checkCut(node) }
        try node.settle()
        take(node)
        if !disk.isDown { try checkRecovered(node) }
        for _ in 0..<60 where !disk.isDown && problems.isEmpty {
            for _ in 0..<(generator.next() % 5) {
                if node.propose(ShardID(generator.next() % 3), nextNumber) { nextNumber += 1 }
            }
            for _ in 0..<(generator.next() % 12) { node.scheduler.step() }
            node.scheduler.clock.advance(nanoseconds: generator.next() % 100 * 1_000_000)
            take(node)
            noteHashes(node)
        }
        try node.settle()
        take(node)
        noteHashes(node)
        cuts += node.numbers.cuts
        let segments = disk.paths(ending: ".log")
            .compactMap { $0.split(separator: "/").last?.prefix(16) }
        released = segments.compactMap { UInt64($0, radix: 16) }.min() ?? 0
        if !disk.isDown {
            problems += node.failures.map(\.description)
            if plan == nil { try checkRecovered(node) }
        }
    }

    /// Takes what came out decided: acknowledged from now on. An entry that came out before must be
    /// the same.
    private mutating func take(_ node: StoreNode) {
        for entry in node.numbers.takeDecided() {
            let place = Int(entry.shard)
            if let known = entries[place][entry.index] {
                if known != entry.numbers {
                    problems.append("shard \(entry.shard), entry \(entry.index) changed")
                }
                continue
            }
            entries[place][entry.index] = entry.numbers
            decided[place] += entry.numbers
        }
    }

    private mutating func noteHashes(_ node: StoreNode) {
        for (place, shard) in StoreNode.shards.enumerated() {
            guard let position = node.store.position(of: shard.shard) else { continue }
            if let known = hashes[place][position.index], known != position.hash {
                problems.append("shard \(shard.shard): another hash at \(position.index)")
            }
            hashes[place][position.index] = position.hash
        }
    }

    /// The model after the entries of each shard up to an index.
    private func model(_ upTo: (ShardID) -> LogIndex) -> TreeModel {
        var model = TreeModel(2)
        for (place, shard) in StoreNode.shards.enumerated() {
            for index in entries[place].keys.sorted() where index <= upTo(shard.shard) {
                for number in entries[place][index] ?? [] {
                    model.apply(Commands.batch(number, shard: shard.shard))
                }
            }
        }
        return model
    }

    /// Before any replay: the tree is at exactly the positions of its cut.
    private mutating func checkCut(_ node: StoreNode) throws {
        let expected = model { node.store.position(of: $0)?.index ?? 0 }
        if try TreeModel.read(node.store.tree) != expected {
            problems.append("the tree is not what its cut says")
        }
        noteHashes(node)
    }

    /// After replay: every acknowledged entry is there, nothing else but a longer prefix.
    private mutating func checkRecovered(_ node: StoreNode) throws {
        for (place, shard) in StoreNode.shards.enumerated() {
            let reached = node.store.position(of: shard.shard)?.index ?? 0
            let known = entries[place].keys.max() ?? 0
            if reached < known { problems.append("shard \(shard.shard) lost \(known - reached)") }
            let missing = known == 0 ? [] : (1...known).filter { entries[place][$0] == nil }
            if !missing.isEmpty { problems.append("shard \(shard.shard): hole at \(missing)") }
        }
        let expected = model { _ in .max }
        if try TreeModel.read(node.store.tree) != expected {
            problems.append("the recovered rows are not those of the entries")
        }
        noteHashes(node)
    }
}
