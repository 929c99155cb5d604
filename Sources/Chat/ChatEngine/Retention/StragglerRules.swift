import Bytes
import ChatModel
import LSMTree

/// An imported message that is older than one before it. Expiry from the beginning of its
/// conversation would reach it too late, so an index by time finds it.
struct Straggler {
    /// So many expire by one command. Each takes an entry of its own.
    static let countMax = 100

    /// In inner time.
    let sentMs: Milliseconds
    let seq: EntrySequence

    /// The oldest stragglers up to an inner time: all of them, or those that have files.
    static func oldest(
        _ view: some RowView,
        _ conversation: ConversationID, ofFiles: Bool, sentUpTo lastMs: Milliseconds
    ) throws -> [Straggler] {
        var found: [Straggler] = []
        let prefix = KeySchema.stragglers(conversation, ofFiles: ofFiles)
        try view.scan(.conversations, prefix: prefix) { rest, _ in
            guard let sentMs = OrderedKey.integer(UInt64.self, in: rest, at: 0), sentMs <= lastMs,
                let seq = OrderedKey.integer(UInt64.self, in: rest, at: 8)
            else { return false }
            found.append(Straggler(sentMs: sentMs, seq: seq))
            return found.count < Straggler.countMax
        }
        return found
    }
}

/// The index of stragglers, and their expiry.
struct StragglerRules: Rules {
    let applier: Applier

    /// Indexes the next entries up to the last imported one. Retention asks for this, and not the
    /// import: so it also covers imports of earlier levels, and costs nothing where all is kept.
    func indexImports(in conversation: ConversationID, _ retention: RetentionRow) throws {
        guard var imports = try ImportsRow.read(rows, conversation) else { return }
        imports.indexedSeq = max(imports.indexedSeq, retention.textSeq)
        if let seqs = RetentionRow.stretch(after: imports.indexedSeq, upTo: imports.lastSeq) {
            let times = try SendingTimes(of: seqs, in: conversation, rows, now: (stampMs, innerMs))
            for seq in seqs {
                let entry = try rows.existingEntry(conversation, seq).entry
                guard case .message(let message) = entry.body else { continue }
                let found = Straggler(sentMs: times.innerMs(of: entry), seq: seq)
                imports.newestMs = max(imports.newestMs, found.sentMs)
                guard found.sentMs < imports.newestMs, !message.isErased else { continue }
                for ofFiles in message.content.media.isEmpty ? [false] : [false, true] {
                    let key = KeySchema.straggler(conversation, ofFiles: ofFiles, found)
                    rows.put(.conversations, key, [])
                }
            }
            imports.indexedSeq = seqs.upperBound
        }
        rows.put(.conversations, KeySchema.imports(conversation), imports)
    }

    /// Erases the first stragglers up to a time, or their files. An expiry entry would tell clients
    /// that all before them is gone too, so each message gets an erase entry.
    func expireImports(
        sentUpTo ms: Milliseconds, ofFiles: Bool, in conversation: ConversationID,
        _ head: inout HeadRow
    ) throws {
        // With the time of its last entry, the conversation keeps its place in every client's list.
        let nowMs = stampMs
        stampMs = min(head.lastAtMs, nowMs)
        defer { stampMs = nowMs }
        for due in try Straggler.oldest(rows, conversation, ofFiles: ofFiles, sentUpTo: ms) {
            for index in ofFiles ? [true] : [false, true] {
                rows.delete(.conversations, KeySchema.straggler(conversation, ofFiles: index, due))
            }
            let stored = try rows.existingEntry(conversation, due.seq)
            guard case .message(let message) = stored.entry.body, !message.isErased else {
                continue
            }
            if !ofFiles || !message.content.hasWords {
                _ = try applier.erase(stored, message, by: .server, cid: nil, &head)
            } else if try applier.scrub(stored, onlyFiles: true, revision: nil) {
                applier.events.append(.entries(conversation, due.seq...due.seq, audience: nil))
                applier.noteChange(conversation, &head)
            }
        }
    }
}
