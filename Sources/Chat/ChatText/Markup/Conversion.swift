/// One pass of a `Converter` over one text.
///
/// Each rule looks ahead only as far as its own opening sign or by a fixed number of bytes, so time
/// is linear. A regular expression would cost microseconds for each match.
struct Conversion {
    /// What stands for the bytes from the current place to `end`.
    private typealias Replacement = (text: String, end: Int)

    private let text: MarkedText
    private let dialect: Dialect
    private let converter: Converter
    private var result: [UInt8] = []
    private var at = 0
    /// Nothing within a bare address is markup, except entities.
    private var endOfAddress = 0
    /// Behind the last `:code:`, where another may begin at once.
    private var endOfEmoji = -1
    /// The stars that close the italic text around the current place.
    private var closer: Range<Int>?
    /// Where the current heading begins in the result, and where it ends in the text.
    private var heading: (start: Int, end: Int)?

    init(_ source: String, _ dialect: Dialect, _ converter: Converter) {
        text = MarkedText(source, isCommonMark: dialect.contains(.commonMarkCode))
        (self.dialect, self.converter) = (dialect, converter)
    }

    mutating func run() -> String {
        while at < text.count {
            if let (replacement, end) = replacement() {
                result += replacement.utf8
                at = end
            } else {
                result.append(UInt8(text[at].value))
                at += 1
            }
            if let (start, end) = heading, at == end {
                let line = String(decoding: result[start...], as: UTF8.self)
                result.replaceSubrange(start..., with: Markup.bold(line, sign: "**").utf8)
                heading = nil
            }
        }
        return String(decoding: result, as: UTF8.self)
    }

    /// No replacement reaches beyond the italic text or the heading in which it begins.
    private var limit: Int { closer?.lowerBound ?? heading?.end ?? text.count }

    private mutating func replacement() -> Replacement? {
        let sign = text[at]
        if sign == "&", dialect.contains(.entities) { return entity() }
        if sign == "<", dialect.contains(.angles) { return angles() }
        if at < endOfAddress || text.isCode(at) { return nil }
        switch sign {
        case ":" where dialect.contains(.emoji): return emoji()
        case "@" where dialect.contains(.names): return name()
        case "#" where dialect.contains(.headings): return openHeading()
        case "*" where dialect.contains(.inlineMarkdown): return italic()
        case "[", "!": return dialect.contains(.inlineMarkdown) ? markdownLink() : nil
        case "h", "H", "w", "W":
            endOfAddress = text.endOfAddress(at: at) ?? 0
            return nil
        default: return nil
        }
    }

    private func entity() -> Replacement? {
        if text.has("&amp;", at: at) { return ("&", at + 5) }
        if text.has("&lt;", at: at) { return ("<", at + 4) }
        return text.has("&gt;", at: at) ? (">", at + 4) : nil
    }

    private func name() -> Replacement? {
        guard let end = text.endOfName(at: at) else { return nil }
        return converter.resolve(.name(text.string((at + 1)..<end)), false).map { ($0, end) }
    }

    /// The label of a link, which holds no links or mentions.
    private func label(_ range: Range<Int>) -> String? {
        let signs = dialect.intersection(text.isCode(at) ? .entities : .plain)
        return converter.convert(text.string(range), from: signs).nonEmpty
    }

    /// Many programs do not escape their text, so `<stdin>` and `Result<A|B>` stay.
    private func angles() -> Replacement? {
        let (start, isInCode) = (at + 1, text.isCode(at))
        let end = text.index(from: start, to: limit) { $0 == "<" || $0 == ">" }
        guard end < limit, text[end] == ">" else { return nil }
        let bar = text.index(from: start, to: end) { $0 == "|" }
        let isWeb = text.has("http://", at: start) || text.has("https://", at: start)
        let mayHaveSpaces = isWeb && bar < end || text.has("!date^", at: start)
        guard mayHaveSpaces || text.index(from: start, to: bar, where: { $0 <= " " }) == bar else {
            return nil
        }
        let label = bar < end ? label((bar + 1)..<end) : nil
        if let reference = reference(start..<bar, label: label) {
            return converter.resolve(reference, isInCode).map { ($0, end + 1) }
        }
        let colon = text.index(from: start, to: bar) { $0 == ":" }
        let hasScheme =
            colon < bar
            && (text.has("://", at: colon) || text.has("mailto:", at: start)
                || text.has("tel:", at: start))
        guard hasScheme || bar < end && !isInCode && !text.isWord(at - 1) else { return nil }
        let address = converter.convert(text.string(start..<bar), from: .entities)
        let link = converter.slackLink(label, to: address, isInCode: isInCode)
        return (link.nonEmpty ?? address, end + 1)
    }

