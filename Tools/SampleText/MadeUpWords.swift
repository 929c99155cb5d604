package import Bytes

/// Text for loads and benchmarks that compresses and fills a search index about as chat does.
package enum MadeUpWords {
    private static let consonants: [UInt8] = Array("bcdfghklmnprstvw".utf8)
    private static let vowels: [UInt8] = Array("aeiou".utf8)

    /// A word for each number. It consists of syllables, so that words share beginnings.
    package static func word(_ number: Int) -> String {
        var (letters, rest): ([UInt8], Int) = ([], number)
        repeat {
            letters.append(consonants[rest % consonants.count])
            rest /= consonants.count
            letters.append(vowels[rest % vowels.count])
            rest /= vowels.count
        } while rest > 0
        return String(decoding: letters, as: UTF8.self)
    }

    /// Words between single spaces, cut to exactly `bytes`.
    package static func text(bytes: Int, using generator: inout SplitMix64) -> String {
        var letters: [UInt8] = []
        while letters.count < bytes {
            // Each doubling of the rank is equally likely, which is Zipf's law, over 65,535 words.
            let least: UInt64 = 1 << (generator.next() % 16)
            letters += word(Int(least + generator.next() % least)).utf8
            if letters.count < bytes - 1 { letters.append(UInt8(ascii: " ")) }
        }
        return String(decoding: letters.prefix(bytes), as: UTF8.self)
    }
}
