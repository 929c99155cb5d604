import ClusterModel

/// The chunks of a snapshot that are sent ahead of the receiver's questions.
///
/// One chunk for each round trip would be 6 MB a second at 80 ms. Each question confirms what lies
/// before its cursor, and widens the window. A repeated question means a loss or a slow link, so
/// the window begins again with one small chunk.
///
/// The receiver notices only whole chunks. So that it hears of the sender often on any line, a
/// chunk is as large as what the line has lately carried in half a second.
struct ChunkWindow {
    private static let chunksMax = 8
    private static let chunkSizes: ClosedRange<Int> = (32 << 10)...(512 << 10)
    private static let chunkMs: Int = 500

    /// How large the next chunk may be.
    private(set) var chunkBytes: Int = chunkSizes.lowerBound
    /// Where each unconfirmed chunk begins, and how large it was allowed to be.
    private var sent: [(cursor: SnapshotCursor, bytes: Int)] = []
    private var askedMs: Milliseconds = 0
    /// Nil at the end of a range.
    private var unsent: SnapshotCursor?
    private var width = 1

    /// Where the next chunk begins, if one may be sent now.
    var next: SnapshotCursor? { sent.count < width ? unsent : nil }

    mutating func noteAsked(_ cursor: SnapshotCursor, nowMs: Milliseconds) {
        let tookMs = max(1, Int(clamping: nowMs - exchange(&askedMs, with: nowMs)))
        let confirmed = cursor == unsent ? sent.count : sent.firstIndex { $0.cursor == cursor }
        if confirmed == 0 { chunkBytes = Self.chunkSizes.lowerBound }
        guard let confirmed, confirmed > 0 else { return (sent, unsent, width) = ([], cursor, 1) }
        let bytes = sent[confirmed - 1].bytes
        chunkBytes = max(
            Self.chunkSizes.lowerBound,
            min(Self.chunkSizes.upperBound, 2 * bytes, bytes * Self.chunkMs / tookMs))
        sent.removeFirst(confirmed)
        width = min(Self.chunksMax, width + confirmed)
    }

    /// The ``next`` chunk was sent. `lastKey` is nil if no other is to follow unasked.
    mutating func noteSent(upTo lastKey: [UInt8]?) {
        guard var cursor = unsent.take() else { return }
        sent.append((cursor, chunkBytes))
        guard let lastKey else { return }
        cursor.lastKey = lastKey
        unsent = cursor
    }
}
