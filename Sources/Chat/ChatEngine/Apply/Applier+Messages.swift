import ChatModel
import LSMTree

/// Messages: send, edit, erase, and the memory that makes each happen once.
extension Applier {
    private static let noThread: ServiceError = .invalid("thread", "no such message")

    /// Most pinned messages of a conversation.
    static var pinsMax: Int { 100 }

    /// Does to messages what somebody asks for, once: a repeat gets the first answer.
    func change(
        _ conversation: ConversationID, peer: UserID?, by author: Author, _ change: MessageChange
    ) throws -> CommandResult {
        let digest = SendDigest(conversation, author, change, scratch: &scratch)
        let hot = try rows.hot(conversation)
        if let isShort = hot?.head.hasOnlyShortDedup,
            let earlier = try rows.recall(digest, hasOnlyShortRows: isShort, atMs: innerMs)
        {
            return .sent(earlier)
        }
        let entry: Entry? =
            switch change {
            case .send(let content):
                try send(content, by: author, to: conversation, hot, peer: peer)
            case .edit(let target, let content):
                try edit(conversation, by: author, target: target, content)
            case .erase(let target): try erase(conversation, by: author, target: target)
            case .annotate(let target, let annotation):
                try annotate(conversation, by: author, target: target, annotation)
            }
        if let entry { return .sent(remember(digest, entry)) }
        // There is no entry for the asker: it was so already, or they have left. The id is still
        // kept, or a late retry could undo a newer change. As a duplicate, the answer makes no
        // session wait for an entry, and it names the last one that they may read.
        let (head, member) = try presentOrFormer(author.user, in: conversation)
        let last = try rows.existingEntry(conversation, member.left?.seq ?? head.seq).entry
        var sent = remember(digest, last)
        sent.isDuplicate = true
        return .sent(sent)
    }

    private func send(
        _ content: MessageContent, by author: Author, to conversation: ConversationID,
        _ known: HotConversation?, peer: UserID?
    ) throws -> Entry {
        if known == nil, let peer {
            if let refusal = try rows.objection(toWriter: author.user, in: conversation) {
                throw refusal
            }
            try EncryptionRules(self).check(content, under: nil)
            try check(content, answering: Stretches())
            if content.isInThread { throw Self.noThread }
            try ConversationRules(self).openDirect(conversation, by: author.user, peer: peer)
        }
        guard let hot = try known ?? rows.hot(conversation) else { throw Self.noConversation }
        return try send(content, by: author, to: hot, &hot.head, isChecked: known == nil)
    }

    /// A copy of a head costs more than most rules, so this borrows the hot conversation's own.
    /// Nothing that it calls may ask the conversation for its head, and it changes the head only
    /// after the last check.
    private func send(
        _ content: MessageContent, by author: Author, to hot: HotConversation,
        _ head: inout HeadRow, isChecked: Bool
    ) throws -> Entry {
        let (conversation, user, isOnlyText) = (hot.id, author.user, content.isOnlyText)
        let member = try presentMember(user, of: hot, head)
        let isHiddenReply = !isOnlyText && content.isHiddenReply
        try admitWriter(user, member, in: conversation, head, isReply: isHiddenReply)
        var message = Message(content: content, revision: head.seq + 1)
        if !isChecked {
            try EncryptionRules(self).check(content, under: head.keyEpoch)
            if isOnlyText {
                try check(content, answering: nil)
            } else {
                try link(&message, in: conversation, member.stretches(upTo: head.seq))
            }
        }
        if !isOnlyText, let call = content.call {
            message.content.call = try VoiceCallRules(self).begin(call, by: user, member, hot, head)
        }
        if !member.hasTakenPart {
            RelationRules(self).takePart(user, member, in: conversation, head)
        }
        let audience = try audience(conversation)
        let entry = append(
            .message(consume message), from: user, cid: author.cid, to: conversation, &head,
            hears: audience)
        if try !old.countsOwnAsUnread || marks(conversation, user, member).readM + 1 == entry.m {
            try hot.changeMarks(of: user, member, rows) {
                $0.take(own: entry, isHiddenReply: isHiddenReply)
            }
        }
        if !isOnlyText { try indexParts(of: entry, sent: content, member, head) }
        let newcomers =
            head.m == 1 ? ConversationRules(self).listedByFirstMessage(head, audience) : []
        writeChange(conversation, &head, cameOrWent: newcomers)
        return entry
    }

