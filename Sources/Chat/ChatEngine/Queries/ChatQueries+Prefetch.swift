import ChatModel
import LSMTree

extension ChatQueries {
    /// Reads the rows that applying a message or a mark will read, to have them in the caches.
    /// Other commands are too rare to matter.
    package func touchRows(of command: Command) throws {
        switch command {
        case .held(_, let inner): try touchRows(of: inner)
        case .message(let conversation, _, let author, let change):
            guard let head = try touchSeat(of: author.user, in: conversation) else { return }
            _ = try view.dedup(conversation, head, author, atMs: 0)
            let target: EntrySequence? =
                switch change {
                case .send(let content): content.replyTo
                case .edit(let seq, _), .erase(let seq), .annotate(let seq, _): seq
                }
            if let target { _ = try view.get(.entries, KeySchema.entry(conversation, target)) }
        case .mark(let conversation, let user, _, let read),
            .markPart(let conversation, let user, .conversation(_, let read)):
            guard let head = try touchSeat(of: user, in: conversation), read < head.seq else {
                return
            }
            _ = try view.get(.entries, KeySchema.entry(conversation, read))
        default: break
        }
    }

    private func touchSeat(of user: UserID, in conversation: ConversationID) throws -> HeadRow? {
        guard let head = try view.head(conversation) else { return nil }
        _ = try view.get(.conversations, KeySchema.member(conversation, user))
        _ = try view.get(.conversations, KeySchema.marks(conversation, user))
        return head
    }
}
