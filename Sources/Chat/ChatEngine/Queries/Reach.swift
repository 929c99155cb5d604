package import ChatModel

/// What somebody may read of several conversations.
package struct Reach {
    /// Ascending. The last span of a present member has no end.
    package var spans: [(conversation: ConversationID, seqs: ClosedRange<EntrySequence>)] = []
    /// Of some of the conversations, among them all that are encrypted or were left.
    package private(set) var sights: [Sight] = []
    /// False if there are too many conversations.
    package var isComplete: Bool

    package init(isComplete: Bool = true) { self.isComplete = isComplete }

    /// Adds a conversation at the end.
    package mutating func add(_ sight: Sight) {
        sights.append(sight)
        for seqs in sight.stretches.ranges {
            let isOpen = !sight.hasLeft && seqs.upperBound == sight.last
            spans.append((sight.conversation, isOpen ? seqs.lowerBound...(.max) : seqs))
        }
    }
}
