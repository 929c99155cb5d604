/// A filter in the numbers of one segment.
struct DocumentFilter {
    private let reader: SegmentReader
    /// Stretches of documents that may pass, ascending; empty when `passesNone`.
    private var ranges: [Range<UInt32>] = []
    private var range = 0
    /// Spans that were not worth turning into ranges: a document is asked for them last.
    private var spans: SpanCursor = SpanCursor()
    /// Numbers of senders, ascending, that a document is asked for; nil: anybody.
    private(set) var senders: [UInt64]?
    /// Flags that it is asked for.
    private(set) var flags: UInt8 = 0
    /// Times that pass. The lowest rises as better hits are known.
    private var low: UInt64 = 0
    private var high = UInt64.max
    /// The lowest time of the request: below it nothing counts.
    private var requestLow: UInt64 = 0
    /// True when documents were passed over only because better hits are known.
    private(set) var hasSkipped = false

    init(_ reader: SegmentReader) {
        self.reader = reader
        ranges = [0..<UInt32(reader.documentCount)]
    }

    /// True when no document can pass.
    var passesNone: Bool {
        ranges.isEmpty || senders?.isEmpty == true || low > high
            || low > reader.summary.maxTime || high < reader.summary.minTime
    }

    /// True when no document is too new to pass.
    var reachesNewest: Bool { high >= reader.summary.maxTime }

    /// Narrows it.
    ///
    /// - Parameters:
    ///   - candidates: how many documents the search will offer at most; nil if it needs all that
    ///     pass.
    ///   - readable: the documents of the filter's spans, if they are known.
    mutating func narrow(
        _ filter: SearchFilter, candidates: Int? = nil, readable: [Range<UInt32>]? = nil
    ) {
        requestLow = max(requestLow, filter.times.lowerBound)
        low = max(low, requestLow)
        high = min(high, filter.times.upperBound)
        flags |= filter.flags.rawValue
        if let wanted = filter.senders {
            let numbers = wanted.compactMap { reader.senderIndex($0).map { UInt64($0) } }
            senders = senders.map { $0.filter(numbers.contains) } ?? numbers
        }
        if let wanted = filter.conversationSpans { narrow(to: wanted, candidates) }
        guard let wanted = filter.spans else { return }
        if let readable { ranges = intersection(readable) } else { narrow(to: wanted, candidates) }
    }

    private mutating func narrow(to wanted: [SearchSpan], _ candidates: Int?) {
        if let candidates, spans.admitsAll,
            SpanCursor.isWorth(wanted.count, candidates: min(candidates, span), in: reader)
        {
            spans = SpanCursor(wanted)
        } else {
            ranges = intersection(reader.ranges(of: wanted))
        }
    }

    /// Asks no document for its sender any more: a list sees to it.
    mutating func dropSenders() { senders = nil }

    /// Asks no document for a flag any more: a list sees to it.
    mutating func drop(_ flag: DocumentFlags) { flags &= ~flag.rawValue }

    private func intersection(_ other: [Range<UInt32>]) -> [Range<UInt32>] {
        var result: [Range<UInt32>] = []
        var (left, right) = (0, 0)
        while left < ranges.count, right < other.count {
            let common = ranges[left].clamped(to: other[right])
            if !common.isEmpty { result.append(common) }
            if ranges[left].upperBound < other[right].upperBound { left += 1 } else { right += 1 }
        }
        return result
    }

    /// Excludes documents older than `time`, because better hits are known.
    mutating func raise(to time: UInt64) { low = max(low, time) }

    /// Excludes documents newer than `time`, because they are on an earlier page.
    mutating func lower(to time: UInt64) { high = min(high, time) }

    /// Makes ready for documents from `document` on, which may be below those before.
    mutating func rewind(to document: UInt32) {
        var low = 0
        var high = ranges.count
        while low < high {
            let middle = (low + high) / 2
            if ranges[middle].upperBound <= document { low = middle + 1 } else { high = middle }
        }
        range = low
    }

    /// From the first document that may pass to the last.
    var hull: Range<UInt32> {
        (ranges.first?.lowerBound ?? 0)..<(ranges.last?.upperBound ?? 0)
    }

    /// True for one stretch that is not the whole segment, such as a conversation.
    var isOneStretch: Bool { ranges.count == 1 && ranges[0].count < reader.documentCount }

    /// Documents in the ranges.
    var span: Int { ranges.reduce(0) { $0 + $1.count } }

    /// The first document at or above `document` and below `limit` in a stretch whose times may
    /// pass, or ``PostingsCursor/end``.
    @inline(__always)
    mutating func candidate(
        from document: UInt32, below limit: UInt32 = PostingsCursor.end
    ) -> UInt32 {
        var document = spans.refused.contains(document) ? spans.refused.upperBound : document
        while true {
            while range < ranges.count, ranges[range].upperBound <= document { range &+= 1 }
            if range >= ranges.count { return PostingsCursor.end }
            document = max(document, ranges[range].lowerBound)
            if document >= limit { return PostingsCursor.end }
            let stop = min(limit, ranges[range].upperBound)
            repeat {
                let highest = reader.blockMaxTime(of: document)
                let lowest = reader.blockMinTime(of: document)
                if highest >= low, lowest <= high { return document }
                if lowest <= high, highest >= requestLow { hasSkipped = true }
                document = (document | 127) &+ 1
            } while document < stop
        }
    }

    /// True when a document of a stretch passes.
    @inline(__always)
    mutating func passes(_ document: UInt32) -> Bool {
        if flags != 0, reader.flags(document) & flags != flags { return false }
        if let senders, !Self.contains(senders, reader.senderIndex(document)) { return false }
        if low > reader.blockMinTime(of: document) || high < reader.blockMaxTime(of: document) {
            let time = reader.time(document)
            if time < low || time > high {
                if time <= high, time >= requestLow { hasSkipped = true }
                return false
            }
        }
        return spans.admits(document, in: reader)
    }

    @inline(__always)
    private static func contains(_ sorted: [UInt64], _ number: UInt64) -> Bool {
        if sorted.count == 1 { return sorted[0] == number }
        let index = SegmentReader.lowerIndex(sorted.count, from: 0) { sorted[$0] < number }
        return index < sorted.count && sorted[index] == number
    }
}
