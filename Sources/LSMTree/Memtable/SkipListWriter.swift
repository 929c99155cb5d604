import Bytes
import Synchronization

/// Adds rows to a ``SkipList``. One thread at a time.
// Sendable: what the pointers lead to belongs to the one writer; the rest is immutable or atomic.
final class SkipListWriter: @unchecked Sendable {
    private static let slabBytes = 16 << 10

    private let arena: Arena
    private let buckets: KeyBuckets
    let list: SkipList
    private let splice: UnsafeMutablePointer<UInt32>
    /// What is left of the arena's pieces for nodes of height 1, 2, and more.
    private let slabs: UnsafeMutablePointer<(next: UInt32, room: Int)>
    private let random: UnsafeMutablePointer<UInt64>

    init(arena: Arena, buckets: KeyBuckets, seed: UInt64) {
        self.arena = arena
        self.buckets = buckets
        let bytes = SkipList.linksOffset + SkipList.heightMax * 4
        let head = arena.allocate(bytes)
        arena.pointer(head).initializeMemory(as: UInt8.self, repeating: 0, count: bytes)
        list = SkipList(chunks: arena.chunks, head: head, buckets: buckets.makeShare())
        list.height.pointee.store(1, ordering: .releasing)
        splice = .allocate(capacity: SkipList.heightMax * 2)
        for level in 0..<SkipList.heightMax {
            splice[level * 2] = head
            splice[level * 2 + 1] = 0
        }
        slabs = .allocate(capacity: 3)
        slabs.initialize(repeating: (0, 0), count: 3)
        random = .allocate(capacity: 1)
        random.initialize(to: SplitMix64.mix(seed &+ 1) | 1)
    }

    /// The node of the last row, if its key was new.
    var newest: UInt32 { splice[0] }

    deinit {
        splice.deallocate()
        slabs.deallocate()
        random.deallocate()
    }

    /// Adds a row that is newer than every row of its key. Returns the bytes it took.
    func insert(
        key: UnsafeRawBufferPointer, trailer: UInt64, value: UnsafeRawBufferPointer
    ) -> Int {
        let bucket = list.buckets[key]
        let known = list.node(key, in: bucket)
        let versionBytes = SkipList.versionBytes + value.count
        if known != 0 {
            let start = arena.allocate(key.count + versionBytes)
            if let source = key.baseAddress {
                list.memory(start).copyMemory(from: source, byteCount: key.count)
            }
            add(version: start + UInt32(key.count), to: known, trailer, value)
            return key.count + versionBytes
        }
        let tower = randomHeight()
        let keyOffset = SkipList.linksOffset + tower * 4
        let bytes = keyOffset + key.count + versionBytes
        let node = allocate(bytes, tower: tower)
        let base = list.memory(node)
        base.storeBytes(of: UInt32(key.count << 4 | tower), as: UInt32.self)
        base.storeBytes(of: 0, toByteOffset: 4, as: UInt32.self)
        base.storeBytes(
            of: bucket.pointee.load(ordering: .relaxed), toByteOffset: 12, as: UInt32.self)
        if let source = key.baseAddress {
            (base + keyOffset).copyMemory(from: source, byteCount: key.count)
        }
        add(version: node + UInt32(keyOffset + key.count), to: node, trailer, value)
        findSplice(key)
        link(node, tower)
        bucket.pointee.store(node, ordering: .releasing)
        return bytes
    }

    /// Fills a version and makes it the node's newest.
    private func add(
        version: UInt32, to node: UInt32, _ trailer: UInt64, _ value: UnsafeRawBufferPointer
    ) {
        let (base, newest) = (list.memory(version), list.link(node, at: 4))
        base.storeBytes(of: trailer, as: UInt64.self)
        base.storeBytes(
            of: newest.pointee.load(ordering: .relaxed), toByteOffset: 8, as: UInt32.self)
        base.storeBytes(of: UInt32(value.count), toByteOffset: 12, as: UInt32.self)
        if let source = value.baseAddress {
            (base + SkipList.versionBytes).copyMemory(from: source, byteCount: value.count)
        }
        newest.pointee.store(version, ordering: .releasing)
    }

    /// Small nodes lie beside their equals in height, not among the rows of other keyspaces: the
    /// upper levels, which every search passes, then fill few pages.
    private func allocate(_ bytes: Int, tower: Int) -> UInt32 {
        let room = (bytes + 7) & ~7
        if room > Self.slabBytes / 32 { return arena.allocate(bytes) }
        let slab = slabs + min(tower - 1, 2)
        if slab.pointee.room < room {
            slab.pointee = (arena.allocate(Self.slabBytes), Self.slabBytes)
        }
        let node = slab.pointee.next
        slab.pointee = (node &+ UInt32(room), slab.pointee.room - room)
        return node
    }

    /// Links a node between the splice's neighbours on each level, and makes it the first of them.
    private func link(_ node: UInt32, _ tower: Int) {
        let base = list.memory(node)
        base.storeBytes(of: splice[0], toByteOffset: 8, as: UInt32.self)
        for level in 0..<tower {
            let offset = SkipList.linksOffset + level * 4
            base.storeBytes(of: splice[level * 2 + 1], toByteOffset: offset, as: UInt32.self)
        }
        let after = splice[1]
        for level in 0..<tower {
            list.link(splice[level * 2], at: SkipList.linksOffset + level * 4).pointee
                .store(node, ordering: .releasing)
            splice[level * 2] = node
        }
        // The head's back link is the last node, so that a reverse scan starts without a search.
        list.link(after == 0 ? list.head : after, at: 8).pointee.store(node, ordering: .releasing)
        if UInt32(tower) > list.height.pointee.load(ordering: .relaxed) {
            list.height.pointee.store(UInt32(tower), ordering: .releasing)
        }
    }

    /// Makes every level's splice enclose `key`: previous < key ≤ next.
    ///
    /// Invariant: on each level the two are neighbours, and the pairs nest from level to level.
    private func findSplice(_ key: UnsafeRawBufferPointer) {
        var level = 0
        while level < SkipList.heightMax {
            let before = splice[level * 2]
            let after = splice[level * 2 + 1]
            let isAfter = before == list.head || KeyOrder.compare(list.userKey(before), key) < 0
            if isAfter && (after == 0 || KeyOrder.compare(list.userKey(after), key) >= 0) { break }
            level += 1
        }
        var before = level == SkipList.heightMax ? list.head : splice[level * 2]
        while level > 0 {
            level -= 1
            var after = list.next(before, level)
            list.prefetch(below: before, level)
            while after != 0, KeyOrder.compare(list.userKey(after), key) < 0 {
                before = after
                after = list.next(before, level)
                list.prefetch(below: before, level)
            }
            splice[level * 2] = before
            splice[level * 2 + 1] = after
        }
    }

    /// 1 + the number of fair four-sided dice in a row that show zero.
    private func randomHeight() -> Int {
        var x = random.pointee
        x ^= x &<< 13
        x ^= x &>> 7
        x ^= x &<< 17
        random.pointee = x
        let zeros = (x &>> 20 | 1 &<< 40).trailingZeroBitCount / 2
        return min(1 + zeros, SkipList.heightMax)
    }
}
