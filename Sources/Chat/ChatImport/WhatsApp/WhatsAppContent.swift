import ChatText

/// What an entry says, without what WhatsApp added to it.
///
/// Only the whole phrases of `WhatsAppPhrases` count as additions. iOS also puts a direction mark
/// before its own words, but so do keyboards and pasted text: a mark alone proves nothing.
struct WhatsAppContent {
    private(set) var text: String
    private(set) var isEdited = false
    /// The name of an attached file, which the export may lack.
    private(set) var file: String?
    /// What is lost: the whole entry, or the file that `text` is the caption of.
    private(set) var omission: Omission.Reason?
    /// The mark with which an entry of iOS begins, unless the entry has a file.
    private(set) var mark: Unicode.Scalar?

    /// Names that WhatsApp gives to files: `IMG-20240131-WA0007.jpg`, `00000012-Plan.pdf`.
    static let ownName = Pattern(#"^(?:[A-Z]{3}-\d{8}-WA\d{4}|\d{8}-)"#)

    private static let lastBrackets = Pattern(#"<([^<>\n]{1,300})>[\u200E\u200F]?\z"#)
    private static let labelFirst = Pattern(#"^([^:：]{1,30})[:：]\s?(.+\.\w{1,10})$"#)
    private static let labelLast = Pattern(#"^(.+\.\w{1,10}) ([^.]{1,30})$"#)
    private static let androidFile = Pattern(
        #"^(.{1,255}\.(?!\d+ )\w{0,10}) [(<]([^()<>\d]{2,40})[)>]$"#)
    private static let markedEnd = Pattern(#"[\u200E\u200F][^\u200E\u200F\n]{2,50}\u200F?\z"#)

    /// `exists` tells whether the export has a file of that name.
    init(_ entry: WhatsAppEntry, exists: (String) -> Bool) {
        text = entry.text.trimmed
        if entry.isTooLarge {
            (text, omission) = ("", .tooLarge)
            return
        }
        if let (before, inner) = lastBrackets(),
            WhatsAppPhrases.edited.contains(WhatsAppPhrases.plain(inner))
        {
            (text, isEdited) = (before, true)
        }
        if takeFileOfIOS(exists) || takeFileOfAndroid(exists) || takeMissingFile() { return }
        if entry.header.shape.hasSeconds, let first = text.unicodeScalars.first, first.isMark {
            mark = first
        }
        if let reason = objection(to: entry) { (text, omission) = ("", reason) }
    }

    /// Whether it has the form of a notice of iOS. A place is marked too, and so is a mention.
    var mayBeNotice: Bool {
        mark != nil && omission == nil && !isEdited && !text.utf8.contains(0x0A)
            && !text.contains("://") && !text.visible.hasPrefix("@")
    }

    private func lastBrackets() -> (before: String, inner: String)? {
        guard text.utf8.suffix(4).contains(UInt8(ascii: ">")),
            let groups = Self.lastBrackets.first(in: end), let whole = groups[0]
        else { return nil }
        return (without(end: whole), groups[1]?.visible ?? "")
    }

    /// As much of the text as an addition can take up.
    private var end: String { String(text.unicodeScalars.suffix(320)) }

    private func without(end: String) -> String {
        var rest = text.unicodeScalars.dropLast(end.unicodeScalars.count)
        while let last = rest.last, last.isMark || last == " " { rest = rest.dropLast() }
        return String(rest)
    }

    private var firstLine: (line: String, rest: String) {
        let end = text.unicodeScalars.firstIndex(of: "\n") ?? text.endIndex
        return (String(text.unicodeScalars[..<end]).visible, String(text.unicodeScalars[end...]))
    }

    private static func isAttached(_ label: String?) -> Bool {
        WhatsAppPhrases.attached.contains(WhatsAppPhrases.plain(label ?? ""))
    }

    /// `caption <attached: name>`. In an unknown language, the name must be that of a file of iOS.
    private mutating func takeFileOfIOS(_ exists: (String) -> Bool) -> Bool {
        guard let (before, inner) = lastBrackets() else { return false }
        let parts =
            Self.labelFirst.first(in: inner).map { (name: $0[2], label: $0[1]) }
            ?? Self.labelLast.first(in: inner).map { (name: $0[1], label: $0[2]) }
        guard let name = parts?.name else { return false }
        let isMarked = end.unicodeScalars.contains(where: \.isMark)
        guard
            Self.isAttached(parts?.label)
                || Self.ownName.matches(name) && (isMarked || exists(name))
        else { return false }
        (file, text) = (name, Self.caption(before, of: name))
        return true
    }

    /// `name (file attached)`, and the caption below. An unknown remark may be WhatsApp's or the
    /// author's, so it stays even if the export has the file.
    private mutating func takeFileOfAndroid(_ exists: (String) -> Bool) -> Bool {
        let (line, rest) = firstLine
        guard line.hasSuffix(")") || line.hasSuffix(">"),
            let groups = Self.androidFile.first(in: line), let name = groups[1]
        else { return false }
        if Self.isAttached(groups[2]) {
            (file, text) = (name, Self.caption(rest, of: name))
        } else if Self.ownName.matches(name) || text.unicodeScalars.first?.isMark == true {
            file = exists(name) ? name : nil
        }
        return file != nil
    }

    /// A document without a caption has its name there, on iOS with the number of pages.
    private static func caption(_ text: String, of name: String) -> String {
        let title = text.visible.split(separator: " • ").first.map(String.init) ?? ""
        let isName = name == title || name.dropFirst(9) == title || name.fileStem == title
        return isName ? "" : text
    }

    /// `<Media omitted>` on Android; `caption image omitted` on iOS.
    private mutating func takeMissingFile() -> Bool {
        func isOmission(_ words: String) -> Bool {
            let phrase = WhatsAppPhrases.plain(words)
            return WhatsAppPhrases.mediaOmitted.contains(phrase)
                || WhatsAppPhrases.fileOmitted.matches(phrase)
        }
        let (line, rest) = firstLine
        let isBracketed = line.hasPrefix("<") && line.hasSuffix(">")
        // An editor may have removed the mark.
        if isBracketed && isOmission(String(line.dropFirst().dropLast()))
            || line.hasSuffix(" omitted") && WhatsAppPhrases.fileOmitted.matches(line.lowercased())
        {
            (text, omission) = (rest, .missingFile)
        } else if text.unicodeScalars.contains(where: \.isMark),
            let words = Self.markedEnd.first(in: end)?[0], isOmission(words)
        {
            (text, omission) = (without(end: words), .missingFile)
        }
        return omission != nil
    }

    private func objection(to entry: WhatsAppEntry) -> Omission.Reason? {
        let (line, rest) = firstLine
        let phrase = WhatsAppPhrases.plain(line)
        if !rest.isEmpty {
            return WhatsAppPhrases.polls.contains(phrase) && line == line.uppercased() ? .poll : nil
        }
        if line.isEmpty { return .empty }
        if mark != nil || entry.isFirst, WhatsAppPhrases.encryptionNotice.matches(line) {
            return .systemLine
        }
        if WhatsAppPhrases.deleted.contains(phrase) { return .deleted }
        if WhatsAppPhrases.missedCalls.contains(phrase) { return .call }
        // Android's word for a call, or for a photo that could be seen once.
        if line == "null", !entry.header.shape.hasSeconds { return .empty }
        guard mark != nil else { return nil }
        let start = String(phrase.prefix { !",.،".contains($0) }).trimmed
        if WhatsAppPhrases.missedCalls.contains(start) || WhatsAppPhrases.calls.contains(start) {
            return .call
        }
        // In any language, iOS marks both the header and the words in place of a file.
        let isShort = line.count < 40 && !line.contains("://") && !line.hasPrefix("@")
        return entry.header.isMarked && !entry.isFirst && mark == "\u{200E}" && isShort
            ? .missingFile : nil
    }
}

extension Unicode.Scalar {
    /// The left-to-right mark, or its opposite, which phones in right-to-left languages use.
    fileprivate var isMark: Bool { self == "\u{200E}" || self == "\u{200F}" }
}
