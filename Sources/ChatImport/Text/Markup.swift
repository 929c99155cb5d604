/// Turns the markup of other programs into Magpie's, which has `*bold*`, `**bold**`, `_italic_`,
/// `~struck~`, code, quotes and lists, but no headings and no links with a label.
enum Markup {
    /// An alternative for patterns, so that they match code and addresses first and leave them be.
    static let verbatim = #"```[\s\S]*?```|`[^`\n]+`|https?://[^\s<>*]+"#

    static func link(_ label: String?, to address: String) -> String {
        guard let label = label?.trimmed.nonEmpty else { return address }
        let spellings = ["", "http://", "https://", "mailto:", "tel:"].map { $0 + label }
        guard spellings.contains(address) else { return "\(label) (\(address))" }
        return address.hasPrefix("http") ? address : label
    }

    /// Styles each line by itself, as Magpie's signs do not span lines or touch spaces.
    static func style(_ text: String, with sign: String) -> String {
        lineContent.replace(in: text) { $0[0].map { sign + $0 + sign } }
    }

    static func quote(_ text: String) -> String {
        text.parts(separatedBy: "\n").map { $0.isEmpty ? $0 : "> " + $0 }.joined(separator: "\n")
    }

    /// From the Markdown of Mattermost and Discord, where one star means italic.
    static func fromMarkdown(_ text: String) -> String {
        guard text.utf8.contains(where: { $0 == 0x2A || $0 == 0x5B || $0 == 0x23 }) else {
            return text  // no star, bracket or hash
        }
        return markdown.replace(in: text) { groups in
            if let address = groups[2] { return link(groups[1], to: address) }
            if let heading = groups[3] { return style(heading.filter { $0 != "*" }, with: "**") }
            return groups[4].map { "**_\($0)_**" } ?? groups[5].map { "_\($0)_" }
        }
    }

    /// The text of the cards that bots post in Slack and Mattermost, one part a line.
    static func text(ofCards cards: [JSON]) -> String {
        cards.flatMap { card -> [String] in
            let fields = card["fields"].array.map {
                [$0["title"].text, $0["value"].text].compactMap(\.self).joined(separator: ": ")
            }
            let parts = ["pretext", "title", "title_link", "text"].compactMap { card[$0].text }
            return (parts + fields).isEmpty ? [card["fallback"].text ?? ""] : parts + fields
        }.joined(separator: "\n")
    }

    private static let lineContent = Pattern(#"\S(?:[^\n]*\S)?"#)
    private static let markdown = Pattern(
        verbatim
            + #"|!?\[([^\[\]\n]{0,500})\]\(<?((?:https?://|mailto:)"#
            + #"(?:[^\s()<>]|\([^\s()]{0,200}\)){1,2000})>?(?: "[^"\n]{0,200}")?\)"#
            + #"|(?m:^#{1,6} ([^\n]+))"#
            + #"|(?<![*\\\w])\*\*\*([^*\s][^*\n]*+)(?<!\s)\*\*\*(?![*\w])"#
            + #"|(?<![*\\\w])\*([^*\s][^*\n]*+)(?<![\s\\])\*(?![*\w])"#)
}
