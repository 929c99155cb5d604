import Bytes
package import ChatModel
import LSMTree

/// A message that is not erased.
package typealias ExportedMessage = (entry: Entry, message: Message, isPinned: Bool)

/// Where the next page of a conversation's reactions begins.
package struct ReactionCursor: Sendable {
    fileprivate let key: [UInt8]
}

/// Exports as JSON lines, a page at a time. `reader` is the user who exports, and limits it to what
/// they may read; nil is an operator.
///
/// Layout: docs/formats/export.md.
package struct ExportQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// The conversations that a user belongs or belonged to, ascending by id.
    package func conversations(
        ever user: UserID, after last: ConversationID? = nil, limit: Int = .max
    ) throws -> [ConversationID] {
        var all: [ConversationID] = []
        try chat.list.scanList(of: user, after: last, limit: limit) { conversation, _ in
            all.append(conversation)
            return true
        }
        return all
    }

    /// The first line of a conversation, and what people call it; nil when there is none.
    package func exportHead(
        of conversation: ConversationID, for reader: UserID?
    ) throws -> (line: String, name: String)? {
        guard let head = try view.head(conversation) else { return nil }
        var (title, profile) = (head.title, try ConversationRules.groupProfile(view, conversation))
        if let reader {
            guard let shown = try self.chat.conversation(conversation, asker: reader) else {
                return nil
            }
            (title, profile) = (shown.title, shown.profile)
        }
        let pair = head.kind == .direct ? try view.audience(conversation).members : []
        let names = try pair.compactMap { try chat.user($0)?.displayName }.joined(separator: ", ")
        let first = line([
            "type": "conversation", "id": conversation.description, "kind": "\(head.kind)",
            "title": title, "description": profile.description ?? "",
        ])
        return (first, head.kind == .direct ? names : title)
    }

    /// A line for each of the next members, and who comes after them.
    package func exportMembers(
        of conversation: ConversationID, for reader: UserID?, from first: UserID?
    ) throws -> (lines: String, next: UserID?) {
        if let reader, try !chat.isMember(reader, of: conversation) { return ("", nil) }
        var (lines, left, next) = ("", limits.pageMax, UserID?.none)
        try view.scanMembers(conversation, from: first) { id, row in
            if left == 0 {
                next = id
            } else if row.left == nil {
                lines += line(["type": "member", "user": try person(id), "role": "\(row.role)"])
            }
            left -= 1
            return next == nil
        }
        return (lines, next)
    }

    /// The next messages that are not erased, and the seq to go on after unless they are the last.
    package func exportMessages(
        of conversation: ConversationID, for reader: UserID?, after seq: EntrySequence,
        limit: Int? = nil
    ) throws -> (messages: [ExportedMessage], last: EntrySequence?) {
        let limit = limit ?? limits.pageMax
        let found =
            if let reader {
                try chat.page(of: conversation, asker: reader, anchor: .after(seq), limit: limit)
            } else {
                try chat.page(of: conversation, after: seq, limit: limit)
            }
        let isMember = try reader.map { try self.chat.isMember($0, of: conversation) } ?? true
        let pins = isMember ? try ConversationRules.pins(view, conversation) : []
        let messages = found?.entries.compactMap { entry -> ExportedMessage? in
            guard case .message(var message) = entry.body, !message.isErased else { return nil }
            // Without their keys, the files are of no use to anybody.
            if message.content.isEncrypted { message.content.media = [] }
            return (entry, message, pins.contains(entry.seq))
        }
        return (messages ?? [], found?.hasMoreAfter == true ? found?.entries.last?.seq : nil)
    }

    /// A line for each message of a page. The people whom they name are read once.
    package func exportLines(_ messages: [ExportedMessage]) throws -> [String] {
        var people: [UserID: JSONObject] = [:]
        return try messages.map { entry, message, isPinned in
            let (content, isEncrypted) = (message.content, message.content.isEncrypted)
            let files = content.media.enumerated().map { place, file -> JSONObject in
                [
                    "path": file.exportPath(seq: entry.seq, place: place), "name": file.name,
                    "mediaType": file.type, "size": file.size,
                ]
            }
            let reactions = message.reactions.map { reaction -> JSONObject in
                ["emoji": reaction.emoji, "count": reaction.count]
            }
            let author = try person(entry.from, among: &people)
            let mentions = try content.mentions.map { try person($0, among: &people) }
            let editedAt: String? = message.editedAtMs.map { UTCTime(ms: $0).iso }
            let text: String? = isEncrypted ? nil : content.text
            return line([
                "type": "message", "seq": entry.seq, "at": UTCTime(ms: entry.atMs).iso,
                "from": author, "text": text, "encrypted": flag(isEncrypted), "editedAt": editedAt,
                "replyTo": content.replyTo, "thread": content.thread?.root,
                "alsoInConversation": flag(content.thread?.isAlsoInConversation == true),
                "mentions": list(mentions), "files": list(files), "reactions": list(reactions),
                "pinned": flag(isPinned),
            ])
        }
    }

    /// A line for each of the next reactions to messages up to `lastSeq`, and where to go on. They
    /// are not part of their message's line, which would grow with the members.
    package func exportReactions(
        in conversation: ConversationID, for reader: UserID?, upTo lastSeq: EntrySequence,
        from cursor: ReactionCursor?
    ) throws -> (lines: String, next: ReactionCursor?) {
        let sight = try reader.flatMap { try view.sight(of: $0, in: conversation) }
        if reader != nil, sight == nil { return ("", nil) }
        let firstSeq = sight?.stretches.ranges.first?.lowerBound ?? 1
        guard firstSeq <= lastSeq else { return ("", nil) }
        let start = KeySchema.ownReactions(conversation, to: firstSeq)
        var (lines, left, next) = ("", limits.pageMax, ReactionCursor?.none)
        var found: [(seq: EntrySequence, id: UserID, row: OwnReactionsRow)] = []
        try view.scan(
            .conversations, from: cursor?.key ?? start,
            to: KeySchema.ownReactions(conversation, to: lastSeq &+ 1), isReversed: false
        ) { key, value in
            guard left > 0 else {
                next = ReactionCursor(key: [UInt8](key))
                return false
            }
            left -= 1
            guard let seq = OrderedKey.integer(UInt64.self, in: key, at: start.count - 8),
                let id = UserID(bytes: key.dropFirst(start.count))
            else { return true }
            found.append((seq, id, try view.row(.conversations, key, value: value)))
            return true
        }
        func isShown(_ seq: EntrySequence) throws -> Bool {
            try sight.map { try showsReactions(to: seq, $0) } ?? true
        }
        try chat.prefetch(in: conversation, found.map(\.seq), isShown)
        var people: [UserID: JSONObject] = [:]
        for (seq, id, row) in found where try isShown(seq) {
            let user = try person(id, among: &people)
            for emoji in row.emoji {
                lines += line(["type": "reaction", "seq": seq, "emoji": emoji, "user": user])
            }
        }
        return (lines, next)
    }

    /// As in pages, those who have left see no reactions that changed since, nor those to a
    /// message that did.
    private func showsReactions(to seq: EntrySequence, _ sight: Sight) throws -> Bool {
        guard sight.stretches.contains(seq) else { return false }
        guard sight.hasLeft else { return true }
        let key = KeySchema.reactions(sight.conversation, to: seq)
        guard let counted: ReactionsRow = try view.row(.conversations, key),
            case .message(let message) = try view.existingEntry(sight.conversation, seq).entry.body
        else { return false }
        return counted.changedSeq <= sight.last && sight.sees(message)
    }

    /// A user's picture, and where their export has it.
    package func exportPicture(of user: UserID) throws -> (path: String, record: BlobRecord)? {
        guard let id = try self.chat.user(user).flatMap({ BlobID($0.avatar) }),
            let record = try chat.blobs.blob(id),
            try chat.blobs.name(of: record, at: .profile(user)) != nil
        else { return nil }
        let subtype = record.type.drop { $0 != "/" }.dropFirst().prefix { $0 != "+" && $0 != ";" }
        return (ShownName.fileName("picture.\(subtype)"), record)
    }

    /// The lines of the next accounts, or all about one; and the cursor of the page behind.
    package func exportPeople(
        for reader: UserID?, cursor: String?
    ) throws -> (lines: String, cursor: String?) {
        func naming(_ type: String, _ user: UserID) throws -> String {
            line(["type": type, "user": try person(user)])
        }
        var listing = Listing(cursor: cursor, limit: limits.pageMax)
        guard let reader else {
            let page = try chat.accounts(listing)
            return (try page.items.map { try naming("account", $0.user.id) }.joined(), page.cursor)
        }
        var lines = line([
            "type": "account", "user": try person(reader),
            "picture": try exportPicture(of: reader)?.path,
        ])
        lines += try chat.relations.availability(of: reader).exported.map(line).joined()
        for device in try chat.devices(reader) {
            let since = UTCTime(ms: device.createdAtMs).iso
            lines += line(["type": "device", "name": device.name, "since": since])
        }
        repeat {
            let page = try chat.relations.friends(of: reader, listing)
            if page.isPartial { throw RemoteError.silent }
            for friend in page.items where friend.state == .friends {
                lines += try naming("friend", friend.user)
            }
            listing.cursor = page.cursor
        } while listing.cursor != nil
        repeat {
            let page = try chat.relations.blocks(of: reader, listing)
            if page.isPartial { throw RemoteError.silent }
            for blocked in page.items { lines += try naming("blocked", blocked.id) }
            listing.cursor = page.cursor
        } while listing.cursor != nil
        return (lines, nil)
    }

    private func person(_ id: UserID) throws -> JSONObject {
        let user = try chat.user(id)
        let (username, name) = (user?.username ?? "", user?.displayName ?? "")
        return ["id": id.description, "username": username, "name": name]
    }

    private func person(_ id: UserID, among known: inout [UserID: JSONObject]) throws -> JSONObject
    {
        if let person = known[id] { return person }
        let found = try person(id)
        known[id] = found
        return found
    }

    private func line(_ object: JSONObject) -> String {
        var json = object.jsonBytes
        json.append(UInt8(ascii: "\n"))
        return String(decoding: json, as: UTF8.self)
    }

    private func list(_ items: [JSONObject]) -> [JSONObject]? { items.isEmpty ? nil : items }

    private func flag(_ isSet: Bool) -> Bool? { isSet ? true : nil }
}

extension MediaReference {
    /// Where an export has the file, beside the lines of its conversation.
    package func exportPath(seq: EntrySequence, place: Int) -> String {
        "files/\(seq)\(place > 0 ? ".\(place + 1)" : "")-\(ShownName.fileName(name))"
    }
}
