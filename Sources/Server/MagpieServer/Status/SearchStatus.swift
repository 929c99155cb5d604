import ChatSearch

/// The search index in the words of `/status` and `/metrics`.
struct SearchStatus: Codable {
    struct Indexing: Codable {
        let shard: UInt32
        let slotsDone: Int
        let slots: Int
    }

    let documents: QuotedInteger
    let segments: Int
    let bytes: QuotedInteger
    let openedBytes: QuotedInteger
    let deadDocuments: QuotedInteger
    let tail: Int
    let merging: Bool
    let indexing: [Indexing]

    init(_ report: SearchReport) {
        documents = QuotedInteger(report.documents)
        segments = report.segments
        bytes = QuotedInteger(report.bytes)
        openedBytes = QuotedInteger(report.openedBytes)
        deadDocuments = QuotedInteger(report.deadDocuments)
        tail = report.tailEvents
        merging = report.isMerging
        indexing = report.indexing.map {
            Indexing(shard: $0.shard, slotsDone: $0.slotsDone, slots: $0.slots)
        }
    }

    /// Lines of the Prometheus format.
    static func metrics(_ report: SearchReport) -> String {
        var lines = MetricLines()
        lines.add("search_documents", "Messages in segments of the search index.", report.documents)
        lines.add("search_segments", "Segments of the search index.", report.segments)
        lines.add("search_bytes", "Bytes of segments, on the disk.", report.bytes)
        lines.add(
            "search_opened_bytes",
            "Bytes of segments that were used since the start: what is mapped.",
            report.openedBytes)
        lines.add(
            "search_dead_documents", "Messages of segments that were edited or erased since.",
            report.deadDocuments)
        lines.add(
            "search_tail", "Changes that the search index has in memory alone.", report.tailEvents)
        lines.add(
            "search_shards_indexing", "Shards whose search index is being made anew.",
            report.indexing.count)
        return lines.text
    }
}
