import Bytes
import Testing

@testable import LSMTree

@Suite struct HeldRangesTests {
    private let heads = Harness.heads
    private let lowKeys = HeldRanges([Harness.heads: [KeyRange(lower: [], upper: [5])]])

    private func missing(_ read: () throws -> Void) -> [UInt8]? {
        do { try read() } catch TreeError.notHeld(_, let key) { return key } catch {
            Issue.record(error)
        }
        return nil
    }

    private func stage() throws -> TreeStage {
        let stage = try TreeStage(seed: 1, Harness.manualOptions)
        stage.flush { for key: UInt8 in [1, 7] { $0.put(heads, key: [key], value: [key]) } }
        return stage
    }

    @Test("Ranges in any order hold exactly the keys of their union", arguments: UInt64(1)...40)
    func union(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        let bounds = (0..<seed % 9).map { _ -> (UInt8, UInt8) in
            let lower = UInt8.random(in: 1..<20, using: &random)
            return (lower, lower + UInt8.random(in: 0..<6, using: &random) - 1)
        }
        let held = HeldRanges([heads: bounds.map { KeyRange(lower: [$0], upper: [$1]) }])
        let others = (UInt8(0)..<26).filter { key in !bounds.contains { $0 <= key && key < $1 } }
        for lower in UInt8(0)..<25 {
            for key in [[lower], [lower, 255]] {
                let found = missing { try key.withUnsafeBytes { try held.require(heads, $0) } }
                #expect(found == (others.contains(lower) ? key : nil))
            }
            for upper in UInt8(0)..<25 {
                let first = others.first { lower <= $0 && $0 < upper }.map { [$0] }
                #expect(missing { try held.require(heads, from: [lower], to: [upper]) } == first)
            }
        }
    }

    @Test("Every way to read throws beyond the held keys, with or without a row there")
    func reads() throws {
        let stage = try stage()
        stage.tree.hold(lowKeys)
        let rows = stage.tree.snapshot()
        #expect(try rows.get(heads, key: [1]) == [1] && rows.get(heads, key: [2]) == nil)
        #expect(try rows.rows(heads, from: [], to: [5], bytesMax: 99).count == 1)
        let reads: [(UnsafeRawBufferPointer) throws -> Void] = [
            { _ = try rows.get(heads, key: Array($0)) },
            { _ = try rows.contains(heads, key: Array($0)) },
            { _ = try rows.withValue(heads, key: $0) { _ in } },
            { _ = try stage.tree.reader().value(of: $0, in: heads) },
            { _ = try Salvage(rows).rows(heads, from: Array($0), to: [9], bytesMax: 99) },
        ]
        for key: [UInt8] in [[5], [7]] {
            for read in reads { #expect(missing { try key.withUnsafeBytes(read) } == key) }
        }
        #expect(missing { _ = try rows.makeIterator(heads) } == [5])
        #expect(missing { _ = try rows.get(Harness.dedup, key: [1]) } == [1])
    }

    @Test("Ranges outlast flushes and merges, and a snapshot keeps those of its moment")
    func moments() throws {
        let stage = try stage()
        let before = stage.tree.snapshot()
        stage.tree.hold(lowKeys)
        stage.flush { $0.put(heads, key: [8], value: [8]) }
        stage.sink(heads)
        let during = stage.tree.snapshot()
        stage.tree.hold(nil)
        #expect(try before.get(heads, key: [7]) == [7])
        #expect(missing { _ = try during.get(heads, key: [7]) } == [7])
        #expect(try stage.difference() == nil)
    }
}
