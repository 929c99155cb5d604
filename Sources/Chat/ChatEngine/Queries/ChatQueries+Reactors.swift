import Bytes
package import ChatModel
import LSMTree

/// Who has reacted to a message.
extension ChatQueries {
    /// Part of those who have reacted, ascending by id. It is nil unless the asker is a member who
    /// may read the entry. The cursor is the first user of the next part.
    package func reactors(
        to seq: EntrySequence, in conversation: ConversationID, asker: UserID,
        cursor: String? = nil, limit: Int? = nil
    ) throws -> ListView<ReactorView>? {
        guard let sight = try view.sight(of: asker, in: conversation), !sight.hasLeft,
            sight.stretches.contains(seq)
        else { return nil }
        let first = cursor.flatMap { UserID($0) }
        guard cursor == nil || first != nil else {
            throw ServiceError.invalid("cursor", "is not one of ours")
        }
        var list = ListView<ReactorView>(items: [], cursor: nil)
        try view.scan(
            .conversations, from: KeySchema.ownReactions(conversation, by: first, to: seq),
            to: KeySchema.ownReactions(conversation, to: seq + 1), isReversed: false
        ) { key, value in
            guard let user = UserID(bytes: key.suffix(16)) else { return true }
            guard list.items.count < clamp(limit) else {
                list.cursor = user.description
                return false
            }
            let row: OwnReactionsRow = try view.row(.conversations, key, value: value)
            list.items.append(ReactorView(user: user, emoji: row.emoji))
            return true
        }
        return list
    }
}
