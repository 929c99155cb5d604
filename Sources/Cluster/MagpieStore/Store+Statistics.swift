import LSMTree
import Platform

extension Store {
    /// The size of a store at one moment, and its work since it was opened.
    public struct Statistics: Hashable, Sendable {
        /// How many tables hold the rows. Each keeps a file open.
        public let tables: Int
        /// How many of them are known to be damaged.
        public let damagedTables: Int
        /// The size of the tables.
        public let tableBytes: Int
        /// An estimate of how many of those bytes belong to deleted or overwritten rows.
        public let deadBytes: Int
        /// The size of replaced tables that wait for snapshots and cursors to be dropped.
        public let obsoleteBytes: Int
        /// The size of the log's files. It is 0 in a read-only store.
        public let logBytes: Int
        /// The memory for rows that are not in tables yet.
        public let memtableBytes: Int
        /// How many batches were written.
        public let batches: Int
        /// How many times the log was written and synced.
        public let syncs: Int

        init(_ tree: Tree, _ committer: Committer?) {
            let found = tree.statistics
            tables = found.keyspaces.flatMap(\.levels).reduce(0) { $0 + $1.tables }
            damagedTables = found.quarantined.count
            tableBytes = Int(clamping: found.tableBytes)
            deadBytes = Int(clamping: tree.garbage.deadBytes)
            obsoleteBytes = Int(clamping: found.obsolete.bytes)
            logBytes = Int(clamping: committer?.logBytes ?? 0)
            memtableBytes = found.memtableBytes + found.frozenBytes
            batches = Int(clamping: committer?.queue.applied.passed ?? 0)
            syncs = Int(clamping: committer?.syncs ?? 0)
        }
    }
}
