import Bytes
import ChatModel

/// What tells a repeated change of messages from another one under the same client message id.
struct SendDigest {
    let conversation: ConversationID
    let author: Author
    /// XXH3 over what the sender chose, seeded by the row's key: equal content under two ids has
    /// two hashes.
    let contentHash: UInt64

    init(_ conversation: ConversationID, _ author: Author, _ change: MessageChange) {
        self.conversation = conversation
        self.author = author
        var writer = ByteWriter(capacity: (change.content?.text.utf8.count ?? 0) + 64)
        change.writeChoice(to: &writer)
        let seed = Checksum.xxh3(KeySchema.dedup(conversation, author))
        contentHash = Checksum.xxh3(writer.bytes, seed: seed)
    }
}

extension RowView {
    /// The answer to an earlier try, or nil when there was none that counts any more at `nowMs`.
    /// Throws `conflict` when the id was used for other content, as far as that is still known.
    func recall(_ digest: SendDigest, atMs nowMs: Milliseconds) throws -> Sent? {
        let key = KeySchema.dedup(digest.conversation, digest.author)
        guard let row: DedupRow = try row(.dedup, key), row.expiryMs > nowMs else { return nil }
        guard [digest.contentHash, DedupRow.forgotten].contains(row.contentHash) else {
            throw ServiceError(.conflict, "cid: was used for other content")
        }
        return Sent(
            conversation: digest.conversation, seq: row.seq, m: row.m, atMs: row.atMs,
            cid: digest.author.cid, isDuplicate: true)
    }
}
