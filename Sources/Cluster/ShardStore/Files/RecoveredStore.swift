package import LSMTree
package import RaftCore

/// What a start has read from tables and log, before it changes any file.
package struct RecoveredStore {
    /// The rows of the newest cut.
    package let rows: Snapshot
    /// The shards according to those rows.
    package let owners: SlotOwners
    /// The members of each shard's group according to the log.
    package let configurations: [Configuration]
}
