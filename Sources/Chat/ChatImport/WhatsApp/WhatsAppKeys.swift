import Bytes
import ChatText

/// Gives keys to the entries of a chat, which has no identifiers at all.
///
/// A key is the minute and the place in it. The text would change with an edit, and the author with
/// the address book. Entries that release 0.3.0 took for messages are numbered in one series, and
/// all others in a second. So a key does not depend on how an entry is understood today.
///
/// Servers hold these keys. Any change to this file, even to a word, doubles messages in the next
/// import of the same chat.
struct WhatsAppKeys {
    private var counts: [String: Int] = [:]

    /// `exists` tells whether the export has a file of that name.
    mutating func next(for entry: WhatsAppEntry, exists: (String) -> Bool) -> String {
        let isNumbered = Self.author(of: entry) != nil && !Self.isNotice(entry, exists)
        let series = Self.stamp(entry.header) + (isNumbered ? "-" : "+")
        counts[series, default: 0] += 1
        return series + String(counts[series, default: 0])
    }

    /// The key of a chat comes from its beginning. A title would not do: it changes, files get
    /// renamed, and two chats called "Family" must not become one. Pass only people as `authors`.
    /// If the label of a notice counts as one, two groups of a community that were joined in the
    /// same minute get the same key.
    static func key(from first: WhatsAppHeader?, authors: [String], title: String) -> String {
        let marks = ([first.map(stamp) ?? ""] + authors + [title]).prefix(3)
        return Hex.encode(word: Checksum.xxh3(Array(marks.joined(separator: "\n").utf8)))
    }

    /// Finds out what release 0.3.0 made of a chat.
    struct EarlierReading {
        private var opener: String?
        private var first: WhatsAppHeader?
        private var authors: [String] = []

        mutating func add(_ entry: WhatsAppEntry) {
            guard authors.count < 3, let author = WhatsAppKeys.author(of: entry) else { return }
            if WhatsAppKeys.isNotice(entry, { _ in false }) {
                if entry.isFirst { opener = author }
            } else {
                first = first ?? entry.header
                authors = (authors + [WhatsAppEntry.id(of: author)]).distinct
            }
        }

        /// `named` is the title in the export's name.
        func result(named: String?) -> Conversation.Earlier {
            Conversation.Earlier(
                key: WhatsAppKeys.key(from: first, authors: authors, title: opener ?? named ?? ""),
                pair: authors.count == 2 ? authors : [])
        }
    }

    /// The minute of a header, whatever the order and length of the date's numbers.
    private static func stamp(_ header: WhatsAppHeader) -> String {
        (header.date.map { $0 % 100 }.sorted() + [header.second / 60]).map(String.init)
            .joined(separator: ".")
    }

    private static func author(of entry: WhatsAppEntry) -> String? {
        entry.label.flatMap { WhatsAppEntry.quoteCount(in: $0) % 2 == 0 ? $0 : nil }
            .flatMap(WhatsAppEntry.name)
    }

    private static func isNotice(_ entry: WhatsAppEntry, _ exists: (String) -> Bool) -> Bool {
        var text = entry.text.trimmed
        let isMarked = entry.header.shape.hasSeconds && text.unicodeScalars.first == "\u{200E}"
        let start = String(text.unicodeScalars.prefix(80)).visible.lowercased()
        let isEncryption = encryptionNotices.contains(where: start.hasPrefix)
        guard isMarked || isEncryption, !text.utf8.contains(0x0A) else { return false }
        if let (before, inner) = lastBrackets(of: text), edited.matches(inner),
            !inner.contains(":"), inner.utf8.count > 12
        {
            text = before
        }
        if text.isEmpty || namesFile(text, exists) { return false }
        let line = text.visible
        var phrase = line.lowercased()
        if phrase.hasSuffix(".") || phrase.hasSuffix("。") { phrase.removeLast() }
        let isOther =
            deleted.contains(phrase) || line.contains("://") || line.hasPrefix("@")
            || line.count < 60 && call.matches(line)
        return isEncryption || !isOther
    }

