import SortedTable
import Synchronization

/// The nodes of a ``SkipList`` that are in their buckets, but not yet in the list.
///
/// Linking a random key waits for memory on every level, and look-ups need no order. So in a
/// keyspace that is rarely scanned, the writer only chains each new node to the one before. Whoever
/// needs the order, usually the flush, sorts that chain and links it in one pass. The writer goes
/// on meanwhile, because it touches no links of older nodes.
final class UnlinkedNodes: Sendable {
    /// A node, and eight bytes of its key.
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

    /// Sorts by the first words of the keys, and each group of equal ones by the next word in which
    /// its keys differ. So whole keys, which lie all over the memory, are rarely compared.
    private func link(_ entries: inout [Entry]) {
        let list = linker.list
        entries.sort { $0.head < $1.head }
        var rest = entries[...]
        var group: [Entry] = []
        while let (head, node) = rest.first {
            let first = list.userKey(node)
            var shared = first.count
            group.removeAll(keepingCapacity: true)
            while rest.first?.head == head {
                let entry = rest.removeFirst()
                shared = min(shared, sharedPrefix(first, list.userKey(entry.node)))
                group.append(entry)
            }
            for place in group.indices {
                group[place].head = KeyHead.word(list.userKey(group[place].node), shared)
            }
            group.sort {
                $0.head != $1.head
                    ? $0.head < $1.head
                    : KeyOrder.compare(list.userKey($0.node), list.userKey($1.node)) < 0
            }
            for entry in group { linker.link(entry.node) }
        }
    }
}
