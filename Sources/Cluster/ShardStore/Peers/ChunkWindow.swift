/// The chunks of a snapshot that are sent ahead of the receiver's questions.
///
/// One chunk for each round trip would be 6 MB a second at 80 ms. Each question confirms what lies
/// before its cursor, and widens the window. A repeated question means a loss or a slow link, so
/// the window begins again with one chunk.
struct ChunkWindow {
    private static let chunksMax = 8

    /// Where each unconfirmed chunk begins.
    private var sent: [SnapshotCursor] = []
    /// Nil at the end of a range.
    private var unsent: SnapshotCursor?
    private var width = 1

    /// Where the next chunk begins, if one may be sent now.
    var next: SnapshotCursor? { sent.count < width ? unsent : nil }

    mutating func noteAsked(_ cursor: SnapshotCursor) {
        let confirmed = cursor == unsent ? sent.count : sent.firstIndex(of: cursor) ?? 0
        guard confirmed > 0 else { return (sent, unsent, width) = ([], cursor, 1) }
        sent.removeFirst(confirmed)
        width = min(Self.chunksMax, width + confirmed)
    }

    /// The ``next`` chunk was sent. `lastKey` is nil if no other is to follow unasked.
    mutating func noteSent(upTo lastKey: [UInt8]?) {
        guard var cursor = unsent.take() else { return }
        sent.append(cursor)
        guard let lastKey else { return }
        cursor.lastKey = lastKey
        unsent = cursor
    }
}
