import Foundation

/// Reads `result.json` of Telegram Desktop: one chat, or an account with `chats.list`.
final class TelegramReader {
    private struct Chat {
        var fields: [String: String] = [:]
        var draft: Collector.Draft?
        var owner: String?
        /// The first two, which in a personal chat are the exporter and the partner.
        var authors: [String] = []

        var title: String { fields["name"] ?? (isNotes ? "Saved messages" : "") }
        var isNotes: Bool { fields["type"] == "saved_messages" }
        var isPersonal: Bool { ["personal_chat", "bot_chat"].contains(fields["type"]) }
        var partner: String { "user" + (fields["id"] ?? "") }
    }

    private let path: String
    private let timeZone: TimeZone
    private let out: Collector
    private var chat = Chat()
    /// The owner of the account, if the export names one.
    private var account: String?

    init(_ path: String, _ timeZone: TimeZone, _ out: Collector) {
        (self.path, self.timeZone, self.out) = (path, timeZone, out)
    }

    func read() throws {
        try out.scan(path) { scanner in
            try scanner.members { key in
                switch key {
                case "personal_information": meetAccount(try scanner.value())
                case "chats", "left_chats": try readChats(scanner)
                default: try readChatField(key, scanner)
                }
            }
        }
        try finishChat()
    }

    private func meetAccount(_ info: JSON) {
        account = Self.peer(info["user_id"])
        guard let account else { return }
        let username = info["username"].text.map { String($0.drop { $0 == "@" }) }
        out.person(account, name: Self.name(info), username: username)
    }

    private func readChats(_ scanner: ByteScanner) throws {
        func readList() throws {
            try scanner.elements {
                try scanner.members { try readChatField($0, scanner) }
                try finishChat()
            }
        }
        if try scanner.peekToken() == UInt8(ascii: "[") { return try readList() }
        try scanner.members { $0 == "list" ? try readList() : try scanner.skipValue() }
    }

    private func readChatField(_ key: String, _ scanner: ByteScanner) throws {
        switch key {
        case "name", "type", "id": chat.fields[key] = try scanner.value().text
        case "messages":
            let draft = chat.draft ?? out.begin()
            chat.draft = draft
            try scanner.elements { try read(scanner.value(), into: draft) }
        default: try scanner.skipValue()
        }
    }

    private func finishChat() throws {
        defer { chat = Chat() }
        guard let draft = chat.draft else { return }
        var conversation = Conversation(
            key: chat.fields["id"] ?? chat.title, title: chat.title, owner: chat.owner)
        if chat.isPersonal {
            // The chat's id is the partner's, so it is the same for all who write to the partner.
            let exporter = account ?? chat.authors.first { $0 != chat.partner }
            conversation.key = (exporter ?? "") + "/" + conversation.key
            conversation.isDirect = true
            conversation.members = exporter.map { [out.person($0)] } ?? []
            if chat.fields["id"] != nil {
                conversation.members.append(
                    out.person(chat.partner, name: chat.fields["name"], fallback: Self.deleted))
            }
        }
        try out.finish(draft, as: conversation)
    }

    private func read(_ entry: JSON, into draft: Collector.Draft) throws {
        out.place = "\(chat.title), message \(entry["id"].text ?? "without id")"
        if entry["type"].text == "service" { return try readService(entry, into: draft) }
        guard let key = entry["id"].text, let atMs = time(entry, "date"),
            let from = Self.peer(entry["from_id"]) ?? entry["from"].text
        else { return try out.omit(.unreadable) }
        if chat.authors.count < 2, !chat.authors.contains(from) { chat.authors.append(from) }
        if entry["poll"].exists { return try out.omit(.poll) }
        if entry["rich_message"].exists { return try out.omit(.unreadable) }
        var message = Message(
            key: key, author: out.person(from, name: entry["from"].text, fallback: Self.deleted),
            atMs: atMs, editedAtMs: time(entry, "edited"),
            replyTo: entry["reply_to_peer_id"].exists ? nil : entry["reply_to_message_id"].text)
        message.files = try files(of: entry)
        let sticker = message.files.isEmpty ? entry["sticker_emoji"].text : nil
        var lines = [TelegramText.markup(entry, out).nonEmpty, sticker].compactMap(\.self)
        lines += Self.card(entry)
        if let source = entry["forwarded_from"].text, !lines.isEmpty || !message.files.isEmpty {
            lines.insert("_Forwarded from \(source.trimmed)_", at: 0)
        }
        message.text = lines.joined(separator: "\n")
        for reaction in entry["reactions"].array {
            let people = reaction["recent"].array.compactMap { one in
                Self.peer(one["from_id"]).map {
                    out.person($0, name: one["from"].text, fallback: Self.deleted)
                }
            }
            try out.react(
                reaction["emoji"].text, by: people, count: reaction["count"].integer, to: &message)
        }
        try out.add(message, to: draft)
    }

    private func readService(_ entry: JSON, into draft: Collector.Draft) throws {
        switch entry["action"].text {
        case "pin_message": draft.pinned.insert(entry["message_id"].text ?? "")
        case "phone_call", "group_call", "conference_call": try out.omit(.call)
        case "create_group", "create_channel":
            chat.owner = Self.peer(entry["actor_id"]).map {
                out.person($0, name: entry["actor"].text, fallback: Self.deleted)
            }
            try out.omit(.systemLine)
        default: try out.omit(.systemLine)
        }
    }

    private func files(of entry: JSON) throws -> [Attachment] {
        guard let file = entry["photo"].text ?? entry["file"].text else { return [] }
        // No browser plays Telegram's animated stickers; their emoji stands in.
        if file.fileExtension == "tgs", entry["sticker_emoji"].exists { return [] }
        return try out.attachment(
            [path.folder + file], name: entry["file_name"].text, type: entry["mime_type"].text,
            width: entry["width"].integer, height: entry["height"].integer)
    }

    /// Old exports have only the exporting computer's local time, and 1970 for "never".
    private func time(_ entry: JSON, _ key: String) -> UInt64? {
        Moment.seconds(entry[key + "_unixtime"].text) ?? Moment.iso(entry[key].text, in: timeZone)
    }

    /// A shared contact or place, as lines of text.
    private static func card(_ entry: JSON) -> [String] {
        let (contact, point) = (entry["contact_information"], entry["location_information"])
        var lines = [
            name(contact), contact["phone_number"].text, entry["place_name"].text,
            entry["address"].text,
        ]
        if let latitude = point["latitude"].text, let longitude = point["longitude"].text {
            lines.append("https://www.openstreetmap.org/?mlat=\(latitude)&mlon=\(longitude)")
        }
        return lines.compactMap(\.self)
    }

    private static func name(_ info: JSON) -> String? {
        ["first_name", "last_name"].compactMap { info[$0].text }.joined(separator: " ").nonEmpty
    }

    /// `user42` or `channel42`; some fields and old exports have the bare number.
    static func peer(_ id: JSON) -> String? { id.integer.map { "user\($0)" } ?? id.text }

    private static let deleted = "Deleted Account"
}
