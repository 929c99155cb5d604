package import ChatModel
import LSMTree

/// Messages with what a bot is told of their surroundings.
extension BotQueries {
    /// A message names so many of those who have reacted.
    private static var reactorsMax: Int { 50 }
    /// A root counts the authors of so many of its replies.
    private static var countedRepliesMax: Int { 1_000 }

    /// A message and the root of its thread, which may be the message itself. Nil unless a program
    /// may read the message, or a reply to it.
    package func stamps(of seq: EntrySequence, in conversation: ConversationID, for program: UserID)
        throws -> (message: MessageStamp, root: MessageStamp)?
    {
        guard let sight = try view.sight(of: program, in: conversation),
            let rootSeq = try view.root(of: seq, in: conversation, sight.stretches),
            let message = try stamp(of: seq, in: conversation),
            let root = try stamp(of: rootSeq, in: conversation)
        else { return nil }
        return (message, root)
    }

    /// Whether a program means the message that has `stamp`. A dropped message has no time of its
    /// own left, but only that of the last entry that was dropped with it.
    package func isNamed(_ stamp: MessageStamp, by named: MessageStamp, in id: ConversationID)
        throws -> Bool
    {
        let (own, other) = (stamp.atMs / 1_000, named.atMs / 1_000)
        return try own == other || other < own && view.entry(id, stamp.seq) == nil
    }

    /// Whether an author has used an id in a conversation, while that is remembered.
    package func hasUsed(_ author: Author, in conversation: ConversationID) throws -> Bool {
        try seq(under: author, in: conversation) != nil
    }

    /// The message that was sent under an id, while that is remembered and it is not erased.
    package func message(sentAs author: Author, in conversation: ConversationID) throws
        -> EntrySequence?
    {
        guard let seq = try seq(under: author, in: conversation),
            case .message(let message)? = try view.entry(conversation, seq)?.entry.body
        else { return nil }
        return message.isErased ? nil : seq
    }

    /// Nil for an entry that is no message, or an erased one.
    func botMessage(_ entry: Entry, for bot: UserID) throws -> BotMessage? {
        guard case .message(let message) = entry.body, !message.isErased,
            let author = try chat.user(entry.from)
        else { return nil }
        var found = BotMessage(
            stamp: MessageStamp(seq: entry.seq, atMs: entry.atMs), author: author, message: message)
        if !message.content.mentions.isEmpty {
            // `@everybody` mentions people whom the text does not name.
            let tags = UserName.tags(in: message.content.text)
            found.mentioned = try message.content.mentions.compactMap { try chat.user($0) }
                .filter { tags.contains($0.username) }
        }
        found.root = try root(of: entry)
        found.rootAuthor = try found.root.flatMap {
            try writer(of: $0.seq, in: entry.conversation, for: bot)
        }
        found.isOnlyInThread = message.content.isHiddenReply
        if message.reactions.isEmpty { return found }
        let others = try chat.reactors(
            to: entry.seq, in: entry.conversation, asker: bot, limit: Self.reactorsMax)
        for reaction in message.reactions where reaction.isMine {
            found.reactors[reaction.emoji] = [bot]
        }
        for other in others?.items ?? [] where other.user != bot {
            for emoji in other.emoji { found.reactors[emoji, default: []].append(other.user) }
        }
        return found
    }

    /// Nil for a message that is erased, or that the bot may not read.
    private func writer(of seq: EntrySequence, in conversation: ConversationID, for bot: UserID)
        throws -> UserID?
    {
        guard let sight = try view.sight(of: bot, in: conversation), sight.stretches.contains(seq),
            let entry = try view.entry(conversation, seq)?.entry,
            case .message(let message) = sight.shown(entry).body
        else { return nil }
        return message.isErased ? nil : entry.from
    }

    /// The same messages, and the roots among them with their replies.
    func withReplies(_ messages: [BotMessage], in conversation: ConversationID, for bot: UserID)
        throws -> [BotMessage]
    {
        let threads = try chat.threads.threads(
            of: messages.map(\.stamp.seq), in: conversation, asker: bot)
        try chat.prefetch(in: conversation, threads) {
            try writerCount(of: $0, in: conversation, for: bot)
        }
        return try messages.map { message in
            guard let thread = threads.first(where: { $0.root == message.stamp.seq }) else {
                return message
            }
            var root = message
            root.replies = BotMessage.Replies(
                count: thread.replyCount,
                latest: MessageStamp(seq: thread.lastSeq, atMs: thread.lastAtMs),
                writers: thread.writers,
                writerCount: try writerCount(of: thread, in: conversation, for: bot))
            return root
        }
    }

    private func writerCount(
        of thread: ThreadView, in conversation: ConversationID, for bot: UserID
    )
        throws -> Int
    {
        guard let sight = try view.sight(of: bot, in: conversation) else { return 0 }
        var (writers, looked): (Set<UserID>, Int) = ([], 0)
        try view.scanReplies(
            to: thread.root, in: conversation,
            sight.stretches.parts(of: 0..<thread.lastSeq + 1), isReversed: true
        ) { _, reply in
            writers.insert(reply.sender)
            looked += 1
            return looked < Self.countedRepliesMax
        }
        return writers.count
    }

    /// See ``BotMessage/root``.
    func root(of entry: Entry) throws -> MessageStamp? {
        try entry.body.thread.flatMap { try stamp(of: $0.root, in: entry.conversation) }
    }

    /// Nil beyond the log.
    func stamp(of seq: EntrySequence, in conversation: ConversationID) throws -> MessageStamp? {
        guard let head = try view.head(conversation),
            let entry = try view.entry(conversation, seq)?.entry
                ?? view.dropped(conversation, around: seq)?.entry(conversation, seq)
        else { return nil }
        return MessageStamp(
            seq: seq, atMs: try chat.times(of: conversation, head).shown(entry.atMs, of: seq))
    }

    private func seq(under author: Author, in conversation: ConversationID) throws -> EntrySequence?
    {
        guard let head = try view.head(conversation) else { return nil }
        return try view.dedup(conversation, head, author, atMs: 0)?.seq
    }
}
