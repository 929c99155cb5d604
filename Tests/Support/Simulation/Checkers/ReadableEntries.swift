package import ChatModel

/// What somebody may read of a conversation, by its log alone: what was said while they were a
/// member, and, if the history was open when they came, what had been said since it was opened.
package struct ReadableEntries {
    /// Ascending.
    package private(set) var ranges: [ClosedRange<EntrySequence>] = []
    /// Where the present membership began; nil: they are no member.
    package private(set) var since: EntrySequence?

    /// - Parameter founders: the members before the log says more.
    package init(of user: UserID, _ entries: [Entry], founders: [UserID]) {
        since = founders.contains(user) ? 1 : nil
        var openSince: EntrySequence?
        for entry in entries {
            switch entry.body {
            case .settings(_, .openHistory(let isOpen)): openSince = isOpen ? entry.seq : nil
            case .membership(user, .joined, _) where since == nil:
                if let openSince, openSince < entry.seq {
                    ranges.append(openSince...(entry.seq - 1))
                }
                since = entry.seq
            case .membership(user, .left, _), .membership(user, .removed, _):
                if let since { ranges.append(since...entry.seq) }
                since = nil
            default: break
            }
        }
        if let since { ranges.append(since...EntrySequence.max) }
    }

    /// Whether an entry is among them.
    package func contains(_ seq: EntrySequence) -> Bool { ranges.contains { $0.contains(seq) } }

    /// Whether they may read a message as it is: one that was changed after they left is shown as
    /// erased.
    package func shows(_ entry: Entry) -> Bool {
        guard case .message(let message) = entry.body else { return false }
        return !message.isErased && contains(entry.seq)
            && ranges.contains { message.revision <= $0.upperBound }
    }
}
