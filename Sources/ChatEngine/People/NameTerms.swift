/// How names of people and open groups are indexed: from the start of each word to the end, so that
/// "sch" and "anna sch" both find "Anna Schmidt".
///
/// Apply writes these bytes, so they must be the same in every release. That rules out the search
/// index's tokenizer, which may change. Only properties that Unicode keeps stable are used, of the
/// characters that version 15.0 has.
enum NameTerms {
    private static let bytesMax = 48
    private static let countMax = 8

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

    private static func fold(_ scalar: Unicode.Scalar) -> String {
        switch scalar.value {
        case 0x30...0x39, 0x41...0x5A, 0x61...0x7A: return scalar.properties.lowercaseMapping
        // Apostrophes, accents that stand alone, and what cannot be seen.
        case 0x27, 0x2019, 0x300...0x36F, 0xAD, 0x200B...0x200F, 0xFE00...0xFE0F, 0xFEFF: return ""
        case 0...0xBF, 0x2000...0x206F, 0x3000...0x3003: return " "
        case 0xDF, 0x1E9E: return "ss"
        case 0x131: return "i"
        case 0x3C2: return "σ"
        // Full-width forms of ASCII.
        case 0xFF01...0xFF5E: return Unicode.Scalar(scalar.value - 0xFEE0).map(fold) ?? ""
        // Han and Hangul names have no spaces, and emoji need none.
        case 0x3400...0x9FFF, 0xAC00...0xD7A3, 0x2600...0x27BF, 0x1F000...0x1FAFF:
            return " \(scalar) "
        case 0xC0...0x24F, 0x1E00...0x1EFF:
            // As in LATIN SMALL LETTER E WITH ACUTE.
            let name = (scalar.properties.name ?? "").split(separator: " ")
            if name.count > 4, name[4] == "WITH" { return name[3].lowercased() }
        default: break
        }
        guard let age = scalar.properties.age, age <= (15, 0) else { return String(scalar) }
        return scalar.properties.lowercaseMapping
    }
}
