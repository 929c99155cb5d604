/// What a Slack message says lies in its text, its blocks and its cards.
enum SlackText {
    /// In Slack's own markup.
    static func of(_ entry: JSON) -> String {
        let (written, cards) = (entry["text"].text, entry["attachments"].array)
        // Blocks of rich text repeat the text; for others it is only a summary.
        let summary = Set([written ?? ""] + (written ?? "").parts(separatedBy: "\n"))
        let blocks = ([entry] + cards.filter { !isPreview($0) }).flatMap { $0["blocks"].array }
            .filter { !["rich_text", "actions"].contains($0["type"].text) }
        var lines = [written ?? ""] + blocks.flatMap(texts).filter { !summary.contains($0) }
        for card in cards {
            if card["is_share"].isTrue {
                lines.append("_Forwarded from \(card["author_name"].text ?? "somebody")_")
                lines.append(Markup.quote(card["text"].text ?? card["fallback"].text ?? ""))
            } else if written == nil || entry["bot_id"].exists {
                // Below a person's text, cards are previews of its links.
                lines.append(Markup.text(ofCards: [card]))
            }
        }
        return lines.filter { !$0.isEmpty }.joined(separator: "\n")
    }

    private static func isPreview(_ card: JSON) -> Bool {
        card["from_url"].exists || card["app_unfurl_url"].exists
    }

    /// A row of a table is one line.
    private static func texts(in block: JSON) -> [String] {
        let text = block["text"].text
        if let address = block["url"].text { return ["<\(address)|\(text ?? "")>"] }
        if let user = block["user_id"].text { return ["<@\(user)>"] }
        if let text = text ?? block["name"].text.map({ ":\($0):" }) { return [text] }
        let rows = block["rows"].array.map { row in
            row.array.map { texts(in: $0).joined() }.joined(separator: " | ")
        }
        let parts = [block["text"]] + block["fields"].array + block["elements"].array
        return rows + parts.filter(\.exists).flatMap(texts)
    }
}
