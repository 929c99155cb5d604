/// How many lanes each pool of a node has.
///
/// Work that mostly waits for the disk gets a lane for each core. Work that only computes gets half
/// of the cores, so that a flood of it leaves the others to messages. The upper limits keep all
/// readers of tables together below the places of their `EpochGate`.
package struct PoolSizes: Sendable, Equatable {
    /// MiB that one password hash takes while it runs.
    private static let hashMegabytes: Int = 16

    /// Lanes for queries.
    package var reads: Int
    /// Lanes that read the rows of commands ahead of apply.
    package var prefetches: Int { min(reads, 8) }
    /// Lanes for searches.
    package var searches: Int
    /// Lanes for password hashes.
    package var hashes: Int
    /// Lanes that write and hash the pieces of uploads.
    package var uploads: Int
    /// Lanes that finish short uploads in batches.
    package var uploadBatches: Int
    /// Lanes that read files.
    package var fileReads: Int
    /// Lanes that sync long uploads, and as many that write copies from other nodes.
    package var fileWrites: Int
    /// Whether the ``LiveLane`` has a thread of its own.
    package var hasLiveLane: Bool

    /// The pools for a process that may use so many cores and so much memory. Password hashes take
    /// at most an eighth of the memory, but there is always a lane for them.
    package init(cores: Int, megabytes: Int) {
        // With a second lane, one slow job does not hold up everybody else.
        func lanes(_ wanted: Int, atMost limit: Int) -> Int { min(max(2, wanted), limit) }
        reads = lanes(cores, atMost: 16)
        searches = lanes(cores / 2, atMost: 16)
        hashes = max(1, min(lanes(cores / 2, atMost: 16), megabytes / 8 / Self.hashMegabytes))
        uploads = lanes(cores / 2, atMost: 8)
        // These share one volume. On two cores a second lane would only halve the batches.
        uploadBatches = min(max(1, cores / 2), 8)
        fileReads = lanes(cores, atMost: 8)
        fileWrites = lanes(cores / 4, atMost: 4)
        hasLiveLane = cores >= 4
    }
}
