import Bytes
import Synchronization

/// Adds rows to a ``SkipList``. One thread at a time.
// Sendable: what the pointers lead to belongs to the one writer; the rest is immutable or atomic.
final class SkipListWriter: @unchecked Sendable {
    private static let slabBytes = 16 << 10

    private let arena: Arena
    private let buckets: KeyBuckets
    let list: SkipList
    private let linker: SkipListLinker
    private let unlinked: UnlinkedNodes?
    /// What is left of the arena's pieces for nodes of height 1, 2, and more.
    private let slabs: UnsafeMutablePointer<(next: UInt32, room: Int)>
    private let random: UnsafeMutablePointer<UInt64>

    /// - Parameter linksLate: new keys wait in ``UnlinkedNodes`` until their order is needed.
    init(arena: Arena, buckets: KeyBuckets, seed: UInt64, linksLate: Bool = false) {
        self.arena = arena
        self.buckets = buckets
        let bytes = SkipList.linksOffset + SkipList.heightMax * 4
        let head = arena.allocate(bytes)
        arena.pointer(head).initializeMemory(as: UInt8.self, repeating: 0, count: bytes)
        var list = SkipList(chunks: arena.chunks, head: head, buckets: buckets.makeShare())
        list.height.pointee.store(1, ordering: .releasing)
        linker = SkipListLinker(list)
        unlinked = linksLate ? UnlinkedNodes(linker) : nil
        list.unlinked = unlinked.map { .passUnretained($0) }
        self.list = list
        slabs = .allocate(capacity: 3)
        slabs.initialize(repeating: (0, 0), count: 3)
        random = .allocate(capacity: 1)
        random.initialize(to: SplitMix64.mix(seed &+ 1) | 1)
    }

    /// The node of the last new key.
    private var newest: UInt32 { list.newest.pointee.load(ordering: .relaxed) }

    deinit {
        slabs.deallocate()
        random.deallocate()
    }

    /// Adds a row that is newer than every row of its key. Returns the bytes it took.
    func insert(
        _ key: UnsafeRawBufferPointer, in bucket: KeyBuckets.Bucket, trailer: UInt64,
        value: UnsafeRawBufferPointer
    ) -> Int {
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
        if unlinked == nil {
            linker.link(node)
        } else {
            base.storeBytes(of: newest, toByteOffset: 8, as: UInt32.self)
        }
        list.newest.pointee.store(node, ordering: .releasing)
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
