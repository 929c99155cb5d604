import Bytes
import SimulatedPlatform
import SortedTable
import TestSupport
import Testing

@testable import LSMTree

@Suite("Scans of numbered rows")
struct NumberedScanTests {
    private static func key(_ conversation: UInt8, _ seq: UInt8) -> [UInt8] {
        [1, conversation, 0, 0, 0, 0, 0, 0, 0, seq]
    }

    private func scan(_ snapshot: Snapshot, _ conversation: UInt8, _ seqs: Range<UInt64>) throws
        -> [Row]
    {
        var rows: [Row] = []
        try snapshot.scan(Harness.messages, prefix: [1, conversation], numbers: seqs) {
            rows.append(Row(key: Array($0), value: Array($1)))
            return true
        }
        return rows
    }

    @Test(
        "They show what the model has, under edits, deletes and other keys",
        arguments: 1...20 as ClosedRange<UInt64>)
    func equalsModel(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let stage = try TreeStage(seed: seed, Harness.smallOptions(&random))
        func number(_ bound: UInt8) -> UInt8 { UInt8(random.next() % UInt64(bound)) }
        var earlier = (stage.tree.snapshot(), stage.model)
        for round in 0..<40 {
            var batch = WriteBatch()
            for _ in 0..<6 {
                let (conversation, seq) = (number(3), number(40))
                let key = Self.key(conversation, seq)
                switch number(12) {
                case 0:
                    batch.deleteRange(
                        Harness.messages, from: key, to: Self.key(conversation, seq + number(9)))
                case 1, 2: batch.delete(Harness.messages, key: key)
                case 3: batch.put(Harness.messages, key: key + [5], value: [0])
                default:
                    for seq in seq...(seq + number(8)) {
                        batch.put(
                            Harness.messages, key: Self.key(conversation, seq),
                            value: [UInt8(round), seq])
                    }
                }
            }
            if round % 3 == 0 { stage.flush { $0 = batch } } else { stage.write(batch) }
            let present = (stage.tree.snapshot(), stage.model)
            for (snapshot, model) in [earlier, present] {
                let (conversation, first) = (number(4), 1 + number(40))
                let end = first + number(30)
                let expected = model.sorted(
                    0, lower: Self.key(conversation, first), upper: Self.key(conversation, end))
                let found = try scan(snapshot, conversation, UInt64(first)..<UInt64(end))
                #expect(
                    found == expected.filter { $0.key.count == 10 }, "seed \(seed), round \(round)")
            }
            earlier = present
        }
    }

    @Test("A page that the memtable completes reads no table")
    func stopsEarly() throws {
        let stage = try TreeStage(seed: 1, Harness.manualOptions)
        func put(_ seqs: ClosedRange<UInt8>, _ batch: inout WriteBatch) {
            for seq in seqs { batch.put(Harness.messages, key: Self.key(0, seq), value: [seq]) }
        }
        stage.flush { put(1...100, &$0) }
        stage.sink(Harness.messages)
        var newest = WriteBatch()
        put(101...150, &newest)
        stage.write(newest)
        func blockCount() -> UInt64 {
            stage.tree.statistics.cache.misses + stage.tree.statistics.cache.hits
        }
        let before = blockCount()
        #expect(try scan(stage.tree.snapshot(), 0, 101..<151).count == 50)
        #expect(blockCount() == before)
        #expect(try scan(stage.tree.snapshot(), 0, 100..<150).count == 50)
        #expect(blockCount() > before)
    }
}