    private func reference(_ target: Range<Int>, label: String?) -> Converter.Reference? {
        guard target.count > 1 else { return nil }
        let key = target.dropFirst()
        switch text[target.lowerBound] {
        case "@" where key.count <= UserTag.bytesMax: return .person(text.string(key), label: label)
        case "#": return .channel(text.string(key), label: label)
        case "!": return .special(text.string(key), label: label)
        default: return nil
        }
    }

    /// A code within a word or a path is none: `a:b:c`, `10:100:5`, `std::x::y`.
    private mutating func emoji() -> Replacement? {
        let follows = at == endOfEmoji
        guard follows || text[at - 1] != ":", let (emoji, end) = emojiCode(at: at) else {
            return nil
        }
        let next = text[end]
        let touchesNext =
            next.isASCIIAlphanumeric || next == ":" && emojiCode(at: end)?.emoji == nil
        if touchesNext && text[at - 1].isASCIIAlphanumeric || next >= "0" && next <= "9" {
            return nil
        }
        endOfEmoji = end
        return emoji.map { ($0, end) }
    }

    private func emojiCode(at start: Int) -> (emoji: String?, end: Int)? {
        var end = text.index(from: start + 1, to: start + 61) {
            !($0 >= "a" && $0 <= "z" || $0 >= "0" && $0 <= "9" || $0 == "_" || $0 == "+"
                || $0 == "-")
        }
        guard end > start + 1, text[end] == ":" else { return nil }
        let tone = text[end + 12]
        if text.has("::skin-tone-", at: end), tone >= "2", tone <= "6", text[end + 13] == ":" {
            end += 13
        }
        return (Emoji.named(text.string((start + 1)..<end)), end + 1)
    }

    private mutating func openHeading() -> Replacement? {
        guard at == 0 || text[at - 1] == "\n" else { return nil }
        let space = text.index(from: at, to: at + 6) { $0 != "#" }
        let end = text.index(from: at) { $0 == "\n" }
        guard text[space] == " ", space + 1 < end, !text.isCode(end) else { return nil }
        heading = (result.count, end)
        return ("", space + 1)
    }

    /// Markdown's `*text*` and `***text***`.
    private mutating func italic() -> Replacement? {
        if let stars = closer {
            closer = nil
            return (stars.count == 1 ? "_" : "_**", stars.upperBound)
        }
        func isApart(_ at: Int) -> Bool { text[at] != "*" && text[at] != "_" && !text.isWord(at) }
        guard isApart(at - 1), text[at - 1] != "\\" else { return nil }
        let start = text.index(from: at) { $0 != "*" }
        let width = start - at
        guard width == 1 || width == 3, text[start] > " " else { return nil }
        let end = text.index(from: start) { $0 == "*" || $0 == "\n" }
        guard text.has(width == 1 ? "*" : "***", at: end), !text.isCode(end), text[end - 1] > " ",
            text[end - 1] != "\\", isApart(end + width)
        else { return nil }
        closer = end..<(end + width)
        return (width == 1 ? "_" : "**_", start)
    }

    /// `[label](URL)`, also as an image, with `<URL>`, or with a title behind the address.
    private func markdownLink() -> Replacement? {
        let open = text[at] == "!" ? at + 1 : at
        guard text[open] == "[" else { return nil }
        let close = text.index(from: open + 1) { $0 == "[" || $0 == "]" || $0 == "\n" }
        guard text.has("](", at: close) else { return nil }
        let start = close + (text[close + 2] == "<" ? 3 : 2)
        guard let target = text.endOfTarget(at: start) else { return nil }
        var end = text[target] == ">" ? target + 1 : target
        if text.has(" \"", at: end) {
            end = text.index(from: end + 2) { $0 == "\"" || $0 == "\n" }
            if text[end] == "\"" { end += 1 }
        }
        guard end < limit, text[end] == ")" else { return nil }
        let address = converter.convert(
            text.string(start..<target), from: dialect.intersection(.entities))
        return converter.link(label((open + 1)..<close), to: address).nonEmpty.map { ($0, end + 1) }
    }
}
