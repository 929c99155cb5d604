/// The best documents that have at least one of some words, among those of some senders or with a
/// flag.
///
/// Under a narrow filter the worst hit stays weak, so bounds pass over little, and a search that
/// the words lead scores many documents that the filter then refuses. Here the filter's lists lead.
/// For each of their blocks, the words' lists are run through one after the other, and add to the
/// scores of the block's documents. Only a document that would be a hit goes to the matcher.
struct RankedFilterLists: RankedSearch {
    /// Fills up a short block: it is above all documents, and ``BitPacking`` can compare it.
    private static let padding: UInt32 = UInt32(Int32.max)

    private var words: SegmentScorer
    /// No document is in two of them.
    private var lists: [PostingsCursor]
    /// The one that is being walked.
    private var list: Int = 0
    /// A block of that list, and the scores of its documents, which are 0 without any of the words.
    private var documents: [UInt32] = Array(repeating: 0, count: BitPacking.laneNumbers)
    private var scores: [Double] = Array(repeating: 0, count: BitPacking.laneNumbers)
    private var place: Int = 0
    private var count: Int = 0
    private var charged: Int = 0
    private(set) var hasSkipped: Bool = false

    init(_ lists: [TermPostings], _ relevance: Relevance, _ part: Int, _ reader: SegmentReader) {
        self.lists = lists.map { PostingsCursor($0, in: reader) }
        words = SegmentScorer(relevance, part, reader)
    }

    var work: Int { lists.reduce(words.work) { $0 + $1.work } - charged }
    var isCorrupt: Bool { words.isCorrupt || lists.contains { $0.isCorrupt } }

    mutating func next(
        _ matcher: inout SegmentMatcher, worst: TopHits.Entry?,
        _ budget: inout SegmentMatcher.Budget
    ) -> (document: UInt32, score: Double)? {
        if worst != nil { hasSkipped = true }
        let threshold = max(worst?.value ?? 0, .leastNonzeroMagnitude)
        repeat {
            while let found = scores.firstIndex(in: place..<count, reaching: threshold) {
                place = found + 1
                let document = documents[found]
                if matcher.filter.candidate(from: document) == document, matcher.accepts(document) {
                    return (document, scores[found])
                }
            }
        } while scoreBlock(&matcher, &budget)
        return nil
    }

    /// Scores the next block that has a word and may pass the filter; false at the end.
    private mutating func scoreBlock(
        _ matcher: inout SegmentMatcher, _ budget: inout SegmentMatcher.Budget
    ) -> Bool {
        scores.withUnsafeMutableBufferPointer { $0.update(repeating: 0) }
        while list < lists.count, !budget.isSpent {
            let start = matcher.filter.candidate(from: max(lists[list].document, words.lowest))
            lists[list].advance(to: start)
            let block = lists[list].loaded
            if block.isEmpty {
                list += 1
                if list == lists.count { break }
                matcher.rewind(to: 0)
                words.rewind()
                continue
            }
            (place, count) = (0, block.count)
            documents.withUnsafeMutableBufferPointer { documents in
                let end = documents.update(fromContentsOf: block)
                documents[end...].update(repeating: Self.padding)
            }
            lists[list].nextBlock()
            let hasAny = words.add(to: &scores, of: documents, count: count)
            let uncharged = work
            budget.left -= uncharged
            charged += uncharged
            if hasAny { return !budget.isSpent }
        }
        return false
    }
}

extension [Double] {
    @inline(__always)
    fileprivate func firstIndex(in places: Range<Int>, reaching threshold: Double) -> Int? {
        withUnsafeBufferPointer { scores in places.first { scores[$0] >= threshold } }
    }
}
