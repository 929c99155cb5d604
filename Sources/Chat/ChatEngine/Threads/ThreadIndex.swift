import Bytes
import ChatModel
import LSMTree

/// Writes the rows of a conversation's threads. A reply writes a fixed number of them, however many
/// people follow it, and a plain message writes none. See docs/decisions/0068-threads.md.
struct ThreadIndex {
    private let rows: RowTransaction
    private let conversation: ConversationID

    init(_ rows: RowTransaction, _ conversation: ConversationID) {
        (self.rows, self.conversation) = (rows, conversation)
    }

    // MARK: Replies

    /// Enters the newest reply of the conversation, and returns whether it begins its thread.
    @discardableResult
    func add(_ entry: Entry, isImported: Bool) throws -> Bool {
        guard case .message(let message) = entry.body, let link = message.content.thread else {
            return false
        }
        try extendRuns(by: entry.seq, link)
        if message.isErased { return false }
        var thread = try rows.thread(link.root, in: conversation) ?? ThreadRow()
        if thread.replyCount > 0 {
            delete(KeySchema.activeThread(conversation, at: thread.lastSeq))
        }
        (thread.replyCount, thread.lastSeq) = (thread.replyCount + 1, entry.seq)
        put(KeySchema.thread(conversation, link.root), thread)
        put(KeySchema.activeThread(conversation, at: entry.seq), link.root)
        let reply = ReplyRow(
            sender: entry.from, atMs: entry.atMs, isAlsoInConversation: link.isAlsoInConversation,
            isImported: isImported)
        put(KeySchema.reply(conversation, link.root, entry.seq), reply)
        if link.isAlsoInConversation {
            put(KeySchema.shownReply(conversation, entry.seq), link.root)
            try tally(reply, at: entry.seq, in: link.root, isRemoved: false)
        }
        return thread.replyCount == 1
    }

    /// Takes out a reply that is erased. It stays in its run, as its tombstone stays in the log.
    func remove(_ seq: EntrySequence, _ link: ThreadLink) throws {
        let key = KeySchema.reply(conversation, link.root, seq)
        guard let reply: ReplyRow = try rows.row(.conversations, key),
            var thread = try rows.thread(link.root, in: conversation)
        else { return }
        delete(key)
        if link.isAlsoInConversation {
            delete(KeySchema.shownReply(conversation, seq))
            try tally(reply, at: seq, in: link.root, isRemoved: true)
        }
        guard thread.replyCount <= 1 else {
            thread.replyCount -= 1
            return put(KeySchema.thread(conversation, link.root), thread)
        }
        delete(KeySchema.thread(conversation, link.root))
        delete(KeySchema.activeThread(conversation, at: thread.lastSeq))
        var users: [UserID] = []
        try rows.scan(.conversations, prefix: KeySchema.threadMarks(conversation, link.root)) {
            rest, _ in
            if let user = UserID(bytes: [UInt8](rest)) { users.append(user) }
            return true
        }
        for user in users {
            delete(KeySchema.threadMark(conversation, link.root, user))
            delete(KeySchema.followed(conversation, user, link.root))
        }
    }

    private func tally(
        _ shown: ReplyRow, at seq: EntrySequence, in root: EntrySequence, isRemoved: Bool
    ) throws {
        guard !shown.isImported, let start = try IndexStartRow.read(rows, conversation) else {
            return
        }
        for size in Uncounted<RowTransaction>.blockSizes {
            let after = (seq - 1) / size * size
            guard after >= start.talliesAfter else { continue }
            let key = KeySchema.shownTally(conversation, size: size, after: after)
            var tally = try rows.row(.conversations, key) ?? ShownTally()
            tally.change(root, shown.sender, isRemoved: isRemoved)
            if tally.count == 0 { delete(key) } else { put(key, tally) }
        }
    }

    /// Forgets the runs that end among entries which are dropped.
    func dropRuns(_ seqs: ClosedRange<EntrySequence>) throws {
        guard try ReplyRuns(rows, conversation) != nil else { return }
        var ends: [EntrySequence] = []
        try rows.scan(Range(seqs), keyed: { KeySchema.run(conversation, upTo: $0) }) {
            (seq, _: ReplyRun) in
            ends.append(seq)
            return true
        }
        for seq in ends { delete(KeySchema.run(conversation, upTo: seq)) }
    }

