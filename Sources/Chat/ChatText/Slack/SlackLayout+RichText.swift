/// A block of the type `rich_text` holds sections, lists, quotes and code, which hold pieces of
/// text, links, mentions and emoji. Its texts are free of markup.
extension SlackLayout {
    private static let styles: [(field: String, style: TextStyle)] = [
        ("bold", .bold), ("italic", .italic), ("strike", .struck), ("code", .code),
    ]

    func richText(_ block: JSON) -> String {
        map(block["elements"], part).reduce(into: "") { text, part in
            text += (text.isEmpty || text.utf8.last == 0x0A ? "" : "\n") + part
        }
    }

    private func part(_ part: JSON) -> String {
        let elements = part["elements"]
        switch part["type"].text {
        case "rich_text_list":
            let indent = String(
                repeating: "  ", count: min(max(part["indent"].integer ?? 0, 0), 8))
            let first = min(max(part["offset"].integer ?? 0, 0), 1_000_000) + 1
            let isOrdered = part["style"].text == "ordered"
            return zip(first..., map(elements) { line($0["elements"]) }).map { number, item in
                indent + (isOrdered ? "\(number). " : "• ") + item
            }.joined(separator: "\n")
        case "rich_text_quote": return Markup.quote(line(elements))
        case "rich_text_preformatted":
            let code = map(elements) { piece($0, isInCode: true) }.joined()
            return code.isEmpty ? "" : Markup.codeBlock(code)
        default: return elements.exists ? line(elements) : piece(part, isInCode: false)
        }
    }

    /// Slack cuts code wherever it suspects a link, so neighbouring pieces of code are joined.
    private func line(_ elements: JSON) -> String {
        var runs: [(text: String, style: TextStyle)] = []
        for element in map(elements, { $0 }) {
            let style = TextStyle(
                Self.styles.filter { element["style"][$0.field].isTrue }.map(\.style))
            let text = piece(element, isInCode: style.contains(.code))
            if style.contains(.code), runs.last?.style == style {
                runs[runs.count - 1].text += text
            } else {
                runs.append((text, style))
            }
        }
        var writer = MarkupWriter()
        for (text, style) in runs {
            if style.contains(.code) {
                writer.write(text: text, style: style)
            } else {
                writer.write(markup: text, style: style)
            }
        }
        return writer.finish()
    }

    /// Markup, or within code the text itself.
    private func piece(_ element: JSON, isInCode: Bool) -> String {
        func field(_ name: String) -> String? { take(element[name].text) }
        func escaped(_ text: String) -> String { isInCode ? text : Markup.literal(text) }
        func literal(_ name: String) -> String? { field(name).map(escaped) }
        func resolve(_ name: String, _ reference: (String) -> Converter.Reference) -> String {
            field(name).flatMap { converter.resolve(reference($0.oneLine), isInCode) } ?? ""
        }
        switch element["type"].text {
        case "user": return resolve("user_id") { .person($0, label: nil) }
        case "channel": return resolve("channel_id") { .channel($0, label: nil) }
        case "usergroup": return resolve("usergroup_id") { .special("subteam^" + $0, label: nil) }
        case "broadcast": return resolve("range") { .special($0, label: nil) }
        case "team": return literal("team_id") ?? ""
        case "color": return literal("value") ?? ""
        case "date":
            let seconds = field("timestamp") ?? ""
            return escaped(
                field("fallback") ?? Moments.slack(seconds: seconds, format: field("format")))
        case "emoji":
            guard let name = field("name") else { return "" }
            let toned = element["skin_tone"].integer.flatMap {
                Emoji.named("\(name)::skin-tone-\($0)")
            }
            return toned ?? Emoji.named(name) ?? field("unicode").flatMap(Emoji.numbered)
                ?? escaped(":\(name):")
        default:
            guard let written = field("url") else { return literal("text") ?? "" }
            // Some of Slack's clients escape an address here as they do in a message's text.
            let address = converter.convert(written, from: .entities)
            return converter.slackLink(literal("text"), to: address, isInCode: isInCode)
        }
    }
}
