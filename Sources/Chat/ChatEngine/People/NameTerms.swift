/// How names of people and open groups are indexed: from the start of each word to the end, so that
/// "sch" and "anna sch" both find "Anna Schmidt".
///
/// Apply writes these bytes, so they must be the same in every release. That rules out the search
/// index's tokenizer, which may change. Only properties that Unicode keeps stable are used, of the
/// characters that version 15.0 has.
enum NameTerms {
    private static let bytesMax = 48
    private static let countMax = 8
    /// Letters that people type in another way. Greek capitals, for one, have no accents.
    private static let spellings: [Unicode.Scalar: String] = [
        "ß": "ss", "æ": "ae", "œ": "oe", "ð": "d", "þ": "th", "ı": "i", "ё": "е", "й": "и",
        "ї": "і", "ς": "σ", "ά": "α", "έ": "ε", "ή": "η", "ί": "ι", "ϊ": "ι", "ΐ": "ι", "ό": "ο",
        "ύ": "υ", "ϋ": "υ", "ΰ": "υ", "ώ": "ω",
    ]

    /// The whole name; also what a query is compared with.
    static func whole(_ name: String) -> [UInt8] { term(words(name)[...]) }

    /// A term for each of the first words.
    static func all(_ name: String) -> [[UInt8]] {
        let words = words(name)
        return words.indices.prefix(countMax).map { term(words[$0...]) }
    }

    private static func term(_ words: ArraySlice<[UInt8]>) -> [UInt8] {
        Array(words.joined(separator: [0x20]).prefix(bytesMax))
    }

    private static func words(_ name: String) -> [[UInt8]] {
        name.unicodeScalars.prefix(256).flatMap { fold($0).utf8 }.split(separator: 0x20)
            .map { [UInt8]($0) }
    }

    /// Lower case comes first, so that both cases of a letter end up the same.
    private static func fold(_ scalar: Unicode.Scalar) -> String {
        let lower = scalar.properties.lowercaseMapping.unicodeScalars
        return isKnown(scalar) && lower.allSatisfy(isKnown)
            ? lower.map(plain).joined() : plain(scalar)
    }

    private static func isKnown(_ scalar: Unicode.Scalar) -> Bool {
        scalar.isASCII || scalar.properties.age.map { $0 <= (15, 0) } ?? false
    }

    private static func plain(_ scalar: Unicode.Scalar) -> String {
        switch scalar.value {
        case 0x30...0x39, 0x61...0x7A: return String(scalar)
        // Apostrophes, and what people type for them.
        case 0x27, 0x60, 0xB4, 0x2BB, 0x2BC, 0x2018, 0x2019: return ""
        // Accents that stand alone, and what cannot be seen.
        case 0x300...0x36F, 0xAD, 0x200B...0x200F, 0xFE00...0xFE0F, 0xFEFF: return ""
        case 0...0xBF, 0x2000...0x206F, 0x3000...0x3003: return " "
        // Full-width forms of ASCII.
        case 0xFF01...0xFF5E: return Unicode.Scalar(scalar.value - 0xFEE0).map(plain) ?? ""
        // Han and Hangul names have no spaces, and emoji need none.
        case 0x3400...0x9FFF, 0xAC00...0xD7A3, 0x2600...0x27BF, 0x1F000...0x1FAFF:
            return " \(scalar) "
        case 0xC0...0x2AF, 0x1E00...0x1EFF:
            // As in LATIN SMALL LETTER E WITH ACUTE.
            let name = (scalar.properties.name ?? "").split(separator: " ")
            if name.count > 4, name[4] == "WITH", name[3].count <= 2 { return name[3].lowercased() }
        default: break
        }
        return spellings[scalar] ?? String(scalar)
    }
}
