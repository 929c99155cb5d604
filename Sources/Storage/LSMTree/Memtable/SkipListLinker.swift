import Synchronization

/// Puts the nodes of a ``SkipList`` in order. One thread at a time.
///
/// The linker keeps the last splice, the pair of neighbours on each level between which the last
/// node went. A node that goes right behind the last one finds its place with two comparisons. (The
/// idea is Pebble's `Inserter` and RocksDB's insert hints.) Otherwise the search climbs the splice
/// only as far as it must.
// Sendable: the splice belongs to the one thread that links.
final class SkipListLinker: @unchecked Sendable {
    let list: SkipList
    private let splice: UnsafeMutablePointer<UInt32>

    init(_ list: SkipList) {
        self.list = list
        splice = .allocate(capacity: SkipList.heightMax * 2)
        for level in 0..<SkipList.heightMax {
            splice[level * 2] = list.head
            splice[level * 2 + 1] = 0
        }
    }

    deinit { splice.deallocate() }

    /// Links a complete node on each of its levels. The splice then lies right behind it.
    func link(_ node: UInt32) {
        findSplice(list.userKey(node))
        let base = list.memory(node)
        let tower = Int(base.load(as: UInt32.self) & 15)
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
}
