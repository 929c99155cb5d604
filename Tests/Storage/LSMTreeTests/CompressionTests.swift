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

    @Test("zstd comes only once it is allowed, and only to the lowest level")
    func lastLevel() throws {
        let stage = try TreeStage(seed: 1, Harness.manualOptions)
        defer { stage.tree.close() }
        write(stage, conversation: 1)
        write(stage, conversation: 1)
        stage.sink(Harness.messages)
        #expect(try encodings(stage) == [[.lz4]])

        stage.tree.allowZstd()
        write(stage, conversation: 2)
        #expect(try encodings(stage) == [[.lz4], [.lz4]])
        // Nothing meets the new table down there, yet it is not moved as it is.
        stage.sink(Harness.messages)
        #expect(try encodings(stage) == [[.lz4], [.fields]])

        write(stage, conversation: 1)
        stage.sink(Harness.messages)
        #expect(try encodings(stage) == [[.fields], [.fields]])
        #expect(try stage.difference() == nil)
    }

    @Test("A flush uses zstd while level 0 is the lowest, from the cut on that allows it")
    func levelZero() throws {
        let stage = try TreeStage(seed: 1, Harness.manualOptions)
        defer { stage.tree.close() }
        stage.tree.allowZstd(from: 41)
        write(stage, conversation: 1)
        #expect(try encodings(stage) == [[.lz4]])
        #expect(!stage.tree.store.usesZstd)

        write(stage, conversation: 2)
        #expect(try encodings(stage) == [[.fields], [.lz4]])
        #expect(stage.tree.store.usesZstd)
        #expect(try stage.difference() == nil)
    }
}
