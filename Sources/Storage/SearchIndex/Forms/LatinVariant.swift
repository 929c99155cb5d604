internal import Bytes

/// Makes the same variant terms as ``Spelling`` for digits and composed Latin letters, on the
/// stack. In French or German, every fifth word needs one.
enum LatinVariant {
    /// A letter of two bytes in lower case, and the one or two ASCII letters that it folds to.
    private struct Letter {
        let written: (UInt8, UInt8)
        let folded: (UInt8, UInt8?)
    }

    private static let scalars: Range<Int> = 0xC0..<0x250
    private static let letters: [Letter?] = {
        var tokenizer = Tokenizer()
        return scalars.map { number in
            guard let scalar = Unicode.Scalar(number), case let bytes = Array(scalar.utf8),
                let word = Spelling(bytes.span, &tokenizer), word.written.count == 2,
                word.written[0] >= 0xC2, word.folded.count <= 2,
                word.folded.allSatisfy({ $0 &- 0x61 < 26 }),
                // ŀ ends a word.
                tokenizer.fold(bytes + bytes) == word.folded + word.folded
            else { return nil }
            return Letter(
                written: (word.written[0], word.written[1]),
                folded: (word.folded[0], word.folded.dropFirst().first))
        }
    }()

    /// Gives the term of a stretch to `body`; false if it is long or has other scalars.
    static func make(of text: Span<UInt8>, _ body: (UnsafeRawBufferPointer) -> Void) -> Bool {
        guard text.count <= Tokenizer.tokenBytesMax else { return false }
        // Neither the skeleton nor the spelling is longer than the text.
        let bytesMax = 2 * Tokenizer.tokenBytesMax + 2
        return withUnsafeTemporaryAllocation(byteCount: bytesMax, alignment: 8) { room in
            var term = ReservedBytes(room: room)
            guard write(text, to: &term) else { return false }
            body(UnsafeRawBufferPointer(start: room.baseAddress, count: term.count))
            return true
        }
    }

    @inline(__always)
    private static func write(_ text: Span<UInt8>, to term: inout ReservedBytes) -> Bool {
        term.write(Spelling.mark)
        var (last, isAsWritten): (UInt8, Bool) = (Spelling.mark, true)
        @inline(__always)
        func add(_ folded: UInt8) {
            if Spelling.isLeftOut(folded, behind: last) {
                isAsWritten = false
            } else {
                term.write(folded)
                last = folded
            }
        }
        let isLatin = read(text, ascii: add) { letter in
            isAsWritten = false
            add(letter.folded.0)
            if let second = letter.folded.1 { add(second) }
        }
        guard isLatin, last != Spelling.mark else { return false }
        if isAsWritten { return true }
        term.write(Spelling.space)
        return read(text) {
            term.write($0)
        } other: { letter in
            term.write(letter.written.0)
            term.write(letter.written.1)
        }
    }

    /// Gives the digits and letters in lower case, without joiners; false at any other scalar.
    @inline(__always)
    private static func read(
        _ text: Span<UInt8>, ascii: (UInt8) -> Void, other: (Letter) -> Void
    ) -> Bool {
        var place = 0
        while place < text.count {
            let byte = text[place]
            place += 1
            if byte &- 0x30 <= 9 || (byte | 0x20) &- 0x61 < 26 {
                ascii(byte | 0x20)
            } else if byte >= 0x80 {
                guard byte & 0xE0 == 0xC0, place < text.count, text[place] & 0xC0 == 0x80,
                    case let scalar = Int(byte & 0x1F) << 6 | Int(text[place] & 0x3F),
                    scalars.contains(scalar), let letter = letters[scalar - scalars.lowerBound]
                else { return false }
                other(letter)
                place += 1
            } else if !VariantFinder.isJoiner(UInt32(byte)) {
                return false
            }
        }
        return true
    }
}
