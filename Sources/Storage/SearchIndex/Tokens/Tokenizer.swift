import Bytes

/// What a token stands for; the index does not keep it, a query is planned by it.
enum TokenKind {
    /// A word, a piece of an identifier, a number, an emoji.
    case word
    /// Two characters of a run without spaces.
    case pair
    /// The last character of a run of several.
    case last
    /// The only character of a run.
    case lone
    /// All of a run of Hangul, at the position of its last character.
    case whole
    /// One of the ``WordParts`` of the word before it, at that word's position.
    case part
}

/// Turns text into the terms of the index, by one implementation for messages and queries. A change
/// that gives any text other terms needs a new `version`.
///
/// ASCII words without apostrophes are folded eight bytes at a time. Other tokens go scalar by
/// scalar through the tables: a scalar is mapped (NFKC_Casefold, decomposed), and the result is
/// stripped, composed and added to the open token. Only `init` allocates, and the work is linear in
/// the text: of a word about the first 1,020 bytes are read, of a character 16 marks.
///
/// Rules: docs/formats/search-tokens.md.
package struct Tokenizer: ~Copyable {
    /// The number of these rules, and of the terms that a message has beside its words.
    package static let version: UInt16 = 5
    /// The version of Unicode of the tables: 15_00_00 is 15.0.0.
    package static let unicodeVersion = UnicodeClasses.version
    /// The longest token in bytes. A longer one is its beginning, "~" and 16 hexadecimal digits.
    package static let tokenBytesMax = 64

    static let marksMax = 16
    static let bufferBytes = 1024
    /// Runs move to the buffer's beginning from here on: two characters of 68 bytes fit behind it.
    static let runBytesMax = 768

    typealias Sink = (TokenKind, UnsafeRawBufferPointer, UInt32, Int, Int) -> Void

    /// The open token, folded, and behind it the place where a token is cut to its longest.
    let buffer: UnsafeMutablePointer<UInt8>
    var token = OpenToken()
    /// Those of the open token, if it is a word.
    var parts = WordParts()
    private var position: UInt32 = 0

    /// A tokenizer for any number of texts, one after the other.
    package init() {
        buffer = .allocate(capacity: Self.bufferBytes + Self.tokenBytesMax)
        buffer.initialize(repeating: 0, count: Self.bufferBytes + Self.tokenBytesMax)
    }

    deinit {
        buffer.deallocate()
    }

    /// Calls `body` for each token of `text`: its bytes (1 to 64, valid only inside the call), its
    /// position, and the bytes of the text that it comes from, `start ..< end`. Positions never
    /// fall and are dense from 0; the parts of a word share its position, and the spaced Korean
    /// word that of its last character. Bytes that are no UTF-8 separate tokens.
    package mutating func tokenize(
        _ text: UnsafeRawBufferPointer,
        _ body: (
            _ token: UnsafeRawBufferPointer, _ position: UInt32, _ start: Int, _ end: Int
        ) -> Void
    ) {
        scan(text) { body($1, $2, $3, $4) }
    }

    /// `tokenize` with what each token stands for; inlined, so that `tokenize` pays nothing for it.
    @inline(__always)
    mutating func scan(_ text: UnsafeRawBufferPointer, _ sink: Sink) {
        position = 0
        token = OpenToken()
        // A store of a byte could change `self`, for all that the compiler knows.
        let (ascii, buffer) = (ScalarTables.ascii, buffer)
        var offset = 0
        while offset < text.count {
            if ascii[Int(text[offset])] < Self.wordBytes.lowerBound {
                offset &+= 1
                continue
            }
            let start = offset
            var run = 0
            repeat {
                let eight = EightBytes(text, at: offset)
                UnsafeMutableRawPointer(buffer + (offset &- start))
                    .storeBytes(of: eight.folded, as: UInt64.self)
                run = eight.wordBytes
                offset &+= run
            } while run == 8 && offset &- start < Self.tokenBytesMax
            let next = offset < text.count ? text[offset] : 0
            let mayGoOn =
                ascii[Int(next)] >= Self.wordBytes.lowerBound || Apostrophes.contains(ascii: next)
            if mayGoOn {
                offset = scanScalars(text, from: start, sink)
                continue
            }
            let word = UnsafeRawBufferPointer(start: buffer, count: offset &- start)
            sink(.word, word, position, start, offset)
            if word[word.count &- 1] <= 0x39, let digit = Self.numberStart(in: word) {
                sink(.part, .init(rebasing: word[digit...]), position, start &+ digit, offset)
            }
            position &+= 1
            // What ended the word begins none.
            offset &+= 1
        }
    }

    /// Where the digits begin in a word of ASCII that has letters and then only digits, as `v4`.
    @inline(never)
    private static func numberStart(in word: UnsafeRawBufferPointer) -> Int? {
        guard let digit = word.firstIndex(where: { $0 <= 0x39 }), digit > 0,
            word[digit...].allSatisfy({ $0 <= 0x39 })
        else { return nil }
        return digit
    }

    /// What `ScalarTables.ascii` makes of letters and digits.
    static let wordBytes: ClosedRange<UInt8> = 0x30...0x7A

    /// Gives a token of the buffer, cut to the longest.
    mutating func emit(
        _ kind: TokenKind, _ range: Range<Int>, _ start: Int, _ end: Int, _ sink: Sink
    ) {
        var bytes = UnsafeRawBufferPointer(start: buffer + range.lowerBound, count: range.count)
        if range.count > Self.tokenBytesMax { bytes = cut(bytes) }
        if kind == .whole || kind == .part {
            sink(kind, bytes, position &- 1, start, end)
        } else {
            sink(kind, bytes, position, start, end)
            position &+= 1
        }
    }

    /// The beginning up to a scalar's end, "~", which no other token holds, and the hash of all.
    private func cut(_ bytes: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
        let short = buffer + Self.bufferBytes
        var size = Self.tokenBytesMax - 17
        while bytes[size] & 0xC0 == 0x80 { size &-= 1 }
        for index in 0..<size { short[index] = bytes[index] }
        short[size] = UInt8(ascii: "~")
        var hash = Checksum.xxh3(bytes)
        for index in 1...16 {
            hash = hash &<< 4 | hash &>> 60
            let digit = UInt8(truncatingIfNeeded: hash & 15)
            short[size &+ index] = digit < 10 ? 0x30 + digit : 0x57 + digit
        }
        return UnsafeRawBufferPointer(start: short, count: size &+ 17)
    }
}
