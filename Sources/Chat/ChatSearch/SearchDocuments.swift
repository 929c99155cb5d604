import ChatModel
import SearchIndex

/// What of an entry stands in the index.
enum SearchDocuments {
    /// What gives a document its terms.
    struct Content {
        /// The text, then the names of the files.
        let texts: [String]
        /// The term of the message that it answers.
        let reply: [UInt8]?
    }

    /// The term of all replies to a message. No word, so no query, begins with its first byte.
    static func replyTerm(_ conversation: ConversationID, _ seq: EntrySequence) -> [UInt8] {
        Array("\u{1}\(conversation)/\(seq)".utf8)
    }

    /// The document of an entry; nil when it has none: it is no message, is encrypted, or was
    /// erased.
    static func document(_ entry: Entry) -> (document: SearchDocument, content: Content)? {
        guard case .message(let message) = entry.body, !message.isErased,
            message.content.encrypted == nil
        else { return nil }
        let document = SearchDocument(
            key: DocumentKey(conversation: SearchID(entry.conversation), seq: entry.seq),
            time: entry.atMs, sender: SearchID(entry.from), flags: flags(message.content))
        let content = Content(
            texts: [message.content.text] + message.content.media.map(\.name),
            reply: message.content.replyTo.map { replyTerm(entry.conversation, $0) })
        return (document, content)
    }

    private static func flags(_ content: MessageContent) -> DocumentFlags {
        var flags: DocumentFlags = []
        for item in content.media {
            switch item.type.prefix(while: { $0 != "/" }) {
            case "image": flags.insert(.image)
            case "video": flags.formUnion([.file, .video])
            case "audio": flags.formUnion([.file, .audio])
            default: flags.formUnion([.file, .document])
            }
        }
        if !content.mentions.isEmpty { flags.insert(.mention) }
        if hasLink(content.text) { flags.insert(.link) }
        return flags
    }

    /// True when a text has a web address: `http://` or `https://`, in any case, and something
    /// behind it.
    static func hasLink(_ text: String) -> Bool {
        var text = text
        return text.withUTF8 { bytes in
            bytes.indices.contains { bytes[$0] == UInt8(ascii: ":") && isLink(bytes, colon: $0) }
        }
    }

    private static func isLink(_ bytes: UnsafeBufferPointer<UInt8>, colon: Int) -> Bool {
        guard colon + 3 < bytes.count, bytes[(colon + 1)...].starts(with: "//".utf8),
            bytes[colon + 3] > 0x20
        else { return false }
        return ["http", "https"].contains { scheme in
            bytes[..<colon].suffix(scheme.utf8.count).elementsEqual(scheme.utf8) { $0 | 0x20 == $1 }
        }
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
    /// Adds the words of some texts. A position between two texts stays free: a phrase asks at most
    /// for the next but one, so none begins in one text and ends in another.
    mutating func put(
        _ document: SearchDocument, _ content: SearchDocuments.Content, _ tokenizer: inout Tokenizer
    ) {
        put(document) { give in
            content.reply?.withUnsafeBytes { give($0, 0) }
            var first: UInt32 = 0
            for var text in content.texts {
                var last = first
                text.withUTF8 { bytes in
                    tokenizer.tokenize(UnsafeRawBufferPointer(bytes)) { word, position, _, _ in
                        last = first &+ position
                        give(word, last)
                    }
                }
                first = last &+ 2
            }
        }
    }
}
