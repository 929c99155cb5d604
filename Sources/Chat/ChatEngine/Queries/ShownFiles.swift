import Bytes
import ChatModel

/// The files that something shows, in bounded memory: a set while they are few, and then a Bloom
/// filter of 8 MiB. With ten million files, it takes one in twenty of the others for shown.
struct ShownFiles {
    private static let wordCount: Int = 1 << 20

    private let exactMax: Int
    private let seed: Int
    private var exact: Set<BlobID> = []
    private var words: [UInt64] = []

    /// - Parameter seed: another one takes other files for shown.
    init(exactMax: Int, seed: Int) { (self.exactMax, self.seed) = (exactMax, seed) }

    /// Whether ``mayContain(_:)`` is never wrong.
    var isExact: Bool { words.isEmpty }

    mutating func insert(_ blob: BlobID) {
        guard isExact else {
            let (word, bits) = place(of: blob)
            return words[word] |= bits
        }
        exact.insert(blob)
        guard exact.count > exactMax else { return }
        words = [UInt64](repeating: 0, count: Self.wordCount)
        for known in exchange(&exact, with: []) { insert(known) }
    }

    /// False only for a file that nothing shows.
    func mayContain(_ blob: BlobID) -> Bool {
        if isExact { return exact.contains(blob) }
        let (word, bits) = place(of: blob)
        return words[word] & bits == bits
    }

    private func place(of blob: BlobID) -> (word: Int, bits: UInt64) {
        let hash = UInt64(truncatingIfNeeded: KeyedHash.of(blob.high, blob.low, seed: seed))
        var bits: UInt64 = 0
        for probe: UInt64 in 0..<4 { bits |= 1 << (hash >> (6 * probe) & 63) }
        return (Int(hash >> 32) % Self.wordCount, bits)
    }
}
