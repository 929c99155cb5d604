import Bytes
import Platform
import SimulatedPlatform
import SortedTable
import TestSupport
import Testing

@testable import LSMTree

@Suite struct SalvageTests {
    private static let rowCount = 600

    private func key(_ row: Int) -> [UInt8] { [UInt8(row >> 8), UInt8(row & 255)] }

    /// Three generations of rows: an old table, a table that replaces or deletes most of its rows,
    /// and a memtable that replaces every tenth.
    private func stage(seed: UInt64) throws -> TreeStage {
        var options = Harness.manualOptions
        (options.levelZeroTables, options.blockBytes, options.tableBytes) = (
            8, 1 + Int(seed % 2) * 200, 1 << 20
        )
        let stage = try TreeStage(seed: seed, options)
        stage.flush {
            for row in 0..<Self.rowCount { $0.put(Harness.heads, key: key(row), value: [1]) }
        }
        stage.flush { batch in
            for row in 0..<Self.rowCount where row % 7 > 0 {
                if row % 3 == 0 {
                    batch.delete(Harness.heads, key: key(row))
                } else {
                    batch.put(Harness.heads, key: key(row), value: [2])
                }
            }
        }
        var batch = WriteBatch()
        for row in stride(from: 0, to: Self.rowCount, by: 10) {
            batch.put(Harness.heads, key: key(row), value: [3])
        }
        stage.write(batch)
        return stage
    }

    private func salvage(_ stage: TreeStage) throws -> (rows: [Row], gaps: [KeyRange]) {
        let salvage = Salvage(stage.tree.snapshot())
        var (rows, gaps, next) = ([Row](), [KeyRange](), [UInt8]?.some([]))
        while let lower = next {
            let found = try salvage.rows(Harness.heads, from: lower, to: [0xFF], bytesMax: 100)
            try found.packed.withUnsafeBytes { packed in
                var reader = PackedRowReader(packed)
                while let row = try reader.next() {
                    rows.append(Row(key: Array(row.key), value: Array(row.value)))
                }
            }
            if found.isDamaged { gaps.append(KeyRange(lower: lower, upper: found.next ?? [0xFF])) }
            next = found.next
        }
        return (rows, gaps)
    }

    @Test(
        "a salvage loses only rows in its gaps, keeps younger ones, and revives none",
        arguments: 1...40 as ClosedRange<UInt64>)
    func damagedBlocks(seed: UInt64) throws {
        let stage = try stage(seed: seed)
        defer { stage.tree.close() }
        var generator = SplitMix64(seed: seed)
        let tables = stage.tree.snapshot().tables(of: Harness.heads).levels.joined()
        // With one row in each block the two are merged into one table with several index blocks.
        try #require(tables.count == 1 + Int(seed % 2))
        var isDataLost = false
        for table in tables.prefix(seed % 3 == 0 ? 2 : 1) {
            let path = Harness.directory + "/" + TableName.make(table.metadata.fileID)
            let blocks = try table.reader.layout().blocks
            let role: TableFormat.Role = seed % 5 == 0 ? .index : .data
            let candidates = blocks.filter { $0.role == role }
            let block = candidates[Int(generator.next() % UInt64(candidates.count))]
            stage.files.flipBit(path, offset: Int(block.handle.offset), bit: 2)
            isDataLost = role == .data
        }
        let (rows, gaps) = try salvage(stage)
        let (all, found) = (stage.model.sorted(1), Set(rows.map(\.key)))
        #expect(!gaps.isEmpty && rows == all.filter { found.contains($0.key) })
        let lost = all.filter { !found.contains($0.key) }
        for row in lost {
            #expect(row.value != [3], "\(row) is younger than the tables")
            #expect(
                gaps.contains {
                    !KeyOrder.less(row.key, $0.lower) && KeyOrder.less(row.key, $0.upper)
                })
        }
        if isDataLost { #expect(lost.count < Self.rowCount / 10) }
        #expect(throws: TreeError.self, "other readers are still refused") {
            try stage.difference()
        }
    }

    @Test("a salvage of sound tables has all rows and no gap")
    func soundTables() throws {
        let stage = try stage(seed: 1)
        defer { stage.tree.close() }
        let (rows, gaps) = try salvage(stage)
        #expect(rows == stage.model.sorted(1) && gaps.isEmpty)
    }
}