    /// Writes the rows for the files, the mentions and the thread of a new message.
    private func indexParts(
        of entry: Entry, sent content: MessageContent, _ member: MemberRow, _ head: HeadRow
    ) throws {
        let conversation = entry.conversation
        for blob in content.blobs {
            rows.put(.media, KeySchema.shown(conversation, blob, at: entry.seq), [])
        }
        guard !old.lacksMentionIndex, case .message(let message) = entry.body else { return }
        try index(MentionRow.mentioned(rows, in: entry, message), mentionedIn: entry, by: entry.seq)
        if message.content.thread?.isAlsoInConversation == true {
            try startIndexes(of: conversation, at: entry.seq)
        }
        try ThreadIndex(rows, conversation).addAndFollow(entry, head, isImported: false)
        if !old.lacksThreads, let seq = content.replyTo ?? message.content.thread?.root {
            try markMention(at: seq, of: entry.from, member, in: conversation, head)
        }
    }

    /// Throws unless a member may send and edit.
    private func admitWriter(
        _ user: UserID, _ member: MemberRow, in conversation: ConversationID, _ head: HeadRow,
        isReply: Bool
    ) throws {
        let refusal =
            switch head.kind {
            case .direct:
                try rows.objection(
                    under: rows.hot(conversation)?.relation(of: user, rows), in: conversation)
            case .group:
                try rows.objection(toWriter: user, member, in: conversation, head, isReply: isReply)
            }
        if let refusal { throw refusal }
    }

    /// Checks a new message, and finds out whom it answers and in which thread it stands. An erased
    /// message may be answered: the reply and the erasure can cross. A dropped one has no sender.
    private func link(
        _ message: inout Message, in conversation: ConversationID, _ readable: Stretches
    ) throws {
        let content = message.content
        var thread = content.thread
        if let seq = thread?.root {
            guard let root = try rows.root(of: seq, in: conversation, readable) else {
                throw Self.noThread
            }
            thread?.root = root
        }
        // The root of a thread need not be readable.
        let quoted = content.replyTo == thread?.root ? nil : content.replyTo
        try check(content, answering: quoted == nil ? nil : readable)
        if !old.takesRepliesToAnyEntry, let quoted {
            let answered = try rows.existingEntry(conversation, quoted).entry
            guard answered.body.isMessage else {
                throw ServiceError.invalid("replyTo", "this entry is not a message")
            }
            message.replyToUser =
                !old.lacksThreads && answered.from == .server ? nil : answered.from
            // A client that knows no threads shows all replies in the conversation.
            thread =
                thread
                ?? answered.body.thread.map {
                    ThreadLink(root: $0.root, isAlsoInConversation: true)
                }
        }
        guard let thread else { return }
        message.content.thread = thread
        if !content.isEncrypted { message.content.replyTo = quoted ?? thread.root }
    }

    /// An edit gives a message new text and mentions. All else stands.
    private func edit(
        _ conversation: ConversationID, by author: Author, target: EntrySequence,
        _ content: MessageContent
    ) throws -> Entry {
        var (head, member) = try access(conversation, author.user)
        try admitWriter(author.user, member, in: conversation, head, isReply: true)
        let (stored, message) = try targetMessage(conversation, target, head, member)
        guard stored.entry.from == author.user else {
            throw ServiceError(.permissionDenied, "only the sender edits a message")
        }
        if head.letsMembersReply, !message.content.isHiddenReply {
            try admitWriter(author.user, member, in: conversation, head, isReply: false)
        }
        try EncryptionRules(self).check(content, under: head.keyEpoch)
        // Otherwise a message that the server has read would look as if it had not.
        guard !content.isEncrypted || message.content.isEncrypted else {
            throw ServiceError(.permissionDenied, "a message from before encryption is not edited")
        }
        guard stored.edits < limits.editsPerMessage else {
            throw ServiceError(
                .conflict, "the message was edited too often, \(stored.edits) times")
        }
        let edited = message.content.edited(to: content)
        try check(edited, answering: nil)
        return try rewrite(stored, message, to: edited, atMs: stampMs, cid: author.cid, &head)
    }

