/// Walks the documents of one segment that match, in ascending order.
///
/// The simple version: one set per part of the expression, all intersected. Here the words that
/// must all be there lead: their cursors leap over each other, so that the rarest decides how much
/// is read. Lists of
/// senders and flags lead as words do, where they are short. Groups are asked about the documents
/// on which the leaders agree; exclusions, deaths, filters and, last because they cost most,
/// phrases are checked for those that are left.
struct SegmentMatcher {
    /// Work left for the whole search, shared by the matchers one after the other.
    struct Budget {
        var left: Int
        var isSpent: Bool { left <= 0 }
    }

    let part: SearchSnapshot.Part
    var filter: DocumentFilter
    /// Words, and flags, that must be there, rarest first.
    var cursors: [PostingsCursor] = []
    /// Sets that must not hold the document.
    var excluded: [DocumentBitmap] = []
    /// Words, senders and flags that must not be there.
    var excludedCursors: [PostingsCursor] = []
    /// Of each group one word, one sender or one nested expression must be there.
    var groups: [ListGroup] = []
    var phrases: [PhraseMatcher] = []
    /// The list among the ``cursors`` that is a sender's.
    var senderList: UnsafeRawPointer?
    /// True when lists of senders or flags lead.
    var isLedByFilter = false
    /// True when some part cannot match in this segment.
    var isEmpty = false
    /// Corrupt bytes were met.
    private(set) var isCorrupt = false
    private let countsDead: Bool
    private let end: UInt32

    /// Matches everything that is alive. With `countsDead` also what is dead.
    init(_ part: SearchSnapshot.Part, countsDead: Bool = false) {
        self.part = part
        self.countsDead = countsDead
        filter = DocumentFilter(part.reader)
        end = UInt32(part.reader.documentCount)
    }

    /// An upper bound of how many match, in documents to look at.
    var leadCount: Int {
        let rarest = cursors.reduce(filter.span) { min($0, $1.documents) }
        return groups.reduce(rarest) { min($0, $1.documents) }
    }

    /// The next match at or above `start` and below `limit`, or ``PostingsCursor/end``. Starts
    /// ascend, but for ``rewind(to:)``. Ends early, and says so, when the budget is spent.
    mutating func next(
        from start: UInt32, below limit: UInt32, _ budget: inout Budget
    ) -> UInt32 {
        var document = agreed(from: start, below: limit, &budget)
        while document < limit, !accepts(document) {
            document = agreed(from: document &+ 1, below: limit, &budget)
        }
        return document
    }

    /// The next document at or above `start` and below `limit` that is left to be accepted: leaders
    /// and groups agree on it, and it is in a stretch that may pass the filter.
    mutating func agreed(
        from start: UInt32, below limit: UInt32, _ budget: inout Budget
    ) -> UInt32 {
        if isEmpty || start >= limit { return PostingsCursor.end }
        var document = filter.candidate(from: start, below: limit)
        while document < limit {
            budget.left &-= 1
            if budget.isSpent { break }
            let led = lead(from: document, below: limit)
            if led >= limit { break }
            // The filter comes before the groups, which may decode a block of each of their lists.
            if led != document { document = filter.candidate(from: led, below: limit) }
            if led != document { continue }
            let wanted = groups.isEmpty ? document : follow(document)
            if wanted == document { return document }
            if wanted >= limit { break }
            document = filter.candidate(from: wanted, below: limit)
        }
        return PostingsCursor.end
    }

    /// The first document at or above `start` that all leaders have, or any at or above `limit`.
    @inline(__always)
    private mutating func lead(from start: UInt32, below limit: UInt32) -> UInt32 {
        cursors.withUnsafeMutableBufferPointer { cursors in
            var document = start
            if cursors.isEmpty { return document }
            while document < limit {
                cursors[0].advance(to: document)
                document = cursors[0].document
                var index = 1
                while index < cursors.count {
                    cursors[index].advance(to: document)
                    if cursors[index].document != document { break }
                    index &+= 1
                }
                if index == cursors.count { break }
                document = cursors[index].document
            }
            return document
        }
    }

    /// `document` when all groups have it; otherwise the next that they may have.
    private mutating func follow(_ document: UInt32) -> UInt32 {
        for index in groups.indices {
            let nearest = groups[index].next(from: document)
            if nearest != document { return nearest }
        }
        return document
    }

    /// All that is asked of a document besides the leaders and the groups.
    @inline(__always)
    mutating func accepts(_ document: UInt32) -> Bool {
        if !countsDead, part.dead.contains(document) { return false }
        for index in excluded.indices where excluded[index].contains(document) { return false }
        for index in excludedCursors.indices {
            excludedCursors[index].advance(to: document)
            if excludedCursors[index].document == document { return false }
        }
        if !filter.passes(document) { return false }
        for index in phrases.indices where !phrases[index].matches(document, &cursors) {
            return false
        }
        return true
    }

    /// Makes ready for documents from `document` on, which may be below those before.
    mutating func rewind(to document: UInt32) {
        filter.rewind(to: document)
        for index in cursors.indices { cursors[index].rewind(to: document) }
        for index in excludedCursors.indices { excludedCursors[index].rewind(to: document) }
        for index in groups.indices { groups[index].rewind(to: document) }
        for index in phrases.indices { phrases[index].rewind(to: document) }
    }

    /// Takes the work of the cursors out of the budget, and notes corruption.
    mutating func settle(_ budget: inout Budget) throws(SearchError) {
        settle(cursors, &budget)
        settle(excludedCursors, &budget)
        for group in groups { settle(group.cursors, &budget) }
        for phrase in phrases { settle(phrase.endings, &budget) }
        if isCorrupt { throw part.reader.corruptLists }
    }

    private mutating func settle(_ cursors: [PostingsCursor], _ budget: inout Budget) {
        for index in cursors.indices {
            budget.left -= cursors[index].work
            if cursors[index].isCorrupt { isCorrupt = true }
        }
    }

    /// All matches as a set.
    mutating func bitmap(_ budget: inout Budget) throws(SearchError) -> DocumentBitmap {
        var bitmap = DocumentBitmap(documents: part.reader.documentCount)
        var document = next(from: 0, below: end, &budget)
        while document != PostingsCursor.end {
            bitmap.insert(document)
            document = next(from: document &+ 1, below: end, &budget)
        }
        try settle(&budget)
        return bitmap
    }
}
