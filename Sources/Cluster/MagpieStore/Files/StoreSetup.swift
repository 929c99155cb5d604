package import ClusterModel
package import LSMTree
import Platform
import RaftCore
import RecordLog
import Replication
package import ShardStore

/// The choices that benchmarks and tests make for a store, and that programs do not need.
package struct StoreSetup: Sendable {
    /// Adds the rows of a command to a batch. It runs on one lane, in the order of the log.
    package typealias Decoder = @Sendable (UnsafeRawBufferPointer, inout WriteBatch) throws -> Void

    /// Half of a node's, whose pages read whole blocks: a look-up expands a block for one row.
    package static let blockBytes: Int = 4 << 10

    package var options: ShardStoreOptions
    package var decode: Decoder
    /// The time up to which rows have expired once a batch is applied.
    package var timeMs: @Sendable (WriteBatch) -> Milliseconds = { _ in 0 }
    /// Hears what has happened to the store's files behind its back.
    package var notice: @Sendable (String) -> Void = { _ in }

    package init(options: ShardStoreOptions) {
        self.options = options
        let keyspaces = options.tree.keyspaces.map(\.keyspace)
        decode = { try StoreBatchFormat.decode($0, keyspaces: keyspaces, into: &$1) }
    }

    /// Divides the budget as a node does: half for the block cache, and an eighth for each of at
    /// most four memtables.
    package init(memoryBudget: Int) {
        let budget = min(max(memoryBudget, 8 << 20), 1 << 40)
        var tree = TreeOptions(keyspaces: [.store])
        tree.sizeForNode(memtableBytes: min(budget / 8, 512 << 20))
        tree.blockCacheBytes = budget / 2
        tree.blockBytes = Self.blockBytes
        // Each table keeps a file open, and a program may usually have 1,024.
        tree.tablesMax = 400
        tree.opensDespiteDamage = true
        self.init(options: ShardStoreOptions(tree: tree))
        options.sizeLogForNode()
    }

    /// Reads the files of a store without changing any.
    func reader(_ path: String, _ files: any FileSystem, hasLog: Bool) -> StoreReader {
        var options = options
        options.replication.log.mayBeNew = !hasLog
        return StoreReader(
            fileSystem: files, directory: path, scheduler: ThreadScheduler(), options: options,
            shards: [Committer.placement], isCheckpoint: !hasLog)
    }

    /// Throws unless the store can open without losing a row.
    func accept(_ found: RecoveredStore) throws {
        try found.requireNoNewerTables {
            var count: UInt64 = 0
            try replay(found) { count += UInt64($0.count) }
            return count
        }
        for number in found.lostTables.sorted() {
            notice("table \(number) is damaged, so its rows are taken from the log")
        }
    }

    /// The tree of a read-only store, with the log's rows in its memtable.
    func readTree(in directory: StoreDirectory) throws -> Tree {
        let found = try reader(directory.path, directory.files, hasLog: directory.hasLog).read()
        do {
            try accept(found)
            try replay(found, found.tree.apply)
        } catch {
            found.tree.close()
            throw error
        }
        for table in found.tree.statistics.quarantined {
            notice(StoreError(table.corruption).description)
        }
        return found.tree
    }

    /// The rows that an entry of the log writes.
    func rows(of entry: Entry) throws -> WriteBatch {
        var rows = WriteBatch()
        guard entry.kind == .command else { return rows }
        try CommandBatch(decoding: entry.payload).commands.visit { try decode($0, &rows) }
        return rows
    }

    private func replay(_ found: RecoveredStore, _ visit: (WriteBatch) -> Void) throws {
        for entry in found.log.entries.values.joined() { visit(try rows(of: entry)) }
    }
}

extension Keyspace {
    /// The library's only keyspace. The chat does not use its number, so tools can tell them apart.
    package static let store: Keyspace = Keyspace(rawValue: 64)
}

extension KeyspaceOptions {
    package static let store: KeyspaceOptions = KeyspaceOptions(.store, name: "store")
}
