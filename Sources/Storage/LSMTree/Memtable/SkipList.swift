import Bytes
import SortedTable
import Synchronization

/// Rows of one keyspace in memory: keys in ascending order, each with its versions, newest first.
///
/// A skip list (Pugh, "Skip lists: a probabilistic alternative to balanced trees", 1990) whose
/// nodes lie in an ``Arena``:
///
///     node      0   u32  length of the key << 4 | height
///               4   u32  newest version (atomic)
///               8   u32  previous node of level 0; while unlinked, the node made before
///               12  u32  next node in the same bucket
///               16  u32  next node, one per level of the tower
///               …        key, oldest version
///     version   0   u64  sequence << 8 | kind
///               8   u32  the version before, 0 for the oldest
///               12  u32  length of the value
///               16       value
///
/// Every version has its key right before it, since a flush reads both as one internal key.
///
/// Only new keys and seeks search the list. Look-ups and new versions, such as those of heads and
/// marks with every message, find their node through ``KeyBuckets``. Keys that were chosen to
/// collide cost little: after ``chainMax`` nodes of a bucket, the list is searched.
///
/// One writer inserts; any number of readers walk without a lock. A node is linked with a
/// releasing store after it is complete, and followed with an acquiring load. A reader only trusts
/// rows at or below the sequence it was given, which the writer published after all links of the
/// row stood, the backward one included: so walking backward costs what walking forward costs.
///
/// A list with ``UnlinkedNodes`` publishes rows without links. Whoever searches or walks it first
/// calls ``linkAll()``, which takes a lock.
// Sendable: what the pointers lead to is written as said above.
struct SkipList: @unchecked Sendable {
    static let heightMax = 12
    static let linksOffset = 16
    static let versionBytes = 16
    static let chainMax = 16

    /// The arena's; it outlives the list's readers.
    let chunks: UnsafeMutablePointer<UnsafeMutableRawPointer?>
    let head: UInt32
    let buckets: KeyBuckets.Share
    /// The writer owns these; nil if it links each node at once.
    var unlinked: Unmanaged<UnlinkedNodes>?

    @inline(__always)
    func memory(_ node: UInt32) -> UnsafeMutableRawPointer { Arena.pointer(chunks, node) }

    /// Levels in use, kept in the head where other nodes have their newest version.
    @inline(__always)
    var height: UnsafeMutablePointer<Atomic<UInt32>> {
        (memory(head) + 4).assumingMemoryBound(to: Atomic<UInt32>.self)
    }

    /// The node that was made last, kept in the head where other nodes continue their bucket.
    @inline(__always)
    var newest: UnsafeMutablePointer<Atomic<UInt32>> { link(head, at: 12) }

    /// Makes sure that seeks and steps meet every row that is published.
    func linkAll() { unlinked?.takeUnretainedValue().link() }

    // MARK: Nodes

    @inline(__always)
    func userKey(_ node: UInt32) -> UnsafeRawBufferPointer {
        let base = memory(node)
        let sizes = Int(base.load(as: UInt32.self))
        let start = base + (Self.linksOffset &+ (sizes & 15) &* 4)
        return UnsafeRawBufferPointer(start: start, count: sizes &>> 4)
    }

    /// The node's newest version at or below `sequence`, or 0.
    @inline(__always)
    func version(of node: UInt32, at sequence: SequenceNumber) -> UInt32 {
        var version = link(node, at: 4).pointee.load(ordering: .acquiring)
        while version != 0, trailer(version) &>> 8 > sequence {
            version = memory(version).loadUnaligned(fromByteOffset: 8, as: UInt32.self)
        }
        return version
    }

    @inline(__always)
    func trailer(_ version: UInt32) -> UInt64 { memory(version).loadUnaligned(as: UInt64.self) }

    @inline(__always)
    func value(_ version: UInt32) -> UnsafeRawBufferPointer {
        let base = memory(version)
        let count = Int(base.loadUnaligned(fromByteOffset: 12, as: UInt32.self))
        return UnsafeRawBufferPointer(start: base + Self.versionBytes, count: count)
    }

    @inline(__always)
    func link(_ node: UInt32, at offset: Int) -> UnsafeMutablePointer<Atomic<UInt32>> {
        (memory(node) + offset).assumingMemoryBound(to: Atomic<UInt32>.self)
    }

    @inline(__always)
    func next(_ node: UInt32, _ level: Int = 0) -> UInt32 {
        link(node, at: Self.linksOffset &+ level &* 4).pointee.load(ordering: .acquiring)
    }

    /// The node before, the head for the first.
    @inline(__always)
    func previous(_ node: UInt32) -> UInt32 {
        link(node, at: 8).pointee.load(ordering: .acquiring)
    }

    /// True when the list has no row.
    @inline(__always)
    var isEmpty: Bool { newest.pointee.load(ordering: .acquiring) == 0 }

    // MARK: Search

    /// Starts loading the node that a search compares next if it steps down from here. A search
    /// mostly waits for memory, and this way it waits for two nodes at once.
    @inline(__always)
    func prefetch(below node: UInt32, _ level: Int) {
        if level == 0 { return }
        let below = next(node, level &- 1)
        // Swift has no prefetch instruction, but the compiler keeps an atomic load.
        if below != 0 { _ = next(below) }
    }

    /// The last node whose user key sorts before `key`, the head when there is none.
    func lastBefore(_ key: UnsafeRawBufferPointer) -> UInt32 {
        var node = head
        var level = Int(height.pointee.load(ordering: .acquiring)) - 1
        while true {
            let after = next(node, level)
            prefetch(below: node, level)
            if after != 0, KeyOrder.compare(userKey(after), key) < 0 {
                node = after
            } else if level == 0 {
                return node
            } else {
                level -= 1
            }
        }
    }

    /// The last node, 0 when the list is empty.
    @inline(__always)
    func last() -> UInt32 { previous(head) }

    /// The node of `key`, or 0.
    @inline(__always)
    func node(_ key: UnsafeRawBufferPointer) -> UInt32 { node(key, in: buckets[key]) }

    /// The same, for a caller that has the key's bucket.
    func node(_ key: UnsafeRawBufferPointer, in bucket: KeyBuckets.Bucket) -> UInt32 {
        var node = bucket.pointee.load(ordering: .acquiring)
        for _ in 0..<Self.chainMax {
            if node == 0 || KeyOrder.compare(userKey(node), key) == 0 { return node }
            node = memory(node).load(fromByteOffset: 12, as: UInt32.self)
        }
        linkAll()
        node = first(atOrAfter: key)
        return node != 0 && KeyOrder.compare(userKey(node), key) == 0 ? node : 0
    }

    /// The first node whose key does not sort before `key`, or 0.
    func first(atOrAfter key: UnsafeRawBufferPointer) -> UInt32 {
        var node = next(lastBefore(key))
        // The writer may have linked a smaller key here since the search passed.
        while node != 0, KeyOrder.compare(userKey(node), key) < 0 { node = next(node) }
        return node
    }

    /// The newest version of `key` at or below `sequence`, or 0.
    @inline(__always)
    func find(_ key: UnsafeRawBufferPointer, at sequence: SequenceNumber) -> UInt32 {
        let node = isEmpty ? 0 : node(key)
        return node == 0 ? 0 : version(of: node, at: sequence)
    }
}
