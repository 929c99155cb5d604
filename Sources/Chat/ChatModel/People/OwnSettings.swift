package import Bytes

/// What a user has set for themselves in a conversation. As a change, nil keeps.
package struct OwnSettings: Equatable, Sendable {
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

    /// Nothing is set.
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

    /// Reads what ``write(to:)`` appended.
    package init(from reader: inout ByteReader) throws(DecodeError) {
        mutedUntilMs = try reader.readOptionalVarint()
        isPinned = try reader.readOptionalFlag()
        isArchived = try reader.readOptionalFlag()
        isMarkedUnread = try reader.readOptionalFlag()
        draft = try reader.readOptionalText()
        revision = try reader.readVarint()
        if reader.remaining == 0 { return }
        let atMs = try reader.readVarint()
        draftAtMs = atMs > 0 ? atMs : nil
        if reader.remaining == 0, atMs > 0 { return }
        section = try reader.readOptionalText()
        saved = try reader.readVarints()
        unsaved = try reader.readVarints()
        let isLong = reader.remaining > 0
        if isLong {
            (unreadFrom, marksRevision) = (try reader.readOptionalVarint(), try reader.readVarint())
        }
        guard isLong ? hasMarks : isSorting else {
            throw .invalid(offset: reader.offset - 1, what: "end of own settings")
        }
    }

    /// Appends their bytes, which end a command or a row.
    package func write(to writer: inout ByteWriter) {
        writer.write(optionalVarint: mutedUntilMs)
        for flag in [isPinned, isArchived, isMarkedUnread] { writer.write(optionalFlag: flag) }
        writer.write(optionalText: draft)
        writer.write(varint: revision)
        if draftAtMs ?? 0 > 0 || isSorting || hasMarks { writer.write(varint: draftAtMs ?? 0) }
        guard isSorting || hasMarks else { return }
        writer.write(optionalText: section)
        writer.write(varints: saved)
        writer.write(varints: unsaved)
        guard hasMarks else { return }
        writer.write(optionalVarint: unreadFrom)
        writer.write(varint: marksRevision)
    }

    private var hasMarks: Bool { unreadFrom != nil || marksRevision > 0 }
}
