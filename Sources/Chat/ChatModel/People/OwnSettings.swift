package import Bytes

/// What a user has set for themselves in a conversation. As a change, nil keeps.
package struct OwnSettings: Equatable, PortableRecord {
    /// Their devices stay quiet until then.
    package var mutedUntilMs: Milliseconds?
    /// At the top of their list.
    package var isPinned: Bool?
    /// Out of their list.
    package var isArchived: Bool?
    /// Shown as unread, whatever their marks say.
    package var isMarkedUnread: Bool?
    /// Text that they have not sent yet.
    package var draft: String?
    /// When the draft was last edited, so that the later of two devices' drafts can win.
    package var draftAtMs: Milliseconds?
    /// The name of the section of their list in which it stands; empty for none.
    package var section: String?
    /// The messages that they have saved, ascending. In a change: those to add.
    package var saved: [EntrySequence] = []
    /// Only in a change: the messages that are no longer saved.
    package var unsaved: [EntrySequence] = []
    /// The message from which they want to read again; 0 for none.
    package var unreadFrom: EntrySequence?
    /// Counts the changes of their marks in threads and on mentions, so that their other devices
    /// ask again; 0 in a change.
    package var marksRevision: UInt64 = 0
    /// Counts the changes, so that devices keep the newest; 0 in a change.
    package var revision: UInt64 = 0

    /// Most saved messages of one user in one conversation.
    package static let savedMax = 1_000

    /// Whether it has a section or saved messages.
    package var isSorting: Bool { section != nil || !saved.isEmpty || !unsaved.isEmpty }

    package init() {}

    /// These settings after a change.
    package func merging(_ change: OwnSettings) -> OwnSettings {
        var after = self
        after.mutedUntilMs = change.mutedUntilMs ?? mutedUntilMs
        after.isPinned = change.isPinned ?? isPinned
        after.isArchived = change.isArchived ?? isArchived
        after.isMarkedUnread = change.isMarkedUnread ?? isMarkedUnread
        after.draft = change.draft ?? draft
        if after.draft != draft { after.draftAtMs = change.draftAtMs }
        after.section = change.section ?? section
        after.unreadFrom = change.unreadFrom ?? unreadFrom
        if !change.saved.isEmpty || !change.unsaved.isEmpty {
            after.saved = Set(saved + change.saved).subtracting(change.unsaved).sorted()
        }
        if after != self { after.revision &+= 1 }
        return after
    }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("mutedUntilMs", &mutedUntilMs, shown: \.?.asTime)
        try coder.field("isPinned", &isPinned)
        try coder.field("isArchived", &isArchived)
        try coder.field("isMarkedUnread", &isMarkedUnread)
        try coder.field("draft", &draft, shown: \.?.asText)
        try coder.field(&revision)
        guard coder.goesOn(if: draftAtMs ?? 0 > 0 || isSorting || hasMarks) else { return }
        try coder.field("draftAtMs", &draftAtMs, as: .zeroForNil(), shown: \.?.asTime)
        guard coder.goesOn(if: isSorting || hasMarks) else {
            return try coder.require(draftAtMs != nil, "end of own settings")
        }
        try coder.field("section", &section, shown: \.?.asText)
        try coder.field("saved", &saved)
        try coder.field(&unsaved)
        guard coder.goesOn(if: hasMarks) else {
            return try coder.require(isSorting, "end of own settings")
        }
        try coder.field("unreadFrom", &unreadFrom)
        try coder.field("marksRevision", &marksRevision, shown: \.unlessZero)
        try coder.require(hasMarks, "end of own settings")
        coder.show(["revision": revision])
    }

    private var hasMarks: Bool { unreadFrom != nil || marksRevision > 0 }
}
