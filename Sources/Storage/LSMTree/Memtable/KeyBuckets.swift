import Bytes
import Platform
import Synchronization

/// The hash table in front of a memtable's skip lists. Each bucket starts a chain of nodes.
///
/// The table never grows, so that apply never waits for a copy. All lists share it, because nobody
/// knows in advance which keyspace will fill the memtable.
///
/// The hash has no secret key. Limiting the search of a bucket protects against chosen collisions
/// just as well, and keeps runs of tests reproducible.
// Sendable: buckets are atomic, and lists are numbered before the memtable is shared.
final class KeyBuckets: @unchecked Sendable {
    /// Holds the newest node of its chain, or 0.
    typealias Bucket = UnsafeMutablePointer<Atomic<UInt32>>

    /// One list's way into the table, valid as long as the table is.
    struct Share {
        fileprivate let buckets: UnsafeMutablePointer<Atomic<UInt32>>
        fileprivate let mask: Int
        fileprivate let list: Int

        /// The bucket of a key. Adding the list's number keeps equal keys of two lists apart, so a
        /// node with this key in this bucket belongs to this list.
        @inline(__always)
        subscript(key: UnsafeRawBufferPointer) -> Bucket {
            buckets + ((Int(truncatingIfNeeded: Checksum.xxh3(key)) &+ list) & mask)
        }
    }

    /// The smallest table has more buckets than a memtable can have lists.
    static let countMin = 1_024
    private static let memtableBytesPerBucket = 128

    private let memory: UnsafeMutableRawPointer
    private let count: Int
    private var lists = 0

    init(memtableBytes: Int) {
        let wanted = min(1 << 22, max(Self.countMin, memtableBytes / Self.memtableBytesPerBucket))
        count = 1 << (Int.bitWidth - 1 - wanted.leadingZeroBitCount)
        memory = PageMemory.allocate(count * 4)
    }

    deinit { PageMemory.free(memory, count * 4) }

    /// The share of one more list.
    func makeShare() -> Share {
        lists += 1
        return Share(
            buckets: memory.assumingMemoryBound(to: Atomic<UInt32>.self), mask: count - 1,
            list: lists)
    }
}
