/// Makes JSON as people write it readable for a YAML parser.
///
/// YAML includes JSON but for surrogate pairs and tabs outside of its brackets, and has another
/// kind of comment than the `//` and `/* */` that editors allow in JSON. Every character that stays
/// keeps its line and column, so that what the parser says is true of the file.
struct JSONDialect {
    private let input: [Unicode.Scalar]
    private var next = 0
    private var output = String.UnicodeScalarView()
    /// Where the word that is being read began; nil between words.
    private var wordStart: Int?

    /// The text for the parser; nil when `text` is no JSON: its first word is no bracket.
    static func asYAML(_ text: String) -> String? {
        var dialect = JSONDialect(input: Array(text.unicodeScalars))
        dialect.skipBlanks()
        guard dialect.next == dialect.input.count || "{[".unicodeScalars.contains(dialect.current)
        else { return nil }
        while dialect.next < dialect.input.count { dialect.readToken() }
        return String(dialect.output)
    }

    private init(input: [Unicode.Scalar]) { self.input = input }

    private var current: Unicode.Scalar { input[next] }

    private func follows(_ text: StaticString) -> Bool {
        text.withUTF8Buffer { bytes in
            next + bytes.count <= input.count
                && bytes.indices.allSatisfy { input[next + $0].value == UInt32(bytes[$0]) }
        }
    }

    private mutating func copy() {
        output.append(current)
        next += 1
    }

    /// Leaves out a character and keeps its place.
    private mutating func blank() {
        output.append("\n\r".unicodeScalars.contains(current) ? current : " ")
        next += 1
    }

    private mutating func readToken() {
        if wordStart == nil || isLiteral { skipBlanks() }
        guard next < input.count else { return }
        switch current {
        case " ", "\t", "\r", "\n":
            wordStart = nil
            blank()
        case ",", "{", "}", "[", "]":
            wordStart = nil
            copy()
        // Behind a quoted key a colon ends it; in `https://` it is a part of the word.
        case ":" where wordStart == nil: copy()
        case "\"" where wordStart == nil: readString()
        case "'" where wordStart == nil: readToEnd("'")
        case "#" where wordStart == nil: while next < input.count, !isLineEnd { copy() }
        default:
            if wordStart == nil { wordStart = next }
            copy()
        }
    }

    private var isLineEnd: Bool { current == "\n" || current == "\r" }

    /// Whether the word up to here is a number, `true`, `false` or `null`: a comment may follow.
    private var isLiteral: Bool {
        guard let wordStart, follows("//") || follows("/*") else { return false }
        var word = String.UnicodeScalarView()
        word.append(contentsOf: input[wordStart..<next])
        let text = String(word)
        return ["true", "false", "null"].contains(text) || Double(text) != nil
    }

    /// Passes over white space and comments.
    private mutating func skipBlanks() {
        while next < input.count {
            if follows("//") {
                while next < input.count, !isLineEnd { blank() }
            } else if follows("/*") {
                blank()
                blank()
                while next < input.count, !follows("*/") { blank() }
                for _ in 0..<2 where next < input.count { blank() }
            } else if " \t\r\n".unicodeScalars.contains(current) {
                blank()
            } else {
                return
            }
            wordStart = nil
        }
    }

    private mutating func readToEnd(_ quote: Unicode.Scalar) {
        copy()
        while next < input.count, current != quote { copy() }
        if next < input.count { copy() }
    }

    /// Copies a string. A surrogate pair becomes one escape, which is shorter: the rest of the line
    /// gets its place back by spaces behind the string.
    private mutating func readString() {
        copy()
        var shorter = 0
        while next < input.count, current != "\"" {
            if let pair = surrogatePair {
                let digits = String(pair.value, radix: 16)
                let escape = "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
                output.append(contentsOf: escape.unicodeScalars)
                next += 12
                shorter += 2
            } else {
                if current == "\\", next + 1 < input.count { copy() }
                // JSON takes some characters as they are that YAML wants escaped.
                if isLineEnd || current == "\t" {
                    copy()
                } else {
                    output.append(contentsOf: "\(current)".escaped.unicodeScalars)
                    next += 1
                }
            }
        }
        guard next < input.count else { return }
        copy()
        for _ in 0..<shorter { output.append(" ") }
    }

    /// The character that `\ud83d\udc26` stands for, when that comes next.
    private var surrogatePair: Unicode.Scalar? {
        guard let high = escapedUnit(at: next), (0xD800..<0xDC00).contains(high),
            let low = escapedUnit(at: next + 6), (0xDC00..<0xE000).contains(low)
        else { return nil }
        return Unicode.Scalar(0x10000 + (high - 0xD800) << 10 + (low - 0xDC00))
    }

    private func escapedUnit(at index: Int) -> UInt32? {
        guard index + 6 <= input.count, input[index] == "\\", input[index + 1] == "u" else {
            return nil
        }
        var unit: UInt32 = 0
        for scalar in input[index + 2..<index + 6] {
            guard scalar.isASCII, let digit = Character(scalar).hexDigitValue else { return nil }
            unit = unit << 4 | UInt32(digit)
        }
        return unit
    }
}
