package import LSMTree
package import NodeCore
package import RecordLog

/// How the storage of a node stands, for `/status` and `/metrics`.
package struct StorageReport: Sendable {
    /// One level of all keyspaces.
    package struct Level: Sendable {
        /// Table files.
        package var tables = 0
        /// Their bytes.
        package var bytes: UInt64 = 0
    }

    /// Bytes in the memtable that takes writes.
    package var memtableBytes: Int
    /// Level 0 first.
    package var levels: [Level]
    /// Room, budget and ballast.
    package var disk: DiskReport
    /// What the log takes on the disk.
    package var log: LogSpace
    /// Bytes of tables that nobody can read any more, by keyspace and level.
    package var garbage: TreeGarbage
    /// How far the scrub is.
    package var scrub: ScrubStatistics
    /// Tables in which corruption was found.
    package var quarantined: [QuarantinedTable]
}
