/// Joins the lists that several segments have for a term, one term after another.
///
/// Most terms are rare, so nothing is allocated for a term.
struct PostingsMerger {
    /// One input's list of the present term.
    private struct List {
        let input: Int
        let numbers: [UInt32]
        var cursor: PostingsCursor
        /// The new numbers of the documents in one block of the list.
        let renumbered: UnsafeMutablePointer<UInt32>
        var renumberedBlock: Int = -1

        /// Moves to a document that lives on, and returns its new number.
        @inline(__always)
        mutating func settle() -> UInt32 {
            while cursor.document != PostingsCursor.end {
                if cursor.block != renumberedBlock { renumber() }
                let number = renumbered[cursor.index]
                if number != SegmentMerger.gone { return number }
                cursor.next()
            }
            return SegmentMerger.gone
        }

        /// The look-ups of a block overlap. One by one, each would miss the cache while the choice
        /// of the next list waits for it.
        @inline(never)
        private mutating func renumber() {
            renumberedBlock = cursor.block
            for index in 0..<cursor.filled {
                renumbered[index] = numbers[Int(cursor.numbers[index])]
            }
        }
    }

    private let readers: [SegmentReader]
    private let numbers: [[UInt32]]
    private let memories: [(cursor: PostingsMemory, renumbered: PostingsMemory)]
    private var lists: [List] = []

    /// - Parameter numbers: the new number of each document of each reader.
    init(_ readers: [SegmentReader], numbers: [[UInt32]]) {
        self.readers = readers
        memories = readers.map { _ in (PostingsMemory(), PostingsMemory()) }
        self.numbers = numbers
    }

    /// Takes an input's list of the present term.
    mutating func add(_ postings: TermPostings, of input: Int) {
        let cursor = PostingsCursor(postings, in: readers[input], memory: memories[input].cursor)
        lists.append(
            List(
                input: input, numbers: numbers[input], cursor: cursor,
                renumbered: memories[input].renumbered.numbers))
    }

    /// Writes the postings of the lists that were added, and forgets those.
    mutating func write(to writer: inout SegmentWriter) throws(SearchError) {
        lists.withUnsafeMutableBufferPointer { lists in
            withUnsafeTemporaryAllocation(of: UInt64.self, capacity: lists.count) { heads in
                // A head is a list's document above its index, so the least needs no branch.
                for index in lists.indices {
                    heads[index] = UInt64(lists[index].settle()) << 32 | UInt64(index)
                }
                while true {
                    let least = heads.reduce(UInt64.max) { min($0, $1) }
                    let (document, index) = (UInt32(least >> 32), Int(least & 0xFFFF_FFFF))
                    if document == SegmentMerger.gone { return }
                    writer.append(document: document, positions: lists[index].cursor.positions())
                    lists[index].cursor.next()
                    heads[index] = UInt64(lists[index].settle()) << 32 | UInt64(index)
                }
            }
        }
        for index in lists.indices where lists[index].cursor.isCorrupt {
            throw readers[lists[index].input].corruptLists
        }
        lists.removeAll(keepingCapacity: true)
    }
}