    private static func namesFile(_ text: String, _ exists: (String) -> Bool) -> Bool {
        func isFile(_ name: String?, _ label: String?) -> Bool {
            guard let name else { return false }
            return ownName.matches(name) || attached.matches(label ?? "") || exists(name)
        }
        if let groups = lastBrackets(of: text).flatMap({ labelledFile.first(in: $0.inner) }),
            isFile(groups[2], groups[1])
        {
            return true
        }
        let line = text.visible
        if let groups = androidFile.first(in: line), isFile(groups[1], groups[2]) { return true }
        let isBracketed = line.hasPrefix("<") && line.hasSuffix(">") && line.utf8.count < 100
        return isBracketed && omitted.matches(line) || plainOmission.matches(line)
            || markedEnd.first(in: text)?[0].map(omitted.matches) ?? false
    }

    private static func lastBrackets(of text: String) -> (before: String, inner: String)? {
        guard let groups = brackets.first(in: text), let whole = groups[0] else { return nil }
        var rest = text.unicodeScalars.dropLast(whole.unicodeScalars.count)
        while let last = rest.last, last == "\u{200E}" || last == " " { rest = rest.dropLast() }
        return (String(rest), groups[1]?.visible ?? "")
    }

    private static let ownName = Pattern(#"^(?:[A-Z]{3}-\d{8}-WA\d{4}|\d{8}-)"#)
    private static let brackets = Pattern(#"<([^<>\n]{1,300})>\u200E?\z"#)
    private static let labelledFile = Pattern(#"^([^:：]{1,30})[:：]\s?(.+\.\w{1,10})$"#)
    private static let androidFile = Pattern(#"^(.{1,255}\.\w{0,10}) [(<]([^()<>\d]{2,40})[)>]$"#)
    private static let markedEnd = Pattern(#"\u200E([^\u200E\n]{2,50})\z"#)
    private static let plainOmission = Pattern(
        "(?i)^(?:image|video|audio|sticker|gif|document) omitted$")
    private static let encryptionNotices = [
        "messages and calls are end-to-end encrypted.",
        "nachrichten und anrufe sind ende-zu-ende-verschlüsselt.",
    ]
    private static let omitted = Pattern(
        "(?i)omitted|weggelassen|ausgeschlossen|omitid|omis|absent|manquant|omess|ocult|weggelaten"
            + "|m[eé]di[ae]|mídia|medya|медиа|медіа|отсутствует|опущен|pominięt|dahil edilmedi"
            + "|disertakan|utelämna|udeladt|utelatt|vynech|الوسائط|استبعاد|המדיה|הושמט|לא נכלל"
            + "|省略|略去|忽略|メディア|미디어|생략|मीडिया")
    private static let edited = Pattern(
        "(?i)edited|bearbeitet|editó|editad|modifi|bewerkt|изменено|змінено|відредаг|edytowan"
            + "|düzenlendi|diedit|redigera|redigere|muokat|upraven|تعديل|נערכה|编辑|編輯|編集|수정")
    private static let call = Pattern(
        #"(?i)(?:\bcall|anruf|llamada|\bappel|chiamata|chamada|ligação|oproep|звонок)\b"#)
    private static let attached = Pattern(
        "(?i)attached|angehängt|anhang|adjunto|joint|allegato|anex|bijgevoegd|добавлен|прикреплен"
            + "|załącz|ekli|terlampir|مرفق|מצורף|附件|添付|첨부")
    /// `WhatsAppPhrases` knows more of these.
    static let deleted = Set(
        listing:
            "this message was deleted|you deleted this message",
        "diese nachricht wurde gelöscht|du hast diese nachricht gelöscht",
        "se eliminó este mensaje|eliminaste este mensaje|este mensaje fue eliminado",
        "ce message a été supprimé|vous avez supprimé ce message",
        "questo messaggio è stato eliminato|hai eliminato questo messaggio",
        "mensagem apagada|esta mensagem foi apagada|você apagou esta mensagem",
        "dit bericht is verwijderd|je hebt dit bericht verwijderd|u hebt dit bericht verwijderd",
        "данное сообщение удалено|вы удалили данное сообщение|це повідомлення видалено",
        "ta wiadomość została usunięta|bu mesaj silindi|bu mesajı sildiniz",
        "pesan ini telah dihapus|pesan ini dihapus|anda menghapus pesan ini",
        "تم حذف هذه الرسالة|لقد حذفت هذه الرسالة|הודעה זו נמחקה|מחקת את ההודעה הזו",
        "这条消息已被删除|此訊息已刪除|このメッセージは削除されました|삭제된 메시지입니다")
}