    /// Gives a message other content, and appends the entry that tells of it. Those who have left
    /// cannot read that entry, and so no longer see the message.
    func rewrite(
        _ stored: StoredEntry, _ before: Message, to edited: MessageContent, atMs: Milliseconds?,
        cid: ClientMessageID?, _ head: inout HeadRow
    ) throws -> Entry {
        var (stored, message) = (stored, before)
        let (conversation, target) = (stored.entry.conversation, stored.entry.seq)
        let isForgetting = !old.keepsWithdrawnText
        if isForgetting { try forget(stored.entry, newest: message.revision, isErased: false) }
        let entry = append(
            .edit(target: target, content: edited), from: stored.entry.from, cid: cid,
            to: conversation, &head, hears: try audience(conversation),
            previous: message.revision
        ) { told in
            var kept = told
            // The message says it; readers get it from there.
            if isForgetting { kept.body = .edit(target: target, content: MessageContent(text: "")) }
            return kept
        }
        try startIndexes(of: conversation, at: entry.seq)
        message.content = edited
        message.editedAtMs = atMs
        message.revision = entry.seq
        let named = try reindex(stored.entry, from: before, to: message)
        if let root = edited.thread?.root, !edited.namesEverybody(of: head) {
            try ThreadIndex(rows, conversation).follow(root, named, after: entry.seq, head)
        }
        stored.entry.body = .message(message)
        rows.put(
            .entries, KeySchema.entry(conversation, target),
            EntryCodec.encode(stored.entry, edits: stored.edits + 1))
        noteChange(conversation, &head)
        return entry
    }

    /// Nil when the asker has left, and so may not read the entry that tells of it.
    private func erase(
        _ conversation: ConversationID, by author: Author, target: EntrySequence
    ) throws -> Entry? {
        var (head, member) = try presentOrFormer(author.user, in: conversation)
        // Those who have left must not learn what became of other people's messages.
        if member.left != nil, try rows.entry(conversation, target)?.entry.from != author.user {
            throw ServiceError(.notFound, field: "target", "no such message of yours")
        }
        let (stored, message) = try targetMessage(conversation, target, head, member)
        let isModerator = head.kind == .group && member.role >= .admin
        guard stored.entry.from == author.user || isModerator else {
            throw ServiceError(.permissionDenied, "only the sender or an admin erases a message")
        }
        let entry = try erase(stored, message, by: author.user, cid: author.cid, &head)
        return member.left == nil ? entry : nil
    }

    /// As ``access(_:_:)``, but from level 3 on also for those who have left.
    func presentOrFormer(
        _ user: UserID, in conversation: ConversationID
    ) throws -> (head: HeadRow, member: MemberRow) {
        guard !old.shutsOutFormerMembers, let hot = try rows.hot(conversation),
            let member = try hot.member(user, rows),
            try rows.deletion(conversation, hot.head) == nil
        else { return try access(conversation, user) }
        return (hot.head, member)
    }

    /// Nil when there is nothing to change.
    private func annotate(
        _ conversation: ConversationID, by author: Author, target: EntrySequence,
        _ annotation: Annotation
    ) throws -> Entry? {
        var (head, member) = try access(conversation, author.user)
        if let refusal = try rows.objection(toWriter: author.user, in: conversation) {
            throw refusal
        }
        var (annotation, reactedTo): (Annotation, Entry?) = (annotation, nil)
        switch annotation {
        case .reaction(let emoji, let isRemoved):
            reactedTo = try targetMessage(conversation, target, head, member).0.entry
            try react(
                conversation, by: author.user, to: target, emoji, isRemoved: isRemoved,
                at: head.seq + 1)
        case .pin(let isRemoved):
            guard try pin(conversation, target, isRemoved: isRemoved, head, member) else {
                return nil
            }
        case .callEnd(let asked):
            guard let end = try VoiceCallRules(self).end(conversation, target, asked, head, member)
            else { return nil }
            annotation = .callEnd(end)
        }
        let entry = append(
            .annotation(target: target, annotation), from: author.user, cid: author.cid,
            to: conversation, &head, hears: try audience(conversation))
        if let reactedTo { try noteReaction(entry, to: reactedTo) }
        try startIndexes(of: conversation, at: entry.seq)
        noteChange(conversation, &head)
        return entry
    }

    /// Pins or unpins a message; false when it is so already.
    private func pin(
        _ conversation: ConversationID, _ target: EntrySequence, isRemoved: Bool, _ head: HeadRow,
        _ member: MemberRow
    ) throws -> Bool {
        guard head.kind == .direct || member.role >= .admin else {
            throw ServiceError(.permissionDenied, "only admins and owners pin and unpin messages")
        }
        do {
            _ = try targetMessage(conversation, target, head, member)
        } catch let error as ServiceError where error.code == .gone && isRemoved {
            // Erasing has unpinned it.
            return false
        }
        let key = KeySchema.pin(conversation, target)
        let isPinned = try rows.get(.conversations, key) != nil
        guard isPinned == isRemoved else { return false }
        if isRemoved {
            rows.delete(.conversations, key)
        } else if try ConversationRules.pins(rows, conversation).count < Self.pinsMax {
            rows.put(.conversations, key, [])
        } else {
            throw ServiceError(.conflict, "a conversation has at most \(Self.pinsMax) pins")
        }
        return true
    }

