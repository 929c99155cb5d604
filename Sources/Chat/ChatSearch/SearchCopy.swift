/// A text that somebody may have copied out of a message: whether a message holds it as it stands,
/// letter case and the length of blanks aside.
struct SearchCopy {
    private let pattern: [UInt8]
    /// Of each beginning of the pattern, how long the longest other one is that it ends with.
    private let borders: [Int]

    init(_ text: String) {
        let pattern = Self.plain(text)
        var borders = [0]
        var length = 0
        for byte in pattern.dropFirst() {
            while length > 0, pattern[length] != byte { length = borders[length - 1] }
            if pattern[length] == byte { length += 1 }
            borders.append(length)
        }
        self.pattern = pattern
        self.borders = borders
    }

    /// Whether `text` holds it. The search of Knuth, Morris and Pratt: no text makes it slower than
    /// one look at each byte.
    func isPart(of text: String) -> Bool {
        var length = 0
        for byte in Self.plain(text) where length < pattern.count {
            while length > 0, pattern[length] != byte { length = borders[length - 1] }
            if pattern[length] == byte { length += 1 }
        }
        return length == pattern.count
    }

    private static func plain(_ text: String) -> [UInt8] {
        Array(text.lowercased().split(whereSeparator: \.isWhitespace).joined(separator: " ").utf8)
    }
}
