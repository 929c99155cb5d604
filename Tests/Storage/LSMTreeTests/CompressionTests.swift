import Platform
import SimulatedPlatform
import SortedTable
import TestSupport
import Testing

@testable import LSMTree

@Suite("Compression by level")
struct CompressionTests {
    private func write(_ stage: TreeStage, conversation: UInt8) {
        stage.flush { batch in
            for seq in 1...40 as ClosedRange<UInt8> {
                batch.put(
                    Harness.messages, key: [1, conversation, 0, 0, 0, 0, 0, 0, 0, seq],
                    value: [1, 1, seq, 60] + [UInt8](repeating: 0x61, count: 60))
            }
        }
    }

    /// The encodings of the data blocks of each table, from level 0 down.
    private func encodings(_ stage: TreeStage) throws -> [Set<TableFormat.Encoding>] {
        try stage.tree.tables.map { table in
            Set(try table.reader.layout().blocks.filter { $0.role == .columns }.map(\.encoding))
        }
    }

    @Test("zstd comes only to the lowest level that has tables")
    func lowestLevel() throws {
        var options = Harness.manualOptions
        (options.allowsZstd, options.memtableBytes) = (true, 1 << 20)
        let stage = try TreeStage(seed: 1, options)
        defer { stage.tree.close() }
        write(stage, conversation: 1)
        #expect(try encodings(stage) == [[.fields]])
        write(stage, conversation: 1)
        stage.sink(Harness.messages)
        write(stage, conversation: 2)
        #expect(try encodings(stage) == [[.lz4], [.fields]])
        // Nothing meets the new table down there, yet it is not moved as it is.
        stage.sink(Harness.messages)
        #expect(try encodings(stage) == [[.fields], [.fields]])
        #expect(try stage.difference() == nil)
    }

    @Test("a full memtable is flushed with lz4, and gets zstd in its first merge")
    func busyFlush() throws {
        var options = Harness.manualOptions
        (options.allowsZstd, options.memtableBytes) = (true, 3_000)
        let stage = try TreeStage(seed: 1, options)
        defer { stage.tree.close() }
        write(stage, conversation: 1)
        #expect(try encodings(stage) == [[.lz4]])
        stage.sink(Harness.messages)
        #expect(try encodings(stage) == [[.fields]])
        #expect(try stage.difference() == nil)
    }
}
