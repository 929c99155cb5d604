/// What an entry says, without what WhatsApp added to it.
///
/// iOS puts a left-to-right mark before its own words, in any language. Android does not, so there
/// the form and `WhatsAppWords` decide.
struct WhatsAppContent {
    private(set) var text: String
    private(set) var isEdited = false
    /// The name of an attached file, which the export may lack.
    private(set) var file: String?
    /// What is lost: the whole entry, or the file that `text` is the caption of.
    private(set) var omission: Omission.Reason?

    /// Names that WhatsApp gives to files: `IMG-20240131-WA0007.jpg`, `00000012-Plan.pdf`.
    static let ownName = Pattern(#"^(?:[A-Z]{3}-\d{8}-WA\d{4}|\d{8}-)"#)

    private static let mark = "\u{200E}"
    private static let lastBrackets = Pattern(#"<([^<>\n]{1,300})>\u200E?\z"#)
    private static let labelledFile = Pattern(#"^([^:：]{1,30})[:：]\s?(.+\.\w{1,10})$"#)
    private static let androidFile = Pattern(#"^(.{1,255}\.\w{0,10}) [(<]([^()<>\d]{2,40})[)>]$"#)
    private static let markedEnd = Pattern(#"\u200E([^\u200E\n]{2,50})\z"#)

    /// `exists` tells whether the export has a file of that name.
    init(_ entry: WhatsAppEntry, exists: (String) -> Bool) {
        text = entry.text.trimmed
        if entry.author == nil {
            (text, omission) = ("", .systemLine)
            return
        }
        if let (before, inner) = lastBrackets(), WhatsAppWords.edited.matches(inner),
            !inner.contains(":"), inner.utf8.count > 12
        {
            (text, isEdited) = (before, true)
        }
        if !(takeFile(exists) || takeMissingFile()), let reason = objection(entry.header.shape) {
            (text, omission) = ("", reason)
        }
    }

    private func lastBrackets() -> (before: String, inner: String)? {
        guard text.utf8.suffix(4).contains(UInt8(ascii: ">")),
            let groups = Self.lastBrackets.first(in: text), let whole = groups[0]
        else { return nil }
        return (without(end: whole), groups[1]?.visible ?? "")
    }

    private func without(end: String) -> String {
        var rest = text.unicodeScalars.dropLast(end.unicodeScalars.count)
        while let last = rest.last, last == "\u{200E}" || last == " " { rest = rest.dropLast() }
        return String(rest)
    }

    private var firstLine: (line: String, rest: String) {
        let end = text.unicodeScalars.firstIndex(of: "\n") ?? text.endIndex
        return (String(text.unicodeScalars[..<end]).visible, String(text.unicodeScalars[end...]))
    }

    /// `caption <attached: name>` on iOS; `name (file attached)` and the caption below on Android.
    private mutating func takeFile(_ exists: (String) -> Bool) -> Bool {
        func isFile(_ name: String, _ label: String) -> Bool {
            Self.ownName.matches(name)
                || WhatsAppWords.attached.matches(label) && name.contains(".")
        }
        if let (before, inner) = lastBrackets(), let groups = Self.labelledFile.first(in: inner),
            let name = groups[2], isFile(name, groups[1] ?? "") || exists(name)
        {
            (file, text) = (name, Self.caption(before, of: name))
            return true
        }
        let (line, rest) = firstLine
        guard line.hasSuffix(")") || line.hasSuffix(">"),
            let groups = Self.androidFile.first(in: line), let name = groups[1],
            isFile(name, groups[2] ?? "") || exists(name)
        else { return false }
        (file, text) = (name, Self.caption(rest, of: name))
        return true
    }

    /// A document without a caption has its name there, on iOS with the number of pages.
    private static func caption(_ text: String, of name: String) -> String {
        let title = text.visible.split(separator: " • ").first.map(String.init) ?? ""
        let isName = name == title || name.dropFirst(9) == title || name.fileStem == title
        return isName ? "" : text
    }

    /// `<Media omitted>` on Android; `caption image omitted` on iOS.
    private mutating func takeMissingFile() -> Bool {
        let (line, rest) = firstLine
        if line.hasPrefix("<") && line.hasSuffix(">") && line.utf8.count < 100
            && WhatsAppWords.omitted.matches(line)
            || WhatsAppWords.mediaWithoutMark.contains(line.lowercased())
        {
            (text, omission) = (rest, .missingFile)
        } else if text.unicodeScalars.contains("\u{200E}"),
            let end = Self.markedEnd.first(in: text)?[0], WhatsAppWords.omitted.matches(end)
        {
            (text, omission) = (without(end: end), .missingFile)
        }
        return omission != nil
    }

    private func objection(_ shape: WhatsAppHeader.Shape) -> Omission.Reason? {
        let (line, rest) = firstLine
        var phrase = line.lowercased()
        if !rest.isEmpty { return WhatsAppWords.polls.contains(phrase) ? .poll : nil }
        if WhatsAppWords.encryptionNotices.contains(where: phrase.hasPrefix) { return .systemLine }
        if phrase.hasSuffix(".") || phrase.hasSuffix("。") { phrase.removeLast() }
        if WhatsAppWords.deleted.contains(phrase) { return .deleted }
        if WhatsAppWords.calls.contains(phrase) { return .call }
        // Android's word for a call, or for a photo that could be seen once.
        if line == "null", !shape.hasSeconds { return .empty }
        // A place is marked too, and its link is worth keeping.
        guard shape.hasSeconds, text.unicodeScalars.starts(with: Self.mark.unicodeScalars),
            !line.contains("://"), !line.hasPrefix("@")
        else { return nil }
        return line.count < 60 && WhatsAppWords.call.matches(line) ? .call : .systemLine
    }
}
