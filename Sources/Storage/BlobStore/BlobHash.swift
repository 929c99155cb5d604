import Bytes

/// The name of a blob: 32 bytes that the owner chooses, and that always stand for the same content.
package struct BlobHash: Hashable, Comparable, Sendable, CustomStringConvertible {
    private let words: (UInt64, UInt64, UInt64, UInt64)

    /// The hash in 32 bytes; nil for another count.
    package init?(_ bytes: [UInt8]) {
        guard bytes.count == 32 else { return nil }
        words = bytes.withUnsafeBytes { raw in
            func word(_ index: Int) -> UInt64 {
                UInt64(bigEndian: raw.loadUnaligned(fromByteOffset: index * 8, as: UInt64.self))
            }
            return (word(0), word(1), word(2), word(3))
        }
    }

    /// The hash that is all zeros: of no blob.
    static let none = BlobHash(words: (0, 0, 0, 0))

    /// The hash of four words, big endian.
    package init(words: (UInt64, UInt64, UInt64, UInt64)) {
        self.words = words
    }

    /// The 32 bytes.
    package var bytes: [UInt8] {
        var key = OrderedKey(capacity: 32)
        key.append(words.0)
        key.append(words.1)
        key.append(words.2)
        key.append(words.3)
        return key.bytes
    }

    /// Equal when all 32 bytes are.
    package static func == (left: BlobHash, right: BlobHash) -> Bool {
        left.words == right.words
    }

    /// The order of ``bytes``.
    package static func < (left: BlobHash, right: BlobHash) -> Bool {
        left.words < right.words
    }

    /// All 32 bytes.
    package func hash(into hasher: inout Hasher) {
        hasher.combine(words.0)
        hasher.combine(words.1)
        hasher.combine(words.2)
        hasher.combine(words.3)
    }

    /// 64 hexadecimal digits.
    package var description: String { Hex.encode(bytes) }
}

/// Where a blob stands.
package struct BlobLocation: Hashable, Sendable {
    /// The id of the volume.
    package let volume: UInt64
    /// Where the record begins in the volume.
    package let offset: UInt64
    /// Bytes of the blob.
    package let length: UInt64
}