    /// The newest run also tells that the conversation has threads, so it may be empty.
    private func extendRuns(by seq: EntrySequence, _ link: ThreadLink) throws {
        let key = KeySchema.newestRun(conversation)
        let newest: ReplyRun? = try rows.row(.conversations, key)
        var run = newest ?? ReplyRun(seqs: seq..<seq, countBefore: 0, oldestRoot: link.root)
        guard !link.isAlsoInConversation else {
            if newest == nil { put(key, run) }
            return
        }
        if run.seqs.upperBound != seq {
            if let last = run.seqs.last { put(KeySchema.run(conversation, upTo: last), run) }
            run = ReplyRun(
                seqs: seq..<seq, countBefore: run.countBefore + UInt64(run.seqs.count),
                oldestRoot: link.root)
        }
        (run.seqs, run.oldestRoot) = (run.seqs.lowerBound..<seq + 1, min(run.oldestRoot, link.root))
        put(key, run)
    }

    // MARK: Followers

    /// Enters a new reply. Its sender and those whom it calls follow from here on, and with the
    /// first reply so do those of the root.
    func addAndFollow(_ entry: Entry, _ head: HeadRow, isImported: Bool) throws {
        guard let root = entry.body.thread?.root else { return }
        var users = try involved(in: entry, head)
        if try add(entry, isImported: isImported) {
            users += try involved(in: rows.existingEntry(conversation, root).entry, head)
        }
        try follow(root, users, after: entry.seq - 1, head)
    }

    /// Makes people who are members follow a thread, unless they do already.
    func follow(
        _ root: EntrySequence, _ users: [UserID], after seq: EntrySequence, _ head: HeadRow
    ) throws {
        for user in users {
            var mark = try ThreadMarkRow.read(
                rows, of: user, inThread: root, conversation, head.kind)
            guard mark.followsAfter == nil, let member = try rows.member(conversation, user),
                member.program == nil
            else { continue }
            mark.followsAfter = seq
            put(mark, of: user, in: root)
        }
    }

    func put(_ mark: ThreadMarkRow, of user: UserID, in root: EntrySequence) {
        put(KeySchema.threadMark(conversation, root, user), mark)
        let key = KeySchema.followed(conversation, user, root)
        if mark.followsAfter == nil { delete(key) } else { rows.put(.conversations, key, []) }
    }

    /// The sender of a message, whom it quotes, and whom it names one by one.
    private func involved(in entry: Entry, _ head: HeadRow) throws -> [UserID] {
        guard case .message(let message) = entry.body else { return [] }
        let named = message.content.namesEverybody(of: head) ? [] : message.content.mentions
        return [entry.from] + [message.replyToUser].compactMap(\.self) + named
    }

    private func put(_ key: [UInt8], _ row: some StoredRow) { rows.put(.conversations, key, row) }
    private func delete(_ key: [UInt8]) { rows.delete(.conversations, key) }
}

extension MessageContent {
    /// Clients turn `@everybody` into a list of all members. Where the text is encrypted, only the
    /// length of that list tells.
    func namesEverybody(of head: HeadRow) -> Bool {
        let count = UInt64(mentions.count)
        if count == 0 || isEncrypted { return count > 1 && count + 1 >= head.memberCount }
        // ASCII alone is folded, since replicas may know different versions of Unicode.
        let folded = text.utf8.map { (0x41...0x5A).contains($0) ? $0 + 0x20 : $0 }
        return folded.contains(Array("@everybody".utf8))
    }
}

extension ThreadMarkRow {
    /// A member's mark in a thread. In a direct conversation, both follow until they say otherwise.
    static func read(
        _ view: some RowView,
        of user: UserID, inThread root: EntrySequence, _ conversation: ConversationID,
        _ kind: ConversationKind
    ) throws -> ThreadMarkRow {
        try view.row(.conversations, KeySchema.threadMark(conversation, root, user))
            ?? ThreadMarkRow(followsAfter: kind == .direct ? 0 : nil)
    }
}
