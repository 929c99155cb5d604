import Bytes
import ChatModel
import SearchIndex

/// What of an entry stands in the index.
enum SearchDocuments {
    /// What gives a document its terms.
    struct Content {
        let written: MessageContent
        /// The term of the message that it answers.
        let reply: [UInt8]?

        /// The text, then the names of the files.
        var texts: [String] { [written.text] + written.media.map(\.name) }
    }

    /// The term of all replies to a message. No word, so no query, begins with its first byte.
    static func replyTerm(_ conversation: ConversationID, _ seq: EntrySequence) -> [UInt8] {
        Array("\u{1}\(conversation)/\(seq)".utf8)
    }

    /// The document of an entry; nil when it has none: it is no message, is encrypted, or was
    /// erased.
    static func document(_ entry: Entry) -> (document: SearchDocument, content: Content)? {
        guard let written = entry.liveContent, !written.isEncrypted else { return nil }
        let document = SearchDocument(
            key: DocumentKey(conversation: SearchID(entry.conversation), seq: entry.seq),
            time: entry.atMs, sender: SearchID(entry.from), flags: flags(written))
        let content = Content(
            written: written, reply: written.replyTo.map { replyTerm(entry.conversation, $0) })
        return (document, content)
    }

    private static func flags(_ content: MessageContent) -> DocumentFlags {
        // An empty literal would go through generic code of the standard library.
        var flags = DocumentFlags(rawValue: 0)
        if content.withText(hasLink) { flags.insert(.link) }
        if content.isOnlyText { return flags }
        for item in content.media {
            switch item.type.prefix(while: { $0 != "/" }) {
            case "image": flags.insert(.image)
            case "video": flags.formUnion([.file, .video])
            case "audio": flags.formUnion([.file, .audio])
            default: flags.formUnion([.file, .document])
            }
        }
        if !content.mentions.isEmpty { flags.insert(.mention) }
        return flags
    }

    /// True when a text has a web address: `http://` or `https://`, in any case, and something
    /// behind it.
    static func hasLink(_ text: Span<UInt8>) -> Bool {
        var start = 0
        while let colon = ByteScan.first(UInt8(ascii: ":"), in: text, from: start) {
            if isLink(text, colon: colon) { return true }
            start = colon + 1
        }
        return false
    }

    private static func isLink(_ bytes: Span<UInt8>, colon: Int) -> Bool {
        guard colon + 3 < bytes.count, bytes[colon + 1] == 0x2F, bytes[colon + 2] == 0x2F,
            bytes[colon + 3] > 0x20
        else { return false }
        let end = colon > 0 && bytes[colon - 1] | 0x20 == UInt8(ascii: "s") ? colon - 1 : colon
        // The number spells "http", and 0x20 makes a letter small.
        return end >= 4 && bytes.load(UInt32.self, at: end - 4) | 0x2020_2020 == 0x7074_7468
    }
}

extension SearchID {
    /// The identifier of a conversation or a user.
    init<Kind>(_ id: Identifier<Kind>) { self.init(high: id.high, low: id.low) }
}

extension SearchHas {
    var flags: DocumentFlags {
        switch self {
        case .image: .image
        case .file: .file
        case .link: .link
        case .mention: .mention
        }
    }
}

extension SegmentBuilder {
    /// Adds a message with the words of its text and of its files' names.
    mutating func put(
        _ document: SearchDocument, _ content: SearchDocuments.Content, _ tokenizer: inout Tokenizer
    ) {
        putWords(of: document) { words in
            content.reply?.withUnsafeBytes { words.add(word: $0, at: 0) }
            content.written.withText { words.add(text: $0, &tokenizer) }
            guard content.written.hasMedia else { return }
            for item in content.written.media {
                words.add(text: item.name.utf8Span.span, &tokenizer)
            }
        }
    }
}
