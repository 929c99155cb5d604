/// What relevance needs to know of the documents that may be read. Indexes that score by the sum of
/// theirs give scores that can be compared.
package struct WordFrequencies: Equatable, Sendable {
    /// How many documents there are.
    package var documents = 0
    /// Their words, all together.
    package var length = 0
    /// How many of them have each word.
    package var counts: [[UInt8]: Int] = [:]

    package init() {}

    /// Adds those of other documents.
    package mutating func add(_ other: Self) {
        documents += other.documents
        length += other.length
        counts.merge(other.counts, uniquingKeysWith: +)
    }
}

extension SearchSnapshot {
    /// Counts the words of a request within its spans, as far as its work allows.
    package func frequencies(for request: SearchRequest) throws(SearchError) -> WordFrequencies {
        var parts: [Part] = []
        for entry in entries where entry.summary.mayHave(request.filter.spans) {
            parts.append(try entry.open())
        }
        var budget = SegmentMatcher.Budget(left: request.workMax)
        return try Relevance(request.expression, parts, request.filter.spans, &budget).frequencies
    }
}
