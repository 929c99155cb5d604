/// Collects what happened to documents since the last commit, in memory, and writes it as a
/// segment.
///
/// It numbers terms, conversations and senders as they come, and keeps the words of each document
/// in their order. When the segment is written, only what is distinct is sorted. Documents are
/// dealt to their conversations and words to their terms by counting: that is faster than growing a
/// list per term, and a later version of a document or its removal simply wins over an earlier one.
package struct SegmentBuilder: Sendable {
    /// One version of a document, or its removal.
    struct Event: Sendable {
        let seq: UInt64
        let time: UInt64
        /// Numbers in ``conversations`` and ``senders``.
        var conversation: UInt32
        var sender: UInt32
        /// Where its words stand.
        var words: Range<UInt32>
        let flags: DocumentFlags
        let lengthCode: UInt8
        let isRemoval: Bool
    }

    private(set) var events: [Event] = []
    private(set) var words: DocumentWords = DocumentWords()
    private(set) var conversations: TermTable = TermTable()
    private(set) var senders: TermTable = TermTable()
    private let memoryMax: Int
    // These are stored: for a getter, the compiler would copy the builder after each message.
    /// Versions and removals so far, several of one document included.
    package private(set) var eventCount: Int = 0
    /// Bytes of memory, also those that writing will take.
    package private(set) var memoryBytes: Int = 0
    /// True when it should be committed before more is added.
    package private(set) var isFull: Bool = false

    /// Takes documents until it needs about `memoryMax` bytes, half of which only writing takes.
    package init(memoryMax: Int) {
        self.memoryMax = memoryMax
    }

    /// True when nothing happened.
    package var isEmpty: Bool { events.isEmpty }

    /// Adds a document, or a new version of one, with the words that `fill` adds.
    package mutating func putWords(
        of document: SearchDocument, _ fill: (inout DocumentWords) -> Void
    ) {
        let first = UInt32(words.end)
        fill(&words)
        add(
            Event(
                seq: document.key.seq, time: document.time,
                conversation: conversations.number(of: document.key.conversation),
                sender: senders.number(of: document.sender), words: first..<UInt32(words.end),
                flags: document.flags, lengthCode: LengthCode.encode(words.closeDocument()),
                isRemoval: false))
    }

    /// Removes a document, which need not be there.
    package mutating func remove(_ key: DocumentKey) {
        add(
            Event(
                seq: key.seq, time: 0, conversation: conversations.number(of: key.conversation),
                sender: 0, words: 0..<0, flags: DocumentFlags(rawValue: 0), lengthCode: 0,
                isRemoval: true))
    }

    /// Forgets all that happened, and keeps the memory for what follows.
    package mutating func removeAll() {
        events.removeAll(keepingCapacity: true)
        words.removeAll()
        conversations.removeAll()
        senders.removeAll()
        (eventCount, memoryBytes, isFull) = (0, 0, false)
    }

    private mutating func add(_ event: Event) {
        events.append(event)
        eventCount = events.count
        let tables = words.terms.memoryBytes + conversations.memoryBytes + senders.memoryBytes
        memoryBytes = tables + words.end * 8 + eventCount * 96
        isFull =
            memoryBytes >= memoryMax || words.end >= 1 << 28
            || words.terms.count >= DocumentWords.termsMax / 2
    }

    /// What happened from one version or removal on, numbered as ``eventCount`` counts them.
    package func suffix(from first: Int) -> SegmentBuilder {
        if first == 0 { return self }
        var suffix = SegmentBuilder(memoryMax: memoryMax)
        suffix.events.reserveCapacity(events.count - first)
        for var event in events[first...] {
            let start = UInt32(suffix.words.end)
            suffix.words.append(event.words, of: words)
            event.words = start..<UInt32(suffix.words.end)
            event.conversation = suffix.conversations.number(
                of: conversations.id(event.conversation))
            if !event.isRemoval {
                event.sender = suffix.senders.number(of: senders.id(event.sender))
            }
            suffix.add(event)
        }
        return suffix
    }

    /// The documents whose versions in older segments are void, if no document of those segments is
    /// later than `time`. That leaves out nearly all new messages.
    func touched(until time: UInt64) -> TouchedDocuments {
        var touched = TouchedDocuments()
        for event in events where event.isRemoval || event.time <= time {
            touched.append(
                DocumentKey(conversation: conversations.id(event.conversation), seq: event.seq),
                time: event.isRemoval ? nil : event.time)
        }
        return touched
    }
}

/// A table numbers ids as words of 16 bytes, which have the order of the ids.
extension TermTable {
    fileprivate mutating func number(of id: SearchID) -> UInt32 {
        withUnsafeBytes(of: (id.high.bigEndian, id.low.bigEndian)) { number(of: $0) }
    }

    func id(_ number: UInt32) -> SearchID {
        let (high, low) = withBytes(number) { $0.loadUnaligned(as: (UInt64, UInt64).self) }
        return SearchID(high: UInt64(bigEndian: high), low: UInt64(bigEndian: low))
    }
}
