import Bytes
import Platform
import SimulatedPlatform
import SortedTable
import TestSupport
import Testing

@testable import LSMTree

@Suite("Purges")
struct PurgeTests {
    private static let conversations: Range<UInt8> = 0..<20

    private static func key(_ conversation: UInt8, _ seq: UInt8) -> [UInt8] {
        [1, conversation, 0, 0, 0, 0, 0, 0, 0, seq]
    }

    /// A history in many tables of the last level, and a new message in every conversation.
    private func history() throws -> TreeStage {
        var options = Harness.manualOptions
        (options.tableBytes, options.isCompressed, options.sliceBytes) = (3_000, false, 500)
        let stage = try TreeStage(seed: 1, options)
        for seqs in [1...40, 41...41] as [ClosedRange<UInt8>] {
            stage.sink(Harness.messages)
            stage.flush { batch in
                for conversation in Self.conversations {
                    for seq in seqs {
                        let text = [UInt8](repeating: seq, count: 40)
                        batch.put(Harness.messages, key: Self.key(conversation, seq), value: text)
                    }
                }
            }
        }
        return stage
    }

    /// Purges the keyspaces, and returns the tables that this removed.
    @discardableResult
    private func purge(_ stage: TreeStage) -> Set<String> {
        let before = stage.tables
        for keyspace in Harness.keyspaces { stage.tree.requestPurge(keyspace.keyspace) }
        stage.scheduler.runUntilIdle()
        return Set(before).subtracting(stage.tables)
    }

    /// The values in tables that are not those of the model.
    private func hiddenPuts(_ stage: TreeStage) throws -> Int {
        var count = 0
        for table in stage.tree.tables {
            let rows = stage.model.rows[Int(table.metadata.properties.keyspace) - 1]
            try table.reader.verify { key, value in
                let isPut = InternalKey.kind(key) == .put
                if isPut, rows[[UInt8](InternalKey.userKey(key))] != [UInt8](value) { count += 1 }
            }
        }
        return count
    }

    @Test(
        "rewrite only the table that holds the erased row", arguments: TreeErasureTests.Way.allCases
    )
    func oneTable(way: TreeErasureTests.Way) throws {
        let stage = try history()
        defer { stage.tree.close() }
        #expect(stage.tables.count > 10)
        #expect(purge(stage).isEmpty, "new rows hide nothing")
        stage.flush { batch in
            switch way {
            case .overwritten: batch.put(Harness.messages, key: Self.key(7, 3), value: [])
            case .deleted: batch.delete(Harness.messages, key: Self.key(7, 3))
            case .rangeDeleted:
                batch.deleteRange(Harness.messages, from: Self.key(7, 3), to: Self.key(7, 4))
            }
            // So that the table is not merged for being rich in deletes.
            for conversation in Self.conversations {
                batch.put(Harness.messages, key: Self.key(conversation, 42), value: [1])
            }
        }
        #expect(try hiddenPuts(stage) == 1)
        #expect(purge(stage).count == 1)
        #expect(try hiddenPuts(stage) == 0)
        #expect(try stage.difference() == nil)
    }

    @Test("find what was erased before a restart")
    func restart() throws {
        let first = try history()
        first.flush { $0.put(Harness.messages, key: Self.key(7, 3), value: []) }
        first.tree.close()
        let stage = try TreeStage(seed: 2, first.tree.options, on: first.files)
        defer { stage.tree.close() }
        #expect(purge(stage).count == 1)
        #expect(try Harness.difference(stage.tree.snapshot(), first.model) == nil)
    }

    @Test("read no block again whose rows they have looked up")
    func followsChanges() throws {
        let stage = try history()
        defer { stage.tree.close() }
        purge(stage)
        stage.flush { $0.put(Harness.messages, key: Self.key(30, 1), value: [1]) }
        let reads = Recorded<String>()
        stage.files.onOperation { if $0.operation == .read { reads.add($0.path) } }
        purge(stage)
        #expect(reads.all.isEmpty)
        stage.flush { $0.put(Harness.messages, key: Self.key(7, 42), value: [1]) }
        let before = reads.all.count
        purge(stage)
        #expect(reads.all.count > before, "a new row among the old ones is looked up")
    }

    @Test("keep the order of level 0 when a table loses its newest row")
    func levelZero() throws {
        let stage = try history()
        defer { stage.tree.close() }
        stage.flush { $0.put(Harness.messages, key: Self.key(19, 41), value: []) }
        let order = stage.tree.tables.map(\.metadata.smallest)
        #expect(purge(stage).count == 1)
        #expect(stage.tree.tables.map(\.metadata.smallest) == order)
        #expect(try hiddenPuts(stage) == 0)
    }

