import ChatText

/// Telegram's text is a string, or a list of strings and styled parts.
enum TelegramText {
    private static let signs = ["bold": "*", "italic": "_", "strikethrough": "~"]

    static func markup(_ entry: JSON, _ out: Collector) -> String {
        if let plain = entry["text"].text { return plain }
        let parts = entry[entry["text"].exists ? "text" : "text_entities"].array
        let texts = parts.map { $0.text ?? $0["text"].text ?? "" }
        var result = ""
        for (index, part) in parts.enumerated() where !texts[index].isEmpty {
            let text = texts[index]
            let (before, after) = (result.last, texts.dropFirst(index + 1).first?.first)
            func onOwnLines(_ block: String) -> String {
                (before ?? "\n" == "\n" ? "" : "\n") + block + (after ?? "\n" == "\n" ? "" : "\n")
            }
            switch part["type"].text ?? "" {
            case "code" where !text.contains("\n"): result += "`\(text)`"
            case "code", "pre": result += onOwnLines("```\n\(text)\n```")
            case "blockquote": result += onOwnLines(Markup.quote(text))
            case "text_link": result += part["href"].text.map { link(text, to: $0) } ?? text
            case "mention_name":
                let person = TelegramReader.peer(part["user_id"])
                result += person.map { out.mention(out.person($0, fallback: text)) } ?? text
            case let type:
                // Inside a word, Magpie would show the signs.
                let isInWord =
                    isWord(before) && isWord(text.first) || isWord(text.last) && isWord(after)
                result +=
                    signs[type].flatMap { isInWord ? nil : Markup.style(text, with: $0) } ?? text
            }
        }
        return result
    }

    /// The white space around the label stays where it is.
    private static func link(_ label: String, to address: String) -> String {
        String(label.prefix(while: \.isWhitespace)) + Markup.link(label, to: address)
            + String(label.reversed().prefix(while: \.isWhitespace).reversed())
    }

    private static func isWord(_ character: Character?) -> Bool {
        character.map { $0.isLetter || $0.isNumber } ?? false
    }
}
