import Bytes
import ChatModel

/// What tells a repeated change of messages from another one under the same client message id.
struct SendDigest {
    let conversation: ConversationID
    let author: Author
    /// XXH3 over what the sender chose, seeded by the row's key: equal content under two ids has
    /// two hashes. Nil for encrypted content, which has other bytes at each try.
    private let contentHash: UInt64?
    /// Of its row in the short form.
    let shortKey: [UInt8]

    init(
        _ conversation: ConversationID, _ author: Author, _ change: MessageChange,
        scratch writer: inout ByteWriter
    ) {
        self.conversation = conversation
        self.author = author
        shortKey = KeySchema.dedup(conversation, author, isShort: true)
        guard change.content?.isEncrypted != true else {
            contentHash = nil
            return
        }
        let seed = PartitionKey(conversation, author).withBytes { key in
            key.withUnsafeBytes { Checksum.xxh3($0) }
        }
        writer.removeAll()
        change.writeChoice(to: &writer)
        contentHash = writer.bytes.withUnsafeBytes { Checksum.xxh3(long: $0, seed: seed) }
    }

    /// What a row of one form keeps of the content.
    func keptHash(isShort: Bool) -> UInt64 {
        contentHash.map { DedupRow.kept($0, isShort: isShort) } ?? DedupRow.forgotten
    }
}

extension RowView {
    /// The answer to an earlier try, or nil when there was none that counts any more at `nowMs`.
    /// Throws `conflict` when the id was used for other content, as far as that is still known.
    ///
    /// - Parameter hasOnlyShortRows: what the conversation's head says.
    @inline(__always)
    func recall(
        _ digest: SendDigest, hasOnlyShortRows: Bool, atMs nowMs: Milliseconds
    ) throws -> Sent? {
        guard
            let row = try dedup(
                digest.conversation, digest.author, hasOnlyShortRows: hasOnlyShortRows,
                atMs: nowMs, shortKey: digest.shortKey)
        else { return nil }
        let (hash, unknown) = (digest.keptHash(isShort: row.isShort), DedupRow.forgotten)
        guard row.contentHash == hash || row.contentHash == unknown || hash == unknown else {
            throw ServiceError(.conflict, field: "cid", "was used for other content")
        }
        return Sent(
            conversation: digest.conversation, seq: row.seq, m: row.m, atMs: row.atMs,
            cid: digest.author.cid, isDuplicate: true)
    }

    /// The row of a client message id, if it still counts: nodes drop the others at times of their
    /// own.
    func dedup(
        _ conversation: ConversationID, _ head: HeadRow, _ author: Author, atMs nowMs: Milliseconds
    ) throws -> DedupRow? {
        try dedup(
            conversation, author, hasOnlyShortRows: head.hasOnlyShortDedup, atMs: nowMs,
            shortKey: KeySchema.dedup(conversation, author, isShort: true))
    }

    private func dedup(
        _ conversation: ConversationID, _ author: Author, hasOnlyShortRows: Bool,
        atMs nowMs: Milliseconds, shortKey: [UInt8]
    ) throws -> DedupRow? {
        func find(_ key: [UInt8]) throws -> DedupRow? {
            try row(.dedup, key, DedupRow.self).flatMap { $0.expiryMs > nowMs ? $0 : nil }
        }
        return try find(shortKey)
            ?? (hasOnlyShortRows ? nil : find(KeySchema.dedup(conversation, author)))
    }
}