    @Test("merge level 0 instead where a table's place depends on its newest row")
    func interleaved() {
        func table(_ id: UInt64, _ sequences: ClosedRange<UInt64>) -> TableMetadata {
            var properties = TableProperties()
            (properties.fileID, properties.rows) = (id, 2)
            (properties.minSequence, properties.maxSequence) = (
                sequences.lowerBound, sequences.upperBound
            )
            properties.smallest = InternalKey.make(userKey: [1], sequence: 1, kind: .put)
            properties.largest = InternalKey.make(userKey: [2], sequence: 1, kind: .put)
            return TableMetadata(
                summary: TableSummary(bytes: 100, digest: 0, properties: properties), tombstones: []
            )
        }
        func work(_ tables: TableMetadata...) -> CompactionPlan.Work? {
            var shape = LevelShape()
            shape.set(0, tables)
            let request = CompactionRequest(keyspace: 0, lower: [], sequence: 9, isPurge: true)
            return CompactionPicker(options: Harness.manualOptions, horizon: 0)
                .pick([shape], requests: [request])?.work
        }
        #expect(work(table(2, 6...9), table(1, 1...5)) == .purge(upTo: 9))
        #expect(work(table(2, 4...9), table(1, 1...5)) == .merge)
    }

    @Test("remove expired rows, which nothing hides")
    func expired() throws {
        let stage = try TreeStage(seed: 1, Harness.manualOptions)
        defer { stage.tree.close() }
        let hash = Array("the hash of a text".utf8)
        stage.flush { batch in
            batch.put(Harness.dedup, key: [1], value: [5, 0, 0, 0, 0, 0, 0, 0] + hash)
            batch.put(Harness.dedup, key: [2], value: [9, 0, 0, 0, 0, 0, 0, 0])
        }
        #expect(purge(stage).isEmpty)
        stage.tree.expiryHorizon = 7
        #expect(purge(stage).count == 1)
        #expect(stage.files.paths(holding: hash).filter { $0.hasSuffix(".sst") }.isEmpty)
    }

    @Test("go on without a younger table that turns out to be damaged")
    func damagedYounger() throws {
        let stage = try history()
        defer { stage.tree.close() }
        let damaged = stage.tree.store.path(try #require(stage.tree.tables.first).metadata.fileID)
        stage.flush { $0.put(Harness.messages, key: Self.key(7, 3), value: []) }
        stage.files.flipBit(damaged, offset: 5, bit: 1)
        #expect(purge(stage).count == 1)
        #expect(stage.failures.all.isEmpty && stage.damages.all.count == 1)
    }

    @Test("remove the keys too where those hold words")
    func words() throws {
        var options = Harness.manualOptions
        options.keyspaces[1].hasWordsInKeys = true
        let stage = try TreeStage(seed: 1, options)
        defer { stage.tree.close() }
        let name = Array("Anna Karenina".utf8)
        stage.flush { $0.put(Harness.heads, key: name, value: []) }
        stage.flush { batch in
            batch.delete(Harness.heads, key: name)
            for other in Self.conversations { batch.put(Harness.heads, key: [other], value: []) }
        }
        #expect(!stage.files.paths(holding: name).filter { $0.hasSuffix(".sst") }.isEmpty)
        purge(stage)
        #expect(stage.files.paths(holding: name).filter { $0.hasSuffix(".sst") }.isEmpty)
    }

    @Test(
        "leave no hidden value and change no row, also between other compactions",
        arguments: 0..<(isLong ? 200 : 12) as Range<UInt64>)
    func random(seed: UInt64) throws {
        var generator = SplitMix64(seed: seed)
        var options = Harness.options(&generator)
        options.sliceBytes = 1 << Int(generator.next() % 12)
        let stage = try TreeStage(seed: seed, options)
        defer { stage.tree.close() }
        for _ in 0..<6 {
            for _ in 0..<12 {
                for _ in 0..<3 { stage.write(Harness.batch(&generator)) }
                if stage.tree.canCut { stage.cut([]) }
                stage.tree.requestPurge(Harness.keyspaces[Int(generator.next() % 3)].keyspace)
                for _ in 0..<generator.next() % 30 { stage.scheduler.step() }
            }
            stage.scheduler.runUntilIdle()
            stage.flush()
            purge(stage)
            #expect(try hiddenPuts(stage) == 0)
            #expect(try stage.difference() == nil)
        }
        #expect(stage.failures.all.isEmpty)
    }
}
