// Lists of senders and flags in place of the columns. A column costs one look per document that is
// found by other means, a list costs its own length: whichever is less.
extension SegmentPlanner {
    /// Senders that may lead together.
    static let sendersMax = 16
    /// Below so many documents the columns are asked without a look at the lists.
    static let worthwhile = 64
    /// A sender's documents lie in runs, in the few conversations where they write, and another
    /// list passes a run in one step. So this many of them cost about as much as one of a word.
    static let senderRun: Int = 32

    /// Documents that are as one part of a filter asks.
    private struct Condition {
        /// Which flag; nil: the senders.
        var flag: DocumentFlags?
        /// A document must be in one of these.
        var lists: [TermPostings]
        var documents: Int { SegmentPlanner.documents(lists) }
        /// What walking the lists costs, in documents of a word.
        var cost: Int { flag == nil ? documents / SegmentPlanner.senderRun : documents }

        /// Whether ranking all of these documents costs less than ranking by the words' bounds,
        /// which work the better the more documents pass. At these limits both ways take about as
        /// long in real chat. A flag's documents are scattered, so they weigh more.
        func isNarrow(in reader: SegmentReader) -> Bool {
            let (weight, all) = (flag == nil ? documents : 4 * documents, reader.documentCount)
            return weight < all / 16 || weight < 400 * all / max(1, documents)
        }
    }

    /// Lets lists of the matcher's filter lead, the cheapest first, where they cost less than what
    /// leads without them, which is at most `rarest` documents.
    func lead(_ matcher: inout SegmentMatcher, rarest: Int) throws(SearchError) {
        if rarest < Self.worthwhile { return }
        var rarest = rarest
        for condition in try Self.conditions(matcher.filter, reader) where condition.cost < rarest {
            let lists = condition.lists
            switch lists.count {
            case 0: matcher.isEmpty = true
            case 1: matcher.cursors.append(PostingsCursor(lists[0], in: reader))
            default:
                matcher.groups.append(
                    ListGroup(asking: lists, documents: condition.documents, in: reader))
            }
            if let flag = condition.flag {
                matcher.filter.drop(flag)
            } else {
                matcher.filter.dropSenders()
                matcher.senderList = lists.first?.list
            }
            matcher.isLedByFilter = true
            rarest = condition.cost
        }
    }

    /// The lists for ``RankedFilterLists``; nil when the words had better lead.
    static func rankedLists(
        _ filter: DocumentFilter, _ terms: SegmentTerms, _ reader: SegmentReader
    ) throws(SearchError) -> [TermPostings]? {
        if filter.flags == 0, filter.senders == nil { return nil }
        let rarest = min(terms.documents, filter.span)
        guard rarest >= worthwhile, let condition = try conditions(filter, reader).first else {
            return nil
        }
        return condition.cost < rarest && condition.isNarrow(in: reader) ? condition.lists : nil
    }

    /// The cheapest first.
    private static func conditions(
        _ filter: DocumentFilter, _ reader: SegmentReader
    ) throws(SearchError) -> [Condition] {
        var conditions: [Condition] = []
        for flag in DocumentFlags.each where filter.flags & flag.rawValue != 0 {
            let found = try reader.find(.flag(flag))
            conditions.append(Condition(flag: flag, lists: found.map { [$0] } ?? []))
        }
        if let senders = filter.senders, senders.count <= sendersMax {
            var lists: [TermPostings] = []
            for sender in senders {
                if let found = try reader.find(.sender(reader.sender(Int(sender)))) {
                    lists.append(found)
                }
            }
            conditions.append(Condition(flag: nil, lists: lists))
        }
        conditions.sort { $0.cost < $1.cost }
        return conditions
    }

    /// The lists of all documents that a filter lets through; nil when the lists alone do not say.
    static func terms(of filter: SearchFilter) -> [FilterTerm]? {
        guard filter.conversationSpans == nil, filter.spans == nil,
            filter.times == 0...UInt64.max
        else { return nil }
        if let senders = filter.senders {
            guard filter.flags.isEmpty, senders.count <= sendersMax else { return nil }
            return senders.map { .sender($0) }
        }
        return DocumentFlags.each.contains(filter.flags) ? [.flag(filter.flags)] : nil
    }
}
