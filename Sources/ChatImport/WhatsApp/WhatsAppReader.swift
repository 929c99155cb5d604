import Foundation

/// Reads the text file of WhatsApp's "Export chat", after its `WhatsAppSurvey`.
final class WhatsAppReader {
    private static let mentions = Pattern(#"@\u2068([^\u2068\u2069\n]{1,120})\u2069|@(\d{7,15})\b"#)
    /// iOS numbers the files of an export.
    private static let number = Pattern(#"^\d{8}-"#)

    private let survey: WhatsAppSurvey
    private let timeZone: TimeZone
    private let out: Collector
    private var previous = 0
    private var counts: [String: Int] = [:]

    init(_ survey: WhatsAppSurvey, _ timeZone: TimeZone, _ out: Collector) {
        (self.survey, self.timeZone, self.out) = (survey, timeZone, out)
    }

    func read() throws {
        let draft = out.begin()
        try WhatsAppEntry.read(out.files.scan(survey.path)) { try read($0, into: draft) }
        var conversation = survey.conversation
        conversation.members = survey.authors.keys.map(person)
        try out.finish(draft, as: conversation)
    }

    private func person(_ id: String) -> String { out.person(id, name: survey.authors[id]) }

    private func read(_ entry: WhatsAppEntry, into draft: Collector.Draft) throws {
        out.place = "\(survey.path), line \(entry.line)"
        let content = WhatsAppContent(entry) { path(of: $0).flatMap(out.files.size) != nil }
        try content.omission.map(out.omit)
        guard let author = entry.author, content.omission != .systemLine else { return }
        // The key is the minute and the place in it. The text would change with an edit, and the
        // author with the address book. Deleted messages and missing files keep their places.
        let stamp = WhatsAppSurvey.stamp(entry.header)
        counts[stamp, default: 0] += 1
        guard let atMs = time(of: entry.header) else { return try out.omit(.unreadable) }
        var message = Message(
            key: "\(stamp)-\(counts[stamp, default: 0])",
            author: person(WhatsAppSurvey.id(of: author)), atMs: atMs,
            editedAtMs: content.isEdited ? atMs : nil, text: markup(content.text))
        if let file = content.file {
            message.files = try out.attachment(
                [path(of: file)].compactMap(\.self), name: Self.number.replace(in: file) { _ in "" }
            )
        }
        try out.add(message, to: draft)
    }

    /// Anyone in a chat can type `taxes.pdf (file attached)`. So beside a lone text file, which may
    /// lie among the user's downloads, only names that WhatsApp gives count.
    private func path(of name: String) -> String? {
        guard name == name.fileName, name != survey.path.fileName,
            !out.files.isSingleFile || WhatsAppContent.ownName.matches(name)
        else { return nil }
        return survey.path.folder + name
    }

    private func time(of header: WhatsAppHeader) -> UInt64? {
        guard let day = survey.order.day(of: header.date) else { return nil }
        previous = Moment.utc(wall: day * 86400 + header.second, in: timeZone, previous: previous)
        return Moment.milliseconds(previous * 1000)
    }

    /// WhatsApp's signs for styles are Magpie's. Mentions are `@Name` in isolates, or a number.
    private func markup(_ text: String) -> String {
        let text = String(text.unicodeScalars.drop { $0 == "\u{200E}" })
        guard text.utf8.contains(UInt8(ascii: "@")) else { return text }
        return Self.mentions.replace(in: text) { groups in
            let name = groups[1].flatMap(WhatsAppEntry.name)
            let id = name.map(WhatsAppSurvey.id) ?? "+" + (groups[2] ?? "")
            return survey.authors[id] != nil ? out.mention(person(id)) : name.map { "@" + $0 }
        }
    }
}
