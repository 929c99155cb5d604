package import ChatModel
import LSMTree

/// What the chores of a deleted account would do, counted before it is deleted.
package struct DeletionQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// One part looks at about so many entries and conversations.
    private static var previewRowsMax: UInt64 { 20_000 }

    /// The next part of the count. The cursor is a conversation, and the last seq counted in it.
    package func deletionPreview(
        of user: UserID, erasesMessages: Bool, cursor: String?
    ) throws -> DeletionPreview {
        var (preview, left) = (DeletionPreview(), Self.previewRowsMax)
        func visit(_ id: ConversationID, after counted: EntrySequence?) throws -> Bool {
            guard let (head, member) = try chat.place(of: user, in: id) else { return true }
            if counted == nil, head.kind == .group, member.left == nil { preview.groups += 1 }
            let areNotes = head.kind == .direct && head.memberCount == 1
            let start = try counted ?? view.row(.conversations, KeySchema.erasedUpTo(id, user)) ?? 0
            let first = erasesMessages || areNotes ? min(start, head.seq) : head.seq
            let last = min(head.seq, first + left)
            if first < last { try count((first + 1)...last, in: id, of: user, &preview) }
            // A conversation's own rows cost about as much as ten entries, if they are here.
            let cost =
                chat.isLocal(id.slot)
                ? 10 : Self.previewRowsMax / UInt64(ChatQueries<View>.remoteStepsMax)
            left -= min(left, last - first + cost)
            if left == 0 { preview.cursor = "\(id)_\(last)" }
            return left > 0
        }
        var resumed: ConversationID?
        if let parts = cursor?.split(separator: "_") {
            guard parts.count == 2, let id = ConversationID(parts[0]), let seq = UInt64(parts[1])
            else { throw ServiceError.invalid("cursor", "is not one of ours") }
            guard try visit(id, after: seq) else { return preview }
            resumed = id
        }
        try chat.list.scanList(of: user, after: resumed, limit: .max) { id, _ in
            try visit(id, after: nil)
        }
        return preview
    }

    private func count(
        _ seqs: ClosedRange<EntrySequence>, in id: ConversationID, of user: UserID,
        _ preview: inout DeletionPreview
    ) throws {
        let isExempt = try RetentionRow.read(view, id).choice.isExempt
        try view.scan(
            .entries, from: KeySchema.entry(id, seqs.lowerBound),
            to: KeySchema.entry(id, seqs.upperBound + 1), isReversed: false
        ) { key, value in
            guard try EntryCodec.isMessage(value, from: user),
                case .message(let message) = try StoredEntry(key: key, value: value).entry.body,
                !message.isErased
            else { return true }
            preview.messages += 1
            preview.files += message.content.media.count
            if isExempt { preview.exempt[id.description, default: 0] += 1 }
            return true
        }
    }
}
