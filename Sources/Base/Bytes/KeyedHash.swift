/// A hash for tables in memory that costs a tenth of Swift's SipHash.
///
/// It multiplies two words and folds the product, as wyhash and foldhash do. Both words are mixed
/// with secrets of this process first, so a client that chooses keys cannot make them collide. The
/// secrets come from Swift's own `Hasher`, and must never show in stored bytes or in answers.
@usableFromInline
package enum KeyedHash {
    /// The secrets. A table in a hot loop keeps a copy, and then hashes without a call.
    @usableFromInline
    package struct Key: Sendable {
        @usableFromInline let secrets: (UInt64, UInt64, UInt64)

        /// The same as ``KeyedHash/of(_:_:seed:)``.
        @inlinable @inline(__always)
        package func hash(_ first: UInt64, _ second: UInt64, seed: Int) -> Int {
            let mixed = fold(first ^ secrets.0, second ^ secrets.1)
            return Int(
                truncatingIfNeeded: fold(mixed ^ UInt64(truncatingIfNeeded: seed), secrets.2))
        }

        @inlinable @inline(__always)
        func fold(_ first: UInt64, _ second: UInt64) -> UInt64 {
            let (high, low) = first.multipliedFullWidth(by: second)
            return high ^ low
        }
    }

    /// The secrets of this process.
    package static let key: Key = Key(secrets: (secret(1), secret(2), secret(3)))

    /// The hash of two words. Tables that are copied into each other need different seeds.
    package static func of(_ first: UInt64, _ second: UInt64, seed: Int = 0) -> Int {
        key.hash(first, second, seed: seed)
    }

    /// The hash of bytes.
    package static func of(_ bytes: UnsafeRawBufferPointer, seed: Int = 0) -> Int {
        let key = key
        var (offset, seed) = (0, seed &+ bytes.count)
        while bytes.count &- offset > 16 {
            let words = bytes.loadUnaligned(fromByteOffset: offset, as: (UInt64, UInt64).self)
            seed = key.hash(words.0, words.1, seed: seed)
            offset &+= 16
        }
        // The last 16 bytes may overlap those before them.
        let (first, second) =
            offset == 0
            ? words(of: bytes)
            : bytes.loadUnaligned(fromByteOffset: bytes.count &- 16, as: (UInt64, UInt64).self)
        return key.hash(first, second, seed: seed)
    }

    /// Two words that tell apart all runs of one length, which is at most 16 bytes.
    @inlinable @inline(__always)
    package static func words(of bytes: UnsafeRawBufferPointer) -> (UInt64, UInt64) {
        let count = bytes.count
        if count >= 8 {
            return (
                bytes.loadUnaligned(as: UInt64.self),
                bytes.loadUnaligned(fromByteOffset: count &- 8, as: UInt64.self)
            )
        }
        if count >= 4 {
            return (
                UInt64(bytes.loadUnaligned(as: UInt32.self)),
                UInt64(bytes.loadUnaligned(fromByteOffset: count &- 4, as: UInt32.self))
            )
        }
        if count == 0 { return (0, 0) }
        return (UInt64(bytes[0]) << 8 | UInt64(bytes[count >> 1]), UInt64(bytes[count &- 1]))
    }

    private static func secret(_ number: Int) -> UInt64 {
        UInt64(truncatingIfNeeded: number.hashValue) | 1
    }
}
