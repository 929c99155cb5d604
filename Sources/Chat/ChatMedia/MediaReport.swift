package import Bytes
import ChatModel

/// How one node's files stand.
package struct MediaReport: Equatable, PortableRecord {
    /// False while the node has to compare its volumes with its rows: it may lack more than it
    /// knows.
    package var isCompared = false
    /// Blobs in its volumes.
    package var files: UInt64 = 0
    package var bytes: UInt64 = 0
    /// Files that it lacks, or has with damage.
    package var missingFiles: UInt64 = 0
    package var missingBytes: UInt64 = 0
    /// Those of them that no other node could give.
    package var lostFiles: UInt64 = 0
    /// Bytes fetched from other nodes since the start.
    package var copiedBytes: UInt64 = 0
    /// Bytes of deleted files that wait for compaction.
    package var garbageBytes: UInt64 = 0
    /// Verifications that have ended since the start.
    package var verifications: UInt64 = 0
    /// Bytes that the running verification has still to read.
    package var unverifiedBytes: UInt64 = 0
    /// Damaged files that the running or the last verification has found.
    package var damagedFiles: UInt64 = 0

    /// The counts in the order of their bytes, with their names in JSON.
    package static var counts: [(name: String, path: WritableKeyPath<MediaReport, UInt64>)] {
        [
            ("files", \.files), ("bytes", \.bytes), ("missingFiles", \.missingFiles),
            ("missingBytes", \.missingBytes), ("lostFiles", \.lostFiles),
            ("copiedBytes", \.copiedBytes), ("garbageBytes", \.garbageBytes),
            ("verifications", \.verifications), ("unverifiedBytes", \.unverifiedBytes),
            ("damagedFiles", \.damagedFiles),
        ]
    }

    /// Whether the node has every file that can be had.
    package var isFilled: Bool { isCompared && missingFiles == lostFiles }

    package init() {}

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field(&isCompared)
        for count in Self.counts { try coder.field(&self[keyPath: count.path]) }
    }
}
