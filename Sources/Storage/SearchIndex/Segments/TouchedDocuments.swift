/// Documents of which earlier versions die.
struct TouchedDocuments: Sendable {
    private struct Touched: Sendable {
        let key: DocumentKey
        /// The hash of its conversation.
        let hash: UInt64
        /// When it was said; nil: not known.
        let time: UInt64?
    }

    private var documents: [Touched] = []

    /// Adds one. A document's time is the same in all of its versions.
    mutating func append(_ key: DocumentKey, time: UInt64?) {
        documents.append(
            Touched(key: key, hash: ConversationSummary.hash(key.conversation), time: time))
    }

    /// Kills them where a segment has them. It is opened only when it may have one of them: most of
    /// what is committed is new, and newer than most segments.
    func kill(
        in segment: SegmentHandle, _ dead: inout DeadDocuments
    ) throws(SearchError) {
        let summary = segment.summary
        let times = summary.minTime...summary.maxTime
        var reader: SegmentReader?
        for touched in documents
        where touched.time.map({ times.contains($0) }) ?? true
            && summary.conversations.mayHave(hash: touched.hash)
        {
            if reader == nil { reader = try segment.open() }
            if let document = reader?.find(touched.key) { _ = dead.insert(document) }
        }
    }
}
