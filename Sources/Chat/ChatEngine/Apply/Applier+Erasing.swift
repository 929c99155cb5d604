import ChatModel
import LSMTree

/// Taking what a message said out of all rows.
extension Applier {
    /// Erases the next messages of a deleted account. A command looks at a bounded part of the
    /// conversation, so that the shard's other work goes on in between.
    func eraseMessages(_ conversation: ConversationID, of user: UserID) throws {
        guard var head = try rows.head(conversation) else { return }
        let key = KeySchema.erasedUpTo(conversation, user)
        var seq = try rows.row(.conversations, key, UInt64.self) ?? 0
        let (before, last) = (head.seq, min(head.seq, seq &+ 1_000))
        while seq < last, head.seq - before < 100 {
            seq += 1
            let stored = try rows.existingEntry(conversation, seq)
            guard stored.entry.from == user, case .message(let message) = stored.entry.body,
                !message.isErased
            else { continue }
            _ = try erase(stored, message, by: user, cid: nil, &head)
        }
        rows.put(.conversations, key, seq == before ? head.seq : seq)
    }

    func erase(
        _ stored: StoredEntry, _ message: Message, by user: UserID, cid: ClientMessageID?,
        _ head: inout HeadRow
    ) throws -> Entry {
        let conversation = stored.entry.conversation
        try eraseTraces(of: stored.entry, message, keepingText: false, isTallied: true)
        let entry = append(
            .erase(target: stored.entry.seq), from: user, cid: cid, to: conversation, &head,
            hears: try audience(conversation))
        replace(stored, by: message.erased(by: entry.seq))
        noteChange(conversation, &head)
        return entry
    }

    /// Erases a message or its files, and appends no entry; false when it has nothing to erase.
    /// One that has nothing but files is erased with them.
    ///
    /// - Parameters:
    ///   - revision: the entry that will tell of it, if any.
    ///   - isTallied: false if all before it goes too, so that no count will begin below it.
    func scrub(
        _ stored: StoredEntry, onlyFiles: Bool, revision: EntrySequence?, isTallied: Bool = true
    ) throws -> Bool {
        guard case .message(var message) = stored.entry.body, !message.isErased,
            !onlyFiles || message.content.hasMedia
        else { return false }
        let keepsText = onlyFiles && message.content.hasWords
        try eraseTraces(of: stored.entry, message, keepingText: keepsText, isTallied: isTallied)
        // The revision of a message that stays is the start of its chain of edits.
        message.content.media = []
        replace(stored, by: keepsText ? message : message.erased(by: revision ?? message.revision))
        return true
    }

    func replace(_ stored: StoredEntry, by message: Message) {
        var entry = stored.entry
        entry.body = .message(message)
        rows.put(
            .entries, KeySchema.entry(entry.conversation, entry.seq),
            EntryCodec.encode(entry, edits: stored.edits))
    }

    /// All that the rows beside its own know of a message.
    private func eraseTraces(
        of entry: Entry, _ message: Message, keepingText: Bool, isTallied: Bool
    ) throws {
        let (conversation, target) = (entry.conversation, entry.seq)
        try forget(entry, newest: message.revision, isErased: true)
        for blob in message.content.blobs {
            rows.delete(.media, KeySchema.shown(conversation, blob, at: target))
        }
        if keepingText { return }
        try reindex(entry, from: message, to: nil)
        if let thread = message.content.thread {
            try ThreadIndex(rows, conversation).remove(target, thread)
        }
        let history = KeySchema.history(conversation, target)
        let isHistory = try rows.get(.conversations, history) != nil
        if isTallied, !isHistory { try tally(uncounted: entry) }
        if !old.keepsWithdrawnText {
            // Nobody has it to read any more.
            rows.put(.conversations, KeySchema.erased(conversation, target), entry.from)
        }
        try eraseReactions(to: entry)
        try VoiceCallRules(self).eraseEnd(of: entry, message)
        let pin = KeySchema.pin(conversation, target)
        if try rows.get(.conversations, pin) != nil { rows.delete(.conversations, pin) }
        if isHistory { rows.delete(.conversations, history) }
    }

    private func eraseReactions(to message: Entry) throws {
        let (conversation, target) = (message.conversation, message.seq)
        let counted = KeySchema.reactions(conversation, to: target)
        guard try rows.get(.conversations, counted) != nil else { return }
        let prefix = KeySchema.ownReactions(conversation, to: target)
        var keys = [counted]
        try rows.scan(.conversations, prefix: prefix) { user, _ in
            keys.append(prefix + user)
            return true
        }
        for key in keys { rows.delete(.conversations, key) }
        try forgetReactions(to: message)
    }

    /// Takes what a message has said so far out of the rows beside its own: out of its edit
    /// entries, newest first along their chain, which ``Limits/editsPerMessage`` bounds, and, when
    /// it is erased, out of the hashes by which repeats are known. All are read before the first is
    /// written.
    func forget(_ message: Entry, newest: EntrySequence, isErased: Bool) throws {
        let (conversation, target) = (message.conversation, message.seq)
        let nothing = MessageContent(text: "")
        var edits: [(key: [UInt8], value: [UInt8])] = []
        var entries = [message]
        var seq = newest
        while seq != target {
            let stored = try rows.existingEntry(conversation, seq)
            let key = KeySchema.entry(conversation, seq)
            guard case .edit(target, let content) = stored.entry.body, stored.previous < seq,
                stored.previous >= target
            else {
                throw EngineError.corruptRow(
                    keyspace: Keyspace.entries.rawValue, key: key,
                    found: "not an edit of entry \(target)")
            }
            // An earlier edit went on from here.
            if content == nothing, !isErased { break }
            entries.append(stored.entry)
            if content != nothing {
                var entry = stored.entry
                entry.body = .edit(target: target, content: nothing)
                edits.append((key, EntryCodec.encode(entry, previous: stored.previous)))
            }
            seq = stored.previous
        }
        let hashes =
            isErased && !old.keepsWithdrawnText ? try entries.compactMap(forgetHash(of:)) : []
        for (key, value) in edits { rows.put(.entries, key, value) }
        for (key, row) in hashes { rows.put(.dedup, key, row) }
    }

    /// The row that knows an entry by a hash of what its sender wrote, without the hash; nil when
    /// there is none that still counts.
    private func forgetHash(of entry: Entry) throws -> (key: [UInt8], row: DedupRow)? {
        guard let cid = entry.cid, let head = try rows.hot(entry.conversation)?.head else {
            return nil
        }
        let author = Author(user: entry.from, cid: cid)
        guard var row = try rows.dedup(entry.conversation, head, author, atMs: innerMs),
            row.seq == entry.seq
        else { return nil }
        row.contentHash = DedupRow.forgotten
        return (KeySchema.dedup(entry.conversation, author, isShort: row.isShort), row)
    }
}

extension Message {
    fileprivate func erased(by revision: EntrySequence) -> Message {
        Message(
            content: content.erased, editedAtMs: editedAtMs, isErased: true,
            revision: revision)
    }
}
