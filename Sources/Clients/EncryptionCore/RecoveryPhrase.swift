import Secrets

/// A recovery secret as twelve words, by BIP 39: 128 bits and 4 of checksum, 11 to a word.
package enum RecoveryPhrase {
    /// Bytes of a recovery secret.
    package static let secretBytes = 16
    private static let (wordCount, wordBits) = (12, 11)

    /// The words, with single spaces between them.
    package static func words(of secret: [UInt8]) -> String {
        positions(of: secret).map { WordList.words[$0] }.joined(separator: " ")
    }

    /// The secret of a phrase that somebody typed. Case and spacing do not matter.
    package static func secret(of phrase: String) throws(FailedCheck) -> [UInt8] {
        let words = phrase.lowercased().split(whereSeparator: \.isWhitespace)
        guard words.count == wordCount else { throw .malformed }
        let found = words.compactMap { WordList.words.firstIndex(of: String($0)) }
        guard found.count == wordCount else { throw .malformed }
        let secret = regroup(found, from: wordBits, to: 8).map(UInt8.init)
        guard positions(of: secret) == found else { throw .checksum }
        return secret
    }

    private static func positions(of secret: [UInt8]) -> [Int] {
        precondition(secret.count == secretBytes, "a recovery secret has 16 bytes")
        return regroup(
            (secret + SHA256.hash(secret).prefix(1)).map(Int.init), from: 8, to: wordBits)
    }

    /// The same bits in numbers of another width. The bits that fill no number are dropped.
    private static func regroup(_ numbers: [Int], from old: Int, to new: Int) -> [Int] {
        var (result, bits, count) = ([Int](), 0, 0)
        for number in numbers {
            (bits, count) = (bits << old | number, count + old)
            while count >= new {
                count -= new
                result.append(bits >> count)
                bits &= (1 << count) - 1
            }
        }
        return result
    }
}
