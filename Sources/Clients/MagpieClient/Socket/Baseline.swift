internal import ChatModel

/// Where the conversations stood that the client does not follow yet. Everything after that is
/// news, also if it was written while the client was between two sockets.
struct Baseline {
    /// The clocks of nodes may differ by this much before a new entry is taken for an old one.
    private static let skewMs: Milliseconds = 3_600_000

    private var heads: [ConversationID: EntrySequence] = [:]
    /// The first list is complete, so a conversation that it lacks began later.
    private var isComplete = false
    private var sinceMs = Milliseconds.max

    /// Takes a part of the list of changed conversations.
    mutating func note(_ views: [ChangedView], isLastPart: Bool, atMs: Milliseconds) {
        sinceMs = min(sinceMs, atMs)
        for view in views where heads[view.conversation] == nil && (!isComplete || view.hasLeft) {
            heads[view.conversation] = view.head
        }
        if isLastPart { isComplete = true }
    }

    /// Remembers how far a conversation was delivered when the client stopped following it.
    mutating func keep(_ conversation: ConversationID, at seq: EntrySequence) {
        heads[conversation] = seq
    }

    /// True for an entry from before the first list, such as an import brings.
    func isHistory(_ entry: Entry) -> Bool { entry.atMs < sinceMs - min(sinceMs, Self.skewMs) }

    /// The last entry that is no news; nil while that is unknown.
    func head(of conversation: ConversationID) -> EntrySequence? {
        heads[conversation] ?? (isComplete ? 0 : nil)
    }
}
