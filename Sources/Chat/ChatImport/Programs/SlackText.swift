import ChatText

/// Chooses what an exported message says. An export also has parts that Slack has added, or that
/// repeat each other: the text beside rich text, and previews of links.
struct SlackText {
    /// In Magpie's markup.
    let text: String
    /// The entry's own text, if that is a summary with other words than its rich text.
    private(set) var unusedSummary: String?

    init(_ entry: JSON, _ layout: SlackLayout) {
        let (written, blocks) = (entry["text"].text, entry["blocks"].array)
        let converted = layout.text(entry["text"])
        // A person's rich text repeats the text. An app's text is a summary for notifications.
        let (richTexts, newEmoji) = Self.texts(in: blocks.filter(Self.isRich))
        let hasRichWords = Self.hasWords(richTexts)
        let all = blocks.map(layout.block)
        let rich = zip(blocks, all).filter { Self.isRich($0.0) }.map(\.1)
        // Pieces may end within a word, which is whole again once they are joined.
        let isRepeated =
            written.map {
                Self.areWords(of: richTexts, in: [$0])
                    || Self.hasWords(rich) && Self.areWords(of: rich, in: [converted])
            } ?? false
        // Only rich text tells a style from a sign that was typed, and what a new emoji looks like.
        // But it lacks some names.
        let isWhole =
            (!newEmoji.isEmpty || rich.contains(where: Markup.hasSigns))
            && (Self.letters([converted]) == Self.letters(all)
                || Self.areWords(of: [converted], in: all + newEmoji))
        var lines = zip(blocks, all).filter { !isRepeated || isWhole || !Self.isRich($0.0) }.map(
            \.1)
        let isInBlocks = !lines.isEmpty && Self.areWords(of: [converted], in: lines)
        if !isRepeated {
            unusedSummary = isInBlocks ? nil : written
        } else if !isWhole, hasRichWords || !isInBlocks || !Self.hasWords([converted]) {
            lines.insert(converted, at: 0)
        }
        // Below a person's text, cards are previews of its links.
        let hasOwnCards = written == nil && !hasRichWords || entry["bot_id"].exists
        for card in entry["attachments"].array {
            if card["is_share"].isTrue {
                lines += Self.forwarded(card, layout)
            } else if hasOwnCards {
                lines.append(layout.attachment(card))
            } else if !card["from_url"].exists, !card["app_unfurl_url"].exists {
                lines.append(layout.blocks(card["blocks"]))
            }
        }
        text = layout.lines(lines)
    }

    private static func forwarded(_ card: JSON, _ layout: SlackLayout) -> [String] {
        let blocks = card["message_blocks"].array.map { $0["message"]["blocks"] }
        let text =
            layout.text(card["text"]).nonEmpty ?? layout.lines(blocks.map(layout.blocks)).nonEmpty
            ?? layout.text(card["fallback"])
        let author = layout.text(card["author_name"]).nonEmpty ?? "somebody"
        return [Markup.forwarded(from: author), Markup.quote(text)]
    }

    private static func isRich(_ block: JSON) -> Bool { block["type"].text == "rich_text" }

    /// Whether `whole` has all words of `parts`. Most messages need no look at single words.
    private static func areWords(of parts: [String], in whole: [String]) -> Bool {
        parts == whole || !hasWords(parts) || words(parts).isSubset(of: words(whole))
    }

    private static func hasWords(_ texts: [String]) -> Bool {
        texts.contains { $0.contains(where: isOfWord) }
    }

    private static func words(_ texts: [String]) -> Set<Substring> {
        Set(texts.flatMap { $0.split { !isOfWord($0) } })
    }

    private static func letters(_ texts: [String]) -> String { texts.joined().filter(isOfWord) }

    /// ASCII needs no search in Unicode's tables.
    private static func isOfWord(_ character: Character) -> Bool {
        switch character.asciiValue.map(Unicode.Scalar.init) {
        case nil: character.isLetter || character.isNumber
        case ("0"..."9")?, ("A"..."Z")?, ("a"..."z")?: true
        default: false
        }
    }

    /// What the pieces of rich text say, as the text beside them would spell it; in any order.
    /// `newEmoji` are the emoji among them whose names Magpie does not know.
    private static func texts(in blocks: [JSON]) -> (all: [String], newEmoji: [String]) {
        var (texts, newEmoji, rest) = ([String](), [String](), blocks)
        while let element = rest.popLast() {
            texts += ["text", "url", "user_id", "name"].compactMap { element[$0].text }
            if element["unicode"].exists, let name = element["name"].text, Emoji.named(name) == nil
            {
                newEmoji.append(name)
                if let tone = element["skin_tone"].integer { newEmoji.append("skin-tone-\(tone)") }
            }
            rest += element["elements"].array
        }
        return (texts, newEmoji)
    }
}
