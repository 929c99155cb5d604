/// Tells whether single documents of a segment lie in some spans.
///
/// ``SegmentReader/ranges(of:)`` takes a step for each conversation, which for a member of
/// thousands costs more than the rest of a search. But only the few documents that would become
/// hits have to be asked about. Each answer holds for a range of documents, which is remembered.
struct SpanCursor {
    /// A look-up costs about as much as this many steps of ``SegmentReader/ranges(of:)``.
    private static let lookupSteps: Int = 6
    /// About as many documents become hits, if only for a while, before a page is complete.
    private static let hitsSeen: Int = 64

    private let spans: [SearchSpan]
    private var admitted: Range<UInt32>
    /// Documents that are known to lie outside the spans.
    private(set) var refused: Range<UInt32> = 0..<0
    /// The number of the last look-up's conversation, and that of its span.
    private var last: (conversation: Int, span: Int) = (0, 0)

    /// Admits every document.
    init() { (spans, admitted) = ([], 0..<PostingsCursor.end) }

    init(_ spans: [SearchSpan]) { (self.spans, admitted) = (spans, 0..<0) }

    var admitsAll: Bool { admitted.upperBound == PostingsCursor.end }

    /// Whether looking up the hits among `candidates` documents costs less than finding all ranges.
    static func isWorth(_ spans: Int, candidates: Int, in reader: SegmentReader) -> Bool {
        let steps = min(spans, reader.conversationCount)
        let lookups = min(candidates, hitsSeen * reader.conversationCount / max(1, steps))
        return lookups * lookupSteps < steps
    }

    @inline(__always)
    mutating func admits(_ document: UInt32, in reader: SegmentReader) -> Bool {
        admitted.contains(document) || !refused.contains(document) && lookUp(document, reader)
    }

    private mutating func lookUp(_ document: UInt32, _ reader: SegmentReader) -> Bool {
        if Int(document) < reader.firstDocument(last.conversation) { last = (0, 0) }
        let place = reader.conversationIndex(of: document, from: last.conversation)
        let id = reader.conversation(place)
        let first = SegmentReader.lowerIndex(spans.count, from: last.span) {
            spans[$0].conversation < id
        }
        last = (place, first)
        var end = reader.documentCount
        for index in first..<spans.count {
            guard spans[index].conversation == id else {
                end = reader.firstDocument(
                    reader.lowerConversation(spans[index].conversation, from: place))
                break
            }
            let range = reader.documents(of: place, seqs: spans[index].seqs)
            if range.contains(document) {
                admitted = range
                return true
            }
            if range.lowerBound > document {
                end = Int(range.lowerBound)
                break
            }
        }
        refused = document..<UInt32(end)
        return false
    }
}