    /// The message itself stays as it is: its reactions have a row, and those of each user another.
    func react(
        _ conversation: ConversationID, by user: UserID, to target: EntrySequence, _ emoji: String,
        isRemoved: Bool, at seq: EntrySequence
    ) throws {
        guard (1...Reaction.bytesMax).contains(emoji.utf8.count) else {
            throw ServiceError.invalid("emoji", "must be one emoji")
        }
        let key = KeySchema.reactions(conversation, to: target)
        let ownKey = KeySchema.ownReactions(conversation, by: user, to: target)
        var all = try rows.row(.conversations, key) ?? ReactionsRow()
        var own = try rows.row(.conversations, ownKey) ?? OwnReactionsRow()
        guard own.emoji.contains(emoji) == isRemoved else {
            throw isRemoved ? ServiceError.noReaction : ServiceError.sameReaction
        }
        if isRemoved {
            own.emoji.removeAll { $0 == emoji }
        } else {
            own.emoji.append(emoji)
        }
        all.change(emoji, isRemoved: isRemoved, at: seq)
        guard own.emoji.count <= OwnReactionsRow.countMax,
            all.reactions.count <= ReactionsRow.countMax
        else {
            throw ServiceError(
                .conflict, field: "emoji",
                """
                a message has at most \(ReactionsRow.countMax) different ones, \
                \(OwnReactionsRow.countMax) of each member
                """, reason: "too_many_reactions")
        }
        rows.put(.conversations, key, all)
        if own.emoji.isEmpty {
            rows.delete(.conversations, ownKey)
        } else {
            rows.put(.conversations, ownKey, own)
        }
    }

    /// The message that a change is about, if the member may read it and it still has content.
    func targetMessage(
        _ conversation: ConversationID, _ target: EntrySequence, _ head: HeadRow,
        _ member: MemberRow
    ) throws -> (StoredEntry, Message) {
        guard member.stretches(upTo: head.seq).contains(target) else {
            throw ServiceError(.notFound, field: "target", "no such message")
        }
        let stored = try rows.existingEntry(conversation, target)
        guard case .message(let message) = stored.entry.body else {
            throw ServiceError.invalid("target", "not a message")
        }
        if message.isErased { throw ServiceError(.gone, "the message was erased") }
        return (stored, message)
    }

    /// Checks the limits of what a sender wrote, and that it answers something they may read;
    /// nil: what it answers was checked before.
    func check(_ content: MessageContent, answering readable: Stretches?) throws {
        if !content.hasWords, !content.hasMedia {
            throw ServiceError.invalid("text", "must not be empty without media")
        }
        if content.textBytes > limits.textBytes {
            throw ServiceError(.tooLarge, field: "text", "more than \(limits.textBytes) bytes")
        }
        if content.isOnlyText { return }
        if content.isCall, content.hasMedia || content.isInThread || content.replyTo != nil {
            throw ServiceError.invalid("call", "has no files and is no reply")
        }
        if content.mentions.count > limits.mentionsPerMessage {
            throw ServiceError.invalid("mentions", "more than \(limits.mentionsPerMessage)")
        }
        if content.media.count > limits.mediaPerMessage {
            throw ServiceError.invalid("media", "more than \(limits.mediaPerMessage)")
        }
        for item in content.media { try checkName(item.name, "media.name") }
        if let readable, let replyTo = content.replyTo, !readable.contains(replyTo) {
            throw ServiceError.invalid("replyTo", "no such entry")
        }
    }
}

extension Applier {
    /// One client message id, one entry: what was sent is known for ``Limits/dedupMs``.
    private func remember(_ digest: SendDigest, _ entry: Entry) -> Sent {
        let (expiryMs, isBeyond) = innerMs.addingReportingOverflow(limits.dedupMs)
        let isShort = !old.writesLongDedup
        let row = DedupRow(
            expiryMs: isBeyond ? .max : expiryMs, seq: entry.seq, m: entry.m, atMs: entry.atMs,
            contentHash: digest.keptHash(isShort: isShort), isShort: isShort)
        let key = isShort ? digest.shortKey : KeySchema.dedup(digest.conversation, digest.author)
        rows.put(.dedup, key, row)
        return Sent(
            conversation: entry.conversation, seq: entry.seq, m: entry.m, atMs: entry.atMs,
            cid: digest.author.cid, isDuplicate: false)
    }
}

extension MessageContent {
    /// An edit changes neither the files of a message, nor what it answers, nor its call.
    func edited(to content: MessageContent) -> MessageContent {
        var edited = content
        (edited.replyTo, edited.media, edited.thread) = (replyTo, media, thread)
        edited.call = call
        return edited
    }
}
