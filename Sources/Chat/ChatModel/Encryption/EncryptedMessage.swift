/// The parts of ``MessageContent/encrypted``.
package struct EncryptedMessage: Equatable, Sendable {
    /// The first byte.
    package static let version: UInt8 = 1
    /// The lengths that a message may have.
    package static let byteCounts = 189...40_960
    /// The text that stands for an encrypted message wherever it cannot be decrypted.
    package static let placeholder = "🔒"

    /// Version, hash, box and signature.
    package let bytes: [UInt8]

    /// Nil for another version or a wrong length.
    package init?(_ bytes: [UInt8]) {
        guard Self.byteCounts.contains(bytes.count), bytes[0] == Self.version else { return nil }
        self.bytes = bytes
    }

    /// Names the key epoch that the message was written under.
    package var keyEpochHash: ArraySlice<UInt8> { bytes[1...KeyEpochRecord.hashBytes] }
    /// Holds the content.
    package var box: ArraySlice<UInt8> {
        bytes.dropFirst(1 + KeyEpochRecord.hashBytes).dropLast(KeyEpochRecord.signatureBytes)
    }
    /// The sender's, over the context and the box.
    package var signature: ArraySlice<UInt8> { bytes.suffix(KeyEpochRecord.signatureBytes) }
}
