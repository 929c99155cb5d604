import ChatModel
import LSMTree

/// History from other programs. Entries get the times that they had there.
struct ImportRules: Rules {
    let applier: Applier

    func perform(
        _ change: ImportChange, in conversation: ConversationID
    ) throws {
        let nowMs = stampMs
        defer { stampMs = nowMs }
        switch change {
        case .open(let imported):
            stampMs = min(max(imported.atMs, 1), nowMs)
            try open(conversation, imported)
        case .messages(let messages): try take(messages, into: conversation)
        }
    }

    private func open(
        _ conversation: ConversationID, _ imported: ImportedConversation
    ) throws {
        try ConversationRules(applier).checkUsersOfCall(imported.members)
        let owner = imported.owner
        if let head = try rows.head(conversation) {
            let new = try ConversationRules(applier).unique([owner] + imported.members).filter {
                try rows.anyMember(conversation, $0) == nil
            }
            guard head.kind == .group, head.ownerCount > 0, head.keyEpoch == nil, !new.isEmpty
            else { return }
            stampMs = max(stampMs, head.lastAtMs)
            try MemberRules(applier).add(new, .member, to: conversation, by: owner, .admin, head)
        } else if imported.kind == .direct {
            try ConversationRules(applier).openDirect(
                conversation, by: owner, peer: imported.members.first ?? owner)
        } else {
            _ = try ConversationRules(applier).createGroup(
                NewGroup(
                    conversation: conversation, creator: owner, members: imported.members,
                    title: imported.title))
            let profile = GroupProfile(description: imported.description)
            try ConversationRules(applier).setGroupProfile(conversation, by: owner, profile)
            for rule in imported.isOpen ? [GroupRule.open(true), .openPast] : [] {
                try ConversationRules(applier).setRule(conversation, by: owner, rule)
            }
        }
    }

    /// The row that says that a message has come stays for ever: a second import must not bring
    /// back what was erased.
    private func take(
        _ messages: [ImportedMessage], into conversation: ConversationID
    ) throws {
        guard var head = try rows.head(conversation) else {
            throw ServiceError(.notFound, "no such conversation")
        }
        guard try rows.deletion(conversation, head) == nil else { return }
        guard head.keyEpoch == nil else { throw ServiceError.onlyEncrypted }
        for message in messages {
            try applier.check(message.content, answering: nil)
            if message.content.isCall { throw ServiceError.invalid("call", "is not imported") }
        }
        let (first, told, nowMs) = (head.seq + 1, applier.events.count, stampMs)
        let audience = try applier.audience(conversation)
        let newcomers =
            head.m == 0 ? ConversationRules(applier).listedByFirstMessage(head, audience) : []
        var imports = try ImportsRow.read(rows, conversation) ?? ImportsRow()
        // Where nobody has written, the import ends by moving all marks behind its messages. Here
        // a mark may have to stay before something unread, so each message says that it is old.
        let notesHistory = !old.takesImportsAsNews && head.m > imports.count
        var lastAtMs = min(head.lastAtMs, nowMs)
        let newest =
            old.takesImportsAsNews ? nil : try ListRow.newestMessage(rows, conversation, head)
        imports.latestAtMs = min(head.seq == 0 ? head.lastAtMs : newest?.atMs ?? 0, nowMs)
        var leaving: [UserID] = []
        for message in messages
        where try ImportRules.imported(rows, conversation, message.author.cid) == nil {
            let body = Message(
                content: try content(of: message, in: conversation),
                editedAtMs: message.editedAtMs.map { min($0, nowMs) },
                revision: head.seq + 1)
            stampMs = min(max(message.atMs, 1), nowMs)
            let entry = applier.append(
                .message(body), from: message.author.user, cid: message.author.cid,
                to: conversation, &head, hears: audience)
            try surround(entry, message, head)
            if notesHistory {
                try applier.tally(uncounted: entry)
                rows.put(.conversations, KeySchema.history(conversation, entry.seq), entry.from)
            }
            lastAtMs = max(lastAtMs, stampMs)
            imports.latestAtMs = max(imports.latestAtMs, stampMs)
            if message.isFarewell, head.kind == .group { leaving.append(entry.from) }
        }
        guard head.seq >= first else { return }
        if !old.takesImportsAsNews {
            (imports.lastSeq, imports.count) = (head.seq, imports.count + (head.seq - first + 1))
            rows.put(.conversations, KeySchema.imports(conversation), imports)
            // The conversation keeps its place in the members' lists, also through the farewells.
            (head.lastAtMs, stampMs) = (lastAtMs, lastAtMs)
        }
        // Old messages are no news: nobody is notified.
        applier.events.removeSubrange(told...)
        applier.events.append(.entries(conversation, first...head.seq, audience: audience))
        applier.noteChange(conversation, &head, cameOrWent: newcomers)
        for user in leaving where try rows.member(conversation, user)?.role == .member {
            let (present, _) = try applier.access(conversation, user)
            try MemberRules(applier).remove(user, from: conversation, by: user, .member, present)
        }
    }

    /// A message whose original has not come answers nothing, and stands in the conversation.
    private func content(of message: ImportedMessage, in conversation: ConversationID) throws
        -> MessageContent
    {
        var content = message.content
        content.replyTo = try message.replyTo.flatMap {
            try ImportRules.imported(rows, conversation, $0)
        }
        guard message.isInThread, let seq = content.replyTo else { return content }
        let root = try rows.existingEntry(conversation, seq).entry.body.thread?.root ?? seq
        content.thread = ThreadLink(root: root, isAlsoInConversation: message.isAlsoInConversation)
        return content
    }

    /// The rows beside a message's own.
    private func surround(_ entry: Entry, _ message: ImportedMessage, _ head: HeadRow) throws {
        let (conversation, seq) = (entry.conversation, entry.seq)
        rows.put(.conversations, KeySchema.imported(conversation, message.author.cid), seq)
        if let member = try rows.member(conversation, entry.from) {
            if !member.hasTakenPart {
                RelationRules(applier).takePart(entry.from, member, in: conversation, head)
            }
            var marks = try rows.marks(conversation, entry.from, member)
            marks.own += 1
            if entry.body.isHiddenReply { marks.ownReplies += 1 }
            rows.put(marks, of: entry.from, in: conversation)
        }
        try ThreadIndex(rows, conversation).addAndFollow(entry, head, isImported: true)
        for blob in message.content.blobs {
            rows.put(.media, KeySchema.shown(conversation, blob, at: seq), [])
        }
        for reaction in message.reactions {
            do {
                try applier.react(
                    conversation, by: reaction.user, to: seq, reaction.emoji, isRemoved: false,
                    at: seq)
            } catch is ServiceError {
                continue
            }
        }
        if message.isPinned, try ConversationRules.pins(rows, conversation).count < Applier.pinsMax
        {
            rows.put(.conversations, KeySchema.pin(conversation, seq), [])
        }
    }

    static func imported(
        _ view: some RowView, _ conversation: ConversationID, _ cid: ClientMessageID
    ) throws -> EntrySequence? {
        try view.row(.conversations, KeySchema.imported(conversation, cid))
    }
}
