/// What the apply lane has done for one shard since the start.
package struct ShardWork: Equatable, Sendable {
    /// The commands that it applied, refused ones included.
    package var commands: UInt64 = 0
    /// The size of those commands in the log.
    package var bytes: UInt64 = 0
    /// The time that they took, waits for the disk included.
    package var nanoseconds: UInt64 = 0

    package init() {}
}
