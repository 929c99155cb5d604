import Bytes

/// Distinct files of one size that cost nothing to make: each is its number, and then the same
/// random bytes.
struct NumberedFiles: Sendable {
    static let stampBytes = 16

    /// What follows the stamp.
    let rest: [UInt8]

    init(bytes: Int) {
        var random = SplitMix64(seed: UInt64(bytes))
        let words = (0..<bytes / 8).map { _ in random.next() }
        rest = words.withUnsafeBytes { Array($0.prefix(bytes - Self.stampBytes)) }
    }

    /// The size of each file.
    var bytes: Int { Self.stampBytes + rest.count }

    /// The first bytes of a file.
    static func stamp(_ number: Int) -> [UInt8] { UInt64(number).hexDigits }

    func content(_ number: Int) -> [UInt8] { Self.stamp(number) + rest }
}
