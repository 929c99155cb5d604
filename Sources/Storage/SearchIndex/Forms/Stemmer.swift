internal import CStemmer

/// Snowball's stemmer of one language, for one thread.
final class Stemmer {
    private let stemmer: OpaquePointer?

    init(_ language: Language) { stemmer = sb_stemmer_new(language.code, nil) }

    deinit { sb_stemmer_delete(stemmer) }

    /// The stem of a word in lower case. A library that lacks the language leaves it as it is.
    func stem(_ word: [UInt8]) -> [UInt8] {
        guard let stemmer, let stem = sb_stemmer_stem(stemmer, word, Int32(word.count)) else {
            return word
        }
        return Array(UnsafeBufferPointer(start: stem, count: Int(sb_stemmer_length(stemmer))))
    }
}
