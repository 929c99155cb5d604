import Synchronization

/// The nodes of a ``SkipList`` that are in their buckets, but not yet in the list.
///
/// Linking a random key waits for memory on every level, and look-ups need no order. So in a
/// keyspace that is rarely scanned, the writer only chains each new node to the one before. Whoever
/// needs the order, usually the flush, sorts that chain and links it in one pass. The writer goes
/// on meanwhile, because it touches no links of older nodes.
final class UnlinkedNodes: Sendable {
    /// A node, and the first bytes of its key.
    private typealias Entry = (head: UInt64, node: UInt32)

    private let linker: SkipListLinker
    /// The lock also guards the linker.
    private let newestLinked = Mutex<UInt32>(0)

    init(_ linker: SkipListLinker) { self.linker = linker }

    /// Links all nodes that were complete before the call. Any thread.
    func link() {
        let list = linker.list
        newestLinked.withLock { newestLinked in
            let newest = list.newest.pointee.load(ordering: .acquiring)
            var entries: [Entry] = []
            var node = newest
            while node != newestLinked {
                entries.append((KeyHead.word(list.userKey(node), 0), node))
                node = list.previous(node)
            }
            link(&entries)
            newestLinked = newest
        }
    }

    /// Sorts by heads first, so that whole keys are compared among few, which stay in the cache.
    private func link(_ entries: inout [Entry]) {
        let list = linker.list
        entries.sort { $0.head < $1.head }
        var rest = entries[...]
        var nodes: [UInt32] = []
        while let head = rest.first?.head {
            nodes.removeAll(keepingCapacity: true)
            while rest.first?.head == head { nodes.append(rest.removeFirst().node) }
            nodes.sort { KeyOrder.compare(list.userKey($0), list.userKey($1)) < 0 }
            for node in nodes { linker.link(node) }
        }
    }
}
