/// The spans of one keyspace that a read has fetched so far.
struct FetchedRows {
    /// They ascend, and none overlaps another.
    private var spans: [RowSpan] = []

    /// Adds the parts of a span that are new.
    mutating func add(_ span: RowSpan) {
        var rest = span
        while rest.lower.precedes(rest.upper) {
            let place = spans.partitionPoint { !rest.lower.precedes($0.upper) }
            guard place < spans.count, spans[place].lower.precedes(rest.upper) else {
                return spans.insert(rest, at: place)
            }
            var before = rest
            (before.upper, rest.lower) = (spans[place].lower, spans[place].upper)
            if before.lower.precedes(before.upper) { spans.insert(before, at: place) }
        }
    }

    /// What is left of a range from its first gap on.
    func gap(from lower: [UInt8], to upper: [UInt8]) -> (lower: [UInt8], upper: [UInt8])? {
        walk(from: lower, to: upper) { _, _, _ in true }
    }

    /// Passes on the spans that cover a range, from one end on, each with its part of the range.
    /// Returns what is left from the first gap on; nil without a gap, or once `body` returns false.
    func walk(
        from lower: [UInt8], to upper: [UInt8], isReversed: Bool = false,
        _ body: (RowSpan, _ lower: [UInt8], _ upper: [UInt8]) throws -> Bool
    ) rethrows -> (lower: [UInt8], upper: [UInt8])? {
        var (lower, upper) = (lower, upper)
        while lower.precedes(upper) {
            let place = spans.partitionPoint {
                isReversed ? $0.upper.precedes(upper) : !lower.precedes($0.upper)
            }
            guard place < spans.count, case let span = spans[place],
                isReversed ? span.lower.precedes(upper) : !lower.precedes(span.lower)
            else { return (lower, upper) }
            guard
                try body(
                    span, lower.precedes(span.lower) ? span.lower : lower,
                    span.upper.precedes(upper) ? span.upper : upper)
            else { break }
            if isReversed { upper = span.lower } else { lower = span.upper }
        }
        return nil
    }
}
