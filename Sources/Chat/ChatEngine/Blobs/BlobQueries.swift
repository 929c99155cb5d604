import Bytes
package import ChatModel
import LSMTree

/// Who may have which file.
package struct BlobQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// What is kept about an upload, or nil.
    package func blob(_ blob: BlobID) throws -> BlobRecord? {
        try view.row(.media, KeySchema.blob(blob), BlobRecord.self)
    }

    /// The name of a file as it is shown at a place now, empty for a thumbnail and for a picture
    /// of a user or a group; nil when it is not shown there, or not any more.
    package func name(of record: BlobRecord, at place: MediaPlace) throws -> String? {
        switch place {
        case .message(let conversation, let seq):
            guard case .message(let message)? = try view.entry(conversation, seq)?.entry.body else {
                return nil
            }
            guard message.content.blobs.contains(record.blob),
                try view.get(.conversations, KeySchema.deletion(conversation)) == nil
            else { return nil }
            return message.content.media.first { $0.blob == record.blob }?.name ?? ""
        case .group(let conversation):
            return try ConversationRules.groupProfile(view, conversation).picture == record.blob
                ? "" : nil
        case .profile(let user):
            let picture = try self.chat.user(user).flatMap { BlobID($0.avatar) }
            return picture == record.blob && record.uploader == user ? "" : nil
        }
    }

    /// Whether the uploader may load a file without naming a message: until one that showed it is
    /// erased or their account is deleted, and then as everybody who is shown it in another.
    package func mayLoad(_ user: UserID?, _ blob: BlobID) throws -> Bool {
        let isOrphan = try self.blob(blob).map { try chat.account($0.uploader).isDeleted } ?? false
        if !isOrphan, try view.get(.media, KeySchema.retired(blob)) == nil { return true }
        return try user.map { try isShown(blob, to: $0) } ?? false
    }

    /// The files that the sender uploaded for a message that a user is about to erase; none when
    /// the user may not erase it. Throws when there is no such message.
    package func mediaOfErasure(
        _ conversation: ConversationID, _ seq: EntrySequence, by user: UserID
    ) throws -> [BlobID] {
        guard let member = try view.anyMember(conversation, user),
            let entry = try view.entry(conversation, seq)?.entry,
            member.left == nil || entry.from == user
        else { throw ServiceError(.notFound, "no such message") }
        let mayErase = entry.from == user || member.role >= .admin
        return mayErase && member.stretches(upTo: seq).contains(seq) ? try uploads(for: entry) : []
    }

    /// The files of a message that its sender uploaded.
    package func uploads(for entry: Entry) throws -> [BlobID] {
        guard case .message(let message) = entry.body else { return [] }
        try chat.prefetch(message.content.blobs, blob)
        return try message.content.blobs.filter {
            // The row of an upload may not have arrived here yet.
            try blob($0).map { $0.uploader == entry.from } ?? true
        }
    }

    /// Whether a user may put a blob into a message: they uploaded it, or an entry they may read
    /// shows it. Throws while one that they are shown waits for its pardon.
    package func mayAttach(_ user: UserID, _ blob: BlobID) throws -> Bool {
        guard let record = try self.blob(blob) else { return false }
        if try BlobRules.fate(view, blob)?.isKept == false {
            if try isShown(blob, to: user) { throw ServiceError.lookUpExpired }
            return false
        }
        return try record.uploader == user || isShown(blob, to: user)
    }

    private func isShown(_ blob: BlobID, to user: UserID) throws -> Bool {
        let (parts, isPartial) = try chat.gather(ShownQuestion(user: user, blob: blob))
        if parts.contains(where: { !$0.isEmpty }) { return true }
        if isPartial { throw RemoteError.silent }
        return false
    }

    /// Looks through the user's conversations.
    func answer(_ question: ShownQuestion) throws -> [ConversationID] {
        let (user, blob) = (question.user, question.blob)
        var found: [ConversationID] = []
        try chat.list.scanList(of: user) { conversation, _ in
            let readable = try view.sight(of: user, in: conversation)?.stretches.ranges ?? []
            for range in readable where found.isEmpty {
                try view.scan(
                    .media, from: KeySchema.shown(conversation, blob, at: range.lowerBound),
                    to: KeySchema.shown(conversation, blob, at: range.upperBound &+ 1),
                    isReversed: false
                ) { _, _ in
                    found = [conversation]
                    return false
                }
            }
            return found.isEmpty
        }
        return found
    }
}
