/// Reads JSON into the nodes of a `JSONDocument`, in one pass and without recursion.
///
/// It forgives what real senders get wrong: a comma before a closing bracket, line breaks in a
/// string, Telegram's `\x0B`, and half a surrogate pair at the end of a text that was cut. Strings
/// lose their control characters, and the colour codes of terminals.
struct JSONParser {
    private(set) var nodes: [JSONDocument.Node] = []
    private(set) var texts: [UInt8] = []

    private let bytes: [UInt8]
    private var at: Int = 0
    /// The arrays and objects around the current place.
    private var open: [Int] = []

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// False if the bytes are not one whole value.
    mutating func readDocument() -> Bool {
        repeat {
            skipSpace()
            if let closer, take(closer) {
                nodes[open.removeLast()].next = UInt32(nodes.count)
            } else {
                guard closer != "}" || readKey() else { return false }
                if sign == "{" || sign == "[" {
                    open.append(nodes.count)
                    add(sign == "{" ? .object : .array, from: texts.count)
                    at += 1
                    continue
                }
                guard sign == "\"" ? readString() : readLiteral() else { return false }
            }
            skipSpace()
            if let closer, sign != closer, !take(",") { return false }
        } while !open.isEmpty
        return at == bytes.count
    }

    /// The next byte; zero at the end.
    private var sign: Unicode.Scalar { Unicode.Scalar(at < bytes.count ? bytes[at] : 0) }

    private var closer: Unicode.Scalar? { open.last.map { nodes[$0].kind == .object ? "}" : "]" } }

    private mutating func take(_ wanted: Unicode.Scalar) -> Bool {
        guard sign == wanted else { return false }
        at += 1
        return true
    }

    private mutating func skipSpace() {
        while sign == " " || sign == "\n" || sign == "\r" || sign == "\t" { at += 1 }
    }

    private mutating func add(_ kind: JSONDocument.Kind, from start: Int) {
        nodes.append(
            JSONDocument.Node(
                kind: kind, start: UInt32(start), end: UInt32(texts.count),
                next: UInt32(nodes.count + 1)))
    }

    private mutating func readKey() -> Bool {
        guard readString() else { return false }
        skipSpace()
        guard take(":") else { return false }
        skipSpace()
        return true
    }

    private mutating func readLiteral() -> Bool {
        let (first, start) = (at, texts.count)
        let kind: JSONDocument.Kind =
            sign == "n" ? .null : sign == "t" || sign == "f" ? .boolean : .number
        if kind == .number {
            guard skipNumber() else { return false }
        } else {
            let word = sign == "n" ? "null" : sign == "t" ? "true" : "false"
            for letter in word.utf8 where !take(Unicode.Scalar(letter)) { return false }
        }
        for index in first..<at { texts.append(bytes[index]) }
        add(kind, from: start)
        return true
    }

    private mutating func skipNumber() -> Bool {
        _ = take("-")
        guard skipDigits(), !take(".") || skipDigits() else { return false }
        guard take("e") || take("E") else { return true }
        _ = take("+") || take("-")
        return skipDigits()
    }

    private mutating func skipDigits() -> Bool {
        let first = at
        while sign >= "0", sign <= "9" { at += 1 }
        return at > first
    }

    private mutating func readString() -> Bool {
        guard take("\"") else { return false }
        let start = texts.count
        while !take("\"") {
            guard at < bytes.count else { return false }
            if take("\\") {
                guard let scalar = readEscape() else { return false }
                UTF8.encode(scalar) { if !$0.isControl { texts.append($0) } }
                if scalar == "\u{1B}" { at = bytes.endOfTerminalCode(behindEscape: at) }
            } else {
                if !bytes[at].isControl { texts.append(bytes[at]) }
                at = bytes[at] == .escape ? bytes.endOfTerminalCode(behindEscape: at + 1) : at + 1
            }
        }
        add(.string, from: start)
        return true
    }

    private mutating func readEscape() -> Unicode.Scalar? {
        let letter = sign
        at += 1
        switch letter {
        case "\"", "\\", "/": return letter
        case "n": return "\n"
        case "t": return "\t"
        case "b", "f", "r": return "\0"
        case "x": return readHex(digits: 2).flatMap { Unicode.Scalar($0) }
        case "u":
            guard let unit = readHex(digits: 4) else { return nil }
            let behind = at
            if unit >> 10 == 0x36, take("\\"), take("u"), let low = readHex(digits: 4),
                low >> 10 == 0x37
            {
                return Unicode.Scalar(0x10000 + ((unit & 0x3FF) << 10 | low & 0x3FF))
            }
            at = behind
            return Unicode.Scalar(unit) ?? "\u{FFFD}"
        default: return nil
        }
    }

    private mutating func readHex(digits: Int) -> UInt32? {
        var number: UInt32 = 0
        for _ in 0..<digits {
            guard at < bytes.count, let digit = bytes[at].hexValue else { return nil }
            number = number << 4 | UInt32(digit)
            at += 1
        }
        return number
    }
}
