/// Which entries a page has. The literal `true` stands for all, and `false` leaves out the replies.
package struct EntryFilter: Equatable, Sendable, ExpressibleByBooleanLiteral {
    /// Every entry.
    package static let all: EntryFilter = EntryFilter()

    /// False leaves out the replies that only their threads show.
    package var hasReplies: Bool
    /// False leaves out edits, erasures, reactions and expiries, whose effects the messages show.
    package var hasChanges: Bool

    package init(hasReplies: Bool = true, hasChanges: Bool = true) {
        (self.hasReplies, self.hasChanges) = (hasReplies, hasChanges)
    }

    package init(booleanLiteral hasReplies: Bool) { self.init(hasReplies: hasReplies) }
}
