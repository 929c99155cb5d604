/// Writes Magpie's markup, which has `*bold*`, `**bold**`, `_italic_`, `~struck~`, code, quotes and
/// lists, but no headings. Only messages of programs show `[label](URL)` without its address.
package enum Markup {
    /// A link in a person's message, which must show its address.
    package static func link(_ label: String?, to address: String) -> String {
        guard let label = label?.trimmed.nonEmpty else { return address }
        guard spells(label, address) else { return "\(label) (\(address))" }
        return address.begins(with: "http") ? address : label
    }

    /// Styles each line by itself, as Magpie's signs do not span lines or touch spaces. Of several
    /// signs, the first is the outermost.
    package static func style(_ text: String, with signs: String) -> String {
        text.parts(separatedBy: "\n").map { line in
            let content = line.trimmed
            if content.isEmpty { return line }
            let indent = String(line.unicodeScalars.prefix(while: \.properties.isWhitespace))
            let rest = line.utf8.dropFirst(indent.utf8.count + content.utf8.count)
            let openers = Self.signs(signs, before: content)
            let styled = openers + content + String(openers.reversed())
            return indent + styled + String(decoding: rest, as: UTF8.self)
        }.joined(separator: "\n")
    }

    /// One star or tilde before `/deploy` or `.env` would be read as a pattern or a path.
    private static func signs(_ signs: String, before content: String) -> String {
        guard ["/", "?", ".", "-", ":*"].contains(where: content.begins) else { return signs }
        return signs.map { sign in
            sign != "_" && signs.count { $0 == sign } == 1 ? "\(sign)\(sign)" : "\(sign)"
        }.joined()
    }

    /// Quotes each line that is not empty.
    package static func quote(_ text: String) -> String {
        text.parts(separatedBy: "\n").map { $0.isEmpty ? $0 : "> " + $0 }.joined(separator: "\n")
    }

    /// A link in a program's message. Without a valid address it is only its label.
    static func labelledLink(_ label: String?, to address: String) -> String {
        let label = label?.oneLine.nonEmpty
        guard let target = Address.encoded(address) else { return label.map(literal) ?? "" }
        guard let label, label != address else { return target }
        if address == "mailto:" + label { return literal(label) }
        return "[\(balanced(literal(label)))](\(target))"
    }

    /// Whether a label says the address, with or without its scheme.
    static func spells(_ label: String, _ address: String) -> Bool {
        ["", "http://", "https://", "mailto:", "tel:"].contains { $0 + label == address }
    }

    /// Text that can neither be a link with a label nor open a block of code.
    static func literal(_ text: String) -> String {
        var result: [UInt8] = []
        for byte in text.utf8 {
            let sign = Unicode.Scalar(byte)
            if sign == "(", result.last == UInt8(ascii: "]") { result.append(UInt8(ascii: " ")) }
            if sign == "`", result.count > 1, result.suffix(2) == [byte, byte] { continue }
            result.append(byte)
        }
        return String(decoding: result, as: UTF8.self)
    }

    /// Bold, unless the text has stars of its own that would run into these.
    static func bold(_ text: String, sign: String = "*") -> String {
        let (bytes, star) = (text.trimmed.utf8, UInt8(ascii: "*"))
        let hasStars =
            bytes.first == star || bytes.last == star
            || zip(bytes, bytes.dropFirst()).contains { $0 == star && $1 == star }
        return hasStars ? text : style(text, with: sign)
    }

    /// Puts `lead` before a text: on a line of its own if the text begins with a block.
    static func joined(_ lead: String, _ text: String) -> String {
        if lead.isEmpty || text.isEmpty { return lead + text }
        let isBlock = ["> ", "- ", "* ", "• ", "1. ", "```"].contains(where: text.begins)
        return lead + (isBlock ? "\n" : " ") + text
    }

    /// The text, or as many whole characters of it as fit into `bytesMax` with an ellipsis. A block
    /// of code that the cut would leave open is closed, so that its content stays code.
    static func cut(_ text: String, to bytesMax: Int) -> String {
        guard text.utf8.count > bytesMax else { return text }
        guard bytesMax >= 3 else { return "" }
        let start = prefix(of: text, bytesMax: bytesMax - 3)
        guard bytesMax >= 6, endsInBlock(start) else { return start + "…" }
        var shorter = prefix(of: start, bytesMax: bytesMax - 6)
        while shorter.last == "`" { shorter.removeLast() }
        return shorter + (endsInBlock(shorter) ? "```…" : "…")
    }

    private static func prefix(of text: String, bytesMax: Int) -> String {
        guard text.utf8.count > bytesMax else { return text }
        // The first scalar that does not fit tells whether the character before it is whole.
        let bytes = Array(text.utf8.prefix(bytesMax + 4))
        var end = bytesMax + 1
        while end < bytes.count, UTF8.isContinuation(bytes[end]) { end += 1 }
        return String(String(decoding: bytes[..<end], as: UTF8.self).dropLast())
    }

    private static func endsInBlock(_ text: String) -> Bool {
        var (run, isOpen, isEscaped) = (0, false, false)
        for byte in text.utf8 {
            run = byte == UInt8(ascii: "`") && !isEscaped ? run + 1 : 0
            isEscaped = byte == UInt8(ascii: "\\") && !isOpen
            if run == 3 { (run, isOpen) = (0, !isOpen) }
        }
        return isOpen
    }

    /// Brackets without a partner would end a label early or never, so they become full-width ones.
    private static func balanced(_ label: String) -> String {
        var (scalars, open) = (Array(label.unicodeScalars), [Int]())
        for index in scalars.indices {
            if scalars[index] == "[" { open.append(index) }
            if scalars[index] == "]", open.popLast() == nil { scalars[index] = "］" }
        }
        for index in open { scalars[index] = "［" }
        return String(String.UnicodeScalarView(scalars))
    }
}
