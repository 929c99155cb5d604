package import ChatModel

/// A ``Command`` by which a conversation's leader keeps its members' lists up to date.
package enum FeedCommand: Equatable, Sendable {
    /// Tells a user's list that they joined or left a conversation.
    case touchFeed(user: UserID, touch: FeedTouch)
    /// Clears the dirty marks that are worked off up to `change`.
    case clearWork(conversation: ConversationID, work: WorkKind, change: UInt64)

    func define(_ visitor: inout CommandVisitor) throws {
        switch self {
        case .touchFeed(let user, let touch):
            visitor.fields(kind: 13, user, touch)
            try visitor.rule(in: .of(user), since: 1, .routine) {
                try FeedRules($0).touchFeed(user, touch)
            }
        case .clearWork(let conversation, let work, let change):
            visitor.fields(kind: 14, conversation, work, change)
            try visitor.rule(in: .of(conversation), since: 1, .urgent) {
                try FeedRules($0).clearWork(conversation, work, change: change)
            }
        }
    }
}
