import ChatEngine
import ChatModel
import Testing

extension World {
    /// Changes a message, with a client id that was not used before.
    @discardableResult
    mutating func submit(_ change: MessageChange, by user: UserID, in conversation: ConversationID)
        throws -> CommandResult
    {
        let author = Author(user: user, cid: Make.cid(nowMs))
        nowMs += 1
        return try run(.message(in: conversation, peer: nil, by: author, change))
    }

    /// Sends a message that names or answers somebody, and gives its seq.
    @discardableResult
    mutating func write(
        by user: UserID, to conversation: ConversationID, naming users: [UserID] = [],
        answering seq: EntrySequence? = nil
    ) throws -> EntrySequence {
        let content = MessageContent(text: "hello", replyTo: seq, mentions: users)
        guard case .sent(let sent) = try submit(.send(content), by: user, in: conversation) else {
            throw Stop()
        }
        return sent.seq
    }

    /// The seqs of all unread mentions, read in small pages.
    func unreadMentions(of user: UserID, in conversation: ConversationID) throws -> [EntrySequence]
    {
        var seqs: [EntrySequence] = []
        while let page = try ask.mentions.mentions(
            in: conversation, asker: user, anchor: seqs.last.map(PageAnchor.after), limit: 3)
        {
            seqs += page.entries.map(\.seq)
            if !page.hasMore { break }
        }
        return seqs
    }

    /// Does one step of the search for earlier mentions, as a leader would; false after the last.
    mutating func searchEarlierMentions() throws -> Bool {
        let commands = try ask.oldData.nextMentionStep(
            in: Slot(rawValue: 0)...Slot(rawValue: 0x3FFF))
        return try run(commands).allSatisfy { $0 == .done } && !commands.isEmpty
    }
}
