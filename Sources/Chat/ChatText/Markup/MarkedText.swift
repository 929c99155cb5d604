/// The bytes of a text, and which of them are code. Its places are offsets of bytes.
struct MarkedText {
    private let bytes: [UInt8]
    /// One for each byte, or none if the text has no code.
    private var code: [Bool] = []

    /// Finds no code.
    init(plain text: String) { bytes = Array(text.utf8) }

    /// Code lies between two fences of three backticks, or between two equal runs of backticks on
    /// one line. CommonMark also has fences of tildes, indented code and runs within a paragraph.
    init(_ text: String, isCommonMark: Bool = false) {
        self.init(plain: text)
        var start = 0
        for block in isCommonMark ? CodeBlocks.ranges(in: self) : [] {
            markBackticks(in: start..<block.lowerBound, spansLines: true)
            mark(block)
            start = block.upperBound
        }
        markBackticks(in: start..<count, spansLines: isCommonMark)
    }

    var count: Int { bytes.count }

    /// The byte, to be compared with ASCII signs; zero outside the text.
    subscript(at: Int) -> Unicode.Scalar { Unicode.Scalar(at >= 0 && at < count ? bytes[at] : 0) }

    func isCode(_ at: Int) -> Bool { at < code.count && code[at] }

    func string(_ range: Range<Int>) -> String { String(decoding: bytes[range], as: UTF8.self) }

    /// Whether `signs`, which have no capitals, stand there in either case.
    func has(_ signs: String, at start: Int) -> Bool {
        var at = start
        for sign in signs.utf8 {
            let byte = self[at].value
            guard (0x41...0x5A).contains(byte) ? byte | 0x20 == sign : byte == sign else {
                return false
            }
            at += 1
        }
        return true
    }

    /// The first place with such a byte, or else the limit.
    func index(from start: Int, to limit: Int = .max, where stops: (Unicode.Scalar) -> Bool) -> Int
    {
        var at = start
        while at < min(limit, count), !stops(self[at]) { at += 1 }
        return at
    }

    /// Whether the byte is part of a letter or digit.
    func isWord(_ at: Int) -> Bool {
        if self[at].isASCII { return self[at].isASCIIAlphanumeric }
        var start = at
        while start > 0, UTF8.isContinuation(bytes[start]) { start -= 1 }
        return string(start..<min(start + 4, count)).unicodeScalars.first?.isAlphanumeric ?? false
    }

    /// The end of the bare address that begins there, if one does.
    func endOfAddress(at start: Int) -> Int? {
        guard !self[start - 1].isASCIIAlphanumeric,
            has("http://", at: start) || has("https://", at: start) || has("www.", at: start)
        else { return nil }
        return index(from: start) { $0 <= " " || $0 == "<" || $0 == ">" || $0 == "*" || $0 == "`" }
    }

    /// The end of the address of a `[label](URL)`, if one begins there. It may hold parentheses,
    /// but no nested ones.
    func endOfTarget(at start: Int) -> Int? {
        guard Address.schemes.contains(where: { has($0, at: start) }) else { return nil }
        func next(from start: Int) -> Int {
            index(from: start) { $0 <= " " || $0 == "(" || $0 == ")" || $0 == "<" || $0 == ">" }
        }
        var end = next(from: start)
        while self[end] == "(" {
            let close = next(from: end + 1)
            guard self[close] == ")" else { return nil }
            end = next(from: close + 1)
        }
        return end
    }

    /// The end of the `@name` that begins there, if one does. It may include a full stop.
    func endOfName(at start: Int) -> Int? {
        guard self[start] == "@", !isWord(start - 1) else { return nil }
        let end = index(from: start + 1, to: start + 1 + UserTag.bytesMax) {
            !$0.isASCIIAlphanumeric && !UserTag.isMark($0)
        }
        return end > start + 1 && !isWord(end) ? end : nil
    }

    private mutating func mark(_ range: Range<Int>) {
        if code.isEmpty { code = Array(repeating: false, count: count) }
        for at in range { code[at] = true }
    }

    private mutating func markBackticks(in range: Range<Int>, spansLines: Bool) {
        var start = range.lowerBound
        while let open = fence(from: start, to: range.upperBound),
            let close = fence(from: open + 3, to: range.upperBound)
        {
            markSpans(in: start..<open, spansLines: spansLines)
            start = close + 3
            mark(open..<start)
        }
        markSpans(in: start..<range.upperBound, spansLines: spansLines)
    }

    private func fence(from start: Int, to limit: Int) -> Int? {
        stride(from: start, to: limit - 2, by: 1).first { self[$0] == "`" && has("```", at: $0) }
    }

    /// Looking ahead from each run for an equal one would take more than linear time, so one pass
    /// links each run to the next of its length.
    private mutating func markSpans(in range: Range<Int>, spansLines: Bool) {
        var runs: [(start: Int, endOfPartner: Int?)] = []
        var latest: [Int: Int] = [:]
        var at = range.lowerBound
        while at < range.upperBound {
            if self[at] == "`" {
                let end = index(from: at, to: range.upperBound) { $0 != "`" }
                if let earlier = latest.updateValue(runs.count, forKey: end - at) {
                    runs[earlier].endOfPartner = end
                }
                runs.append((at, nil))
                at = end
            } else {
                if self[at] == "\n", !spansLines || self[at + 1] == "\n" { latest = [:] }
                at += 1
            }
        }
        for case (let start, let end?) in runs where !isCode(start) { mark(start..<end) }
    }
}
