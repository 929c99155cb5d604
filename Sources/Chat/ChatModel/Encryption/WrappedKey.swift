/// An epoch key that only one identity can open.
package struct WrappedKey: Equatable, Sendable {
    /// Bytes of a wrapped key.
    package static let byteCount = 125

    /// The point, then the box.
    package let bytes: [UInt8]

    /// Nil unless the bytes have the right length and begin as an uncompressed point.
    package init?(_ bytes: [UInt8]) {
        guard bytes.count == Self.byteCount, bytes[0] == 4 else { return nil }
        self.bytes = bytes
    }

    /// The public half of the key pair that was made for this wrapping.
    package var point: [UInt8] { Array(bytes[..<PublicIdentity.pointBytes]) }
    /// Holds the epoch key.
    package var box: [UInt8] { Array(bytes[PublicIdentity.pointBytes...]) }
}
