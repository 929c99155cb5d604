import ChatText

/// Reads Slack's export: lists of channels and users, and a folder for each channel with a file for
/// each day. An Enterprise Grid has such a tree for each workspace.
final class SlackReader {
    static let lists = ["channels.json", "groups.json", "mpims.json", "dms.json"]

    private static let spoken: Set<String?> = [
        nil, "bot_message", "me_message", "file_share", "file_comment", "thread_broadcast",
        "reply_broadcast", "slackbot_response", "document_comment_root",
    ]
    private static let unspoken: [String?: Omission.Reason] = [
        "tombstone": .deleted, "message_deleted": .deleted, "message_changed": .earlierVersion,
        "huddle_thread": .call, "sh_room_created": .call,
    ]
    private static let changes: [String?: Roster.Change] = [
        "channel_join": .arrival, "group_join": .arrival, "channel_leave": .departure,
        "group_leave": .departure,
    ]
    /// By a file's `mode`. No tool can fetch these.
    private static let withheld: [String?: Omission.Reason] = [
        "hidden_by_limit": .hiddenFile, "tombstone": .deletedFile,
    ]
    private static let dayPattern = Pattern(#"^\d{4}-\d\d-\d\d\.json$"#)

    /// The file of one day, and the folder of its workspace.
    private typealias Day = (path: String, root: String)

    /// A channel with its entries in the lists: one that workspaces share is in the list of each.
    private typealias Channel = (id: String, copies: [(list: String, info: JSON)])

    private let out: Collector
    private let folders: [String: [String]]
    /// The paths of the fetched files, by their identifiers.
    private let fetched: [String: String]
    private var channelNames: [String: String] = [:]
    private var listed: Set<String> = []
    /// The folders of a Grid's workspaces that lack some of its people.
    private var partial: Set<String> = []

    init(_ out: Collector) {
        self.out = out
        folders = Dictionary(grouping: out.files.paths, by: \.folder)
        fetched = Dictionary(
            out.files.paths.compactMap { path in Self.fileID(at: path).map { ($0, path) } },
            uniquingKeysWith: { min($0, $1) })
    }

    /// Slack's own export has only links. Tools that fetch the files write `__uploads/ID/NAME` or
    /// `attachments/ID-NAME`, at the top or in any channel's folder, and may simplify the name.
    private static func fileID(at path: String) -> String? {
        let parents = path.folder.pathParts
        if parents.dropLast().last == "__uploads" { return parents.last }
        let parts = path.fileName.parts(separatedBy: "-")
        return parents.last == "attachments" && parts.count > 1 ? parts[0].nonEmpty : nil
    }

    static func isDay(_ name: String) -> Bool { dayPattern.matches(name) }

    func read(lists: [String]) throws {
        try readUsers(in: lists.map(\.folder).distinct)
        var entries: [(list: String, info: JSON)] = []
        for list in lists { try readArray(list) { entries.append((list, $0)) } }
        for (_, info) in entries { channelNames[info["id"].text ?? ""] = info["name"].text }
        var unread = folders.mapValues { $0.filter { Self.isDay($0.fileName) } }
        let byID = Dictionary(grouping: entries) { $0.info["id"].text ?? "" }
        let channels: [Channel] = entries.compactMap { $0.info["id"].text }.distinct.map {
            ($0, byID[$0, default: []])
        }
        for (channel, title) in zip(channels, Titles.distinct(channels.map(Self.title))) {
            let days = channel.copies.flatMap { list, info in
                let name = info["name"].text ?? channel.id
                return [name, channel.id].flatMap {
                    unread.removeValue(forKey: list.folder + $0 + "/") ?? []
                }
                .map { Day(path: $0, root: list.folder) }
            }
            try read(channel, title: title, days: days)
        }
        for folder in unread.filter({ !$0.value.isEmpty }).keys.sorted() {
            if folder.pathParts.contains("__uploads") { continue }
            try out.files.requireSpelled(folder)
            out.enter(folder)
            try out.omit(.unlistedFolder)
        }
    }

    private func readUsers(in roots: [String]) throws {
        var users: [String: Set<String>] = [:]
        for root in roots {
            for path in [root + "users.json", root + "org_users.json"] {
                guard out.files.size(of: path) != nil else { continue }
                try readUsers(at: path) { id, user in
                    listed.insert(id)
                    let isGuest = ["is_restricted", "is_ultra_restricted", "is_stranger"]
                        .contains { user[$0].isTrue }
                    let key = meet(id, user["profile"], account: user, isGuest: isGuest)
                    if let key, path.fileName == "users.json" {
                        users[root, default: []].insert(key)
                    }
                }
            }
        }
        if listed.isEmpty { throw Self.refusal("users.json is missing or empty") }
        guard roots.count > 1 else { return }
        let colleagues = out.colleagues
        partial = Set(roots.filter { users[$0]?.isSuperset(of: colleagues) != true })
    }

    private func readUsers(at path: String, _ body: (_ id: String, JSON) -> Void) throws {
        let damage = Self.refusal("\(path) is damaged")
        let scanner = try out.files.scan(path)
        do {
            try scanner.elements {
                let user = try scanner.value()
                guard let id = user["id"].text else { throw damage }
                body(id, user)
            }
        } catch is ByteScanner.Malformed {
            throw damage
        }
    }

    private static func refusal(_ fault: String) -> ImportError {
        ImportError(
            "\(fault), and only that file says who is a guest or deactivated. Import the whole "
                + "archive that Slack made.")
    }

    /// Chats of several people have names like `mpdm-ann--bo--cy-1`.
    private static func title(of channel: Channel) -> Titles.Candidate {
        let (list, info) = channel.copies[0]
        let isChat = ["dms.json", "mpims.json"].contains(list.fileName)
        return (isChat ? "" : info["name"].text ?? "", [list.folder.fileName.nonEmpty])
    }

    private func readArray(_ path: String, _ body: (JSON) throws -> Void) throws {
        try out.scan(path) { scanner in try scanner.elements { try body(scanner.value()) } }
    }

    @discardableResult
    private func meet(_ id: String?, _ profile: JSON, account: JSON, isGuest: Bool) -> String? {
        let name =
            profile["real_name"].text ?? account["real_name"].text ?? profile["display_name"].text
            ?? account["name"].text
        return id.map {
            out.person(
                $0, name: name, username: account["name"].text,
                fallback: $0 == "USLACKBOT" ? "Slackbot" : nil,
                isActive: $0 != "USLACKBOT" && !account["is_bot"].isTrue,
                isClosed: account["deleted"].isTrue, isGuest: isGuest)
        }
    }

    /// People of other organisations take part in shared channels, and are in no list of users.
    private func isOutsider(_ id: String) -> Bool { !listed.contains(id) && id != "USLACKBOT" }

    private func read(_ channel: Channel, title: String, days: [Day]) throws {
        let (copies, draft) = (channel.copies, out.begin())
        let (list, info) = (copies[0].list.fileName, copies[0].info)
        draft.pinned = Set(info["pins"].array.compactMap { $0["id"].text })
        for day in days {
            try readArray(day.path) { try read($0, of: day, into: draft) }
        }
        var conversation = Conversation(
            key: channel.id, title: title, isDirect: list == "dms.json",
            members: copies.flatMap { $0.info["members"].array }.compactMap(\.text).map {
                out.person($0, isGuest: isOutsider($0))
            },
            owner: info["creator"].text.map { out.person($0) })
        conversation.isNotes = conversation.isDirect && Set(conversation.members).count == 1
        conversation.isGeneral = info["is_general"].isTrue
        // Nobody is listed in some archived channels. Any full member could read a public one.
        draft.roster.isListed =
            !conversation.members.isEmpty || list == "groups.json" && info["members"].exists
        // Other exporters than Slack's own put private channels into this list too.
        if copies.allSatisfy({
            $0.list.fileName == "channels.json" && !$0.info["is_private"].isTrue
        }) {
            conversation.isPublic = copies.contains { !partial.contains($0.list.folder) }
            if !conversation.isPublic {
                conversation.doubts = ["It was public only in its workspace, so it stays closed."]
            }
        }
        if !["dms.json", "mpims.json"].contains(list) {
            let about = info["purpose"]["value"].text ?? info["topic"]["value"].text
            conversation.description = converter(hasMentions: false).convert(
                about ?? "", from: .slack)
        }
        try out.finish(draft, as: conversation)
    }

    private func read(_ entry: JSON, of day: Day, into draft: Collector.Draft) throws {
        out.enter("\(day.path), message \(entry["ts"].text ?? "without ts")", entry, field: "text")
        let subtype = entry["subtype"].text
        guard Self.spoken.contains(subtype) else {
            if let change = Self.changes[subtype], let user = entry["user"].text,
                let atMs = Moment.seconds(entry["ts"].text)
            {
                let position = out.position(in: draft, atMs: atMs)
                draft.roster.note(change, of: out.person(user), at: position)
            }
            return try out.omit(Self.unspoken[subtype] ?? .systemLine)
        }
        guard let key = entry["ts"].text, let atMs = Moment.seconds(key),
            let author = author(of: entry)
        else { return try out.omit(unreadable: entry) }
        let said = SlackText(entry, SlackLayout(converter(hasMentions: true)))
        if let summary = said.unusedSummary { try out.omit(.summary, summary) }
        var message = Message(
            key: key, author: author, atMs: atMs,
            editedAtMs: Moment.seconds(entry["edited"]["ts"].text),
            text: said.text,
            replyTo: entry["thread_ts"].text, isPinned: !entry["pinned_to"].array.isEmpty,
            isBroadcast: subtype == "thread_broadcast" || subtype == "reply_broadcast")
        let files = entry["files"].exists ? entry["files"].array : [entry["file"]]
        for file in files where file.exists && subtype != "file_comment" {
            if file["is_external"].isTrue, let address = file["url_private"].text {
                message.text +=
                    "\n" + Markup.link(file["name"].text.map(Markup.literal), to: address)
            } else {
                message.files += try attachment(file, of: day)
            }
        }
        for reaction in entry["reactions"].array {
            try out.react(
                reaction["name"].text.flatMap(Emoji.named), code: reaction["name"].text,
                by: reaction["users"].array.compactMap(\.text).map {
                    out.person($0, isGuest: isOutsider($0))
                },
                count: reaction["count"].integer, to: &message)
        }
        try out.add(message, to: draft, fileNames: files.filter(\.exists).map { $0["name"].text })
    }

    private func author(of entry: JSON) -> String? {
        let profile = entry["user_profile"]
        let botName = entry["username"].text ?? entry["bot_profile"]["name"].text
        let user = entry["user"].text ?? entry["comment"]["user"].text
        if let user, botName == nil {
            return meet(user, profile, account: profile, isGuest: isOutsider(user))
        }
        // An app may also post for a person, whom the list of users then names.
        if let user {
            return out.person(
                user, name: botName, isActive: listed.contains(user) || profile.exists,
                isGuest: profile.exists && isOutsider(user))
        }
        // A bridge or a webhook writes under many names.
        let id = [entry["bot_id"].text, botName].compactMap(\.self).joined(separator: "/")
        return id.nonEmpty.map { out.person($0, name: botName, isActive: false) }
    }

    private func attachment(_ file: JSON, of day: Day) throws -> [Attachment] {
        let (id, name) = (file["id"].text ?? "", file["name"].text ?? "")
        if fetched[id] == nil, let reason = Self.withheld[file["mode"].text] {
            try out.omit(reason, name.nonEmpty ?? id)
            return []
        }
        // The folder of an upload may hold other files too, so its own name comes first.
        return try out.attachment(
            [day.root + "__uploads/\(id)/\(name)", fetched[id]].compactMap(\.self),
            name: file["name"].text, type: file["mimetype"].text,
            width: file["original_w"].integer, height: file["original_h"].integer)
    }

    private func converter(hasMentions: Bool) -> Converter {
        Converter(for: .person) { [self] reference, _ in
            switch reference {
            case .person(let id, let label):
                hasMentions
                    ? out.mention(out.person(id, fallback: label, isGuest: isOutsider(id)))
                    : "@" + (label ?? id)
            case .channel(let id, let label): "#" + (label ?? channelNames[id] ?? id)
            case .special(let word, let label): (word.contains("^") ? label : nil) ?? "@" + word
            case .name: nil
            }
        }
    }
}
