package import ChatModel

/// What an import has brought so far.
package struct ImportQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// The seq that an imported message became; nil when it has not come.
    package func imported(
        _ cid: ClientMessageID, into conversation: ConversationID
    ) throws -> EntrySequence? {
        try ImportRules.imported(view, conversation, cid)
    }

    /// Those of `users` who are members. With `beforeLastImport`, only those who were already when
    /// the last imported message came.
    package func present(
        _ users: [UserID], in group: ConversationID, beforeLastImport: Bool
    ) throws -> [UserID] {
        let lastSeq =
            beforeLastImport ? try ImportsRow.read(view, group)?.lastSeq ?? 0 : EntrySequence.max
        try chat.prefetch(in: group, users) { try view.member(group, $0) }
        return try users.filter { user in
            try view.member(group, user).map { $0.joinedSeq <= lastSeq } ?? false
        }
    }

    /// Marks behind a run of imported messages, for those members who have nothing unread before.
    package func marks(
        of members: [UserID], pastImported run: (first: ClientMessageID, last: ClientMessageID),
        in conversation: ConversationID
    ) throws -> [Command] {
        guard let first = try ImportRules.imported(view, conversation, run.first),
            let last = try ImportRules.imported(view, conversation, run.last)
        else { return [] }
        let m = try view.messageNumber(conversation, at: first)
        try chat.prefetchMarks(in: conversation)
        return try members.compactMap { user in
            guard let member = try view.member(conversation, user),
                case let marks = try view.marks(conversation, user, member), marks.readM + 1 >= m
            else { return nil }
            guard marks.threads == nil else {
                // They may have unread replies below their mark.
                return .markPart(
                    conversation: conversation, user: user,
                    .conversation(delivered: last, read: last))
            }
            return .mark(conversation: conversation, user: user, delivered: last, read: last)
        }
    }
}
