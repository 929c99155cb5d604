/// The public half of a person's identity: a point for signing and one for agreement.
///
/// The types of this folder know layouts and do no cryptography: whether a point is on the curve,
/// or a signature holds, is for their callers to check. Layouts: docs/api/encryption.md.
package struct PublicIdentity: Hashable, Sendable {
    /// Bytes of an uncompressed P-256 point.
    package static let pointBytes = 65
    /// Bytes of an identity.
    package static let byteCount = 2 * pointBytes

    /// Both points.
    package let bytes: [UInt8]

    /// Nil unless the bytes have the form of two uncompressed points.
    package init?(_ bytes: [UInt8]) {
        guard bytes.count == Self.byteCount, bytes[0] == 4, bytes[Self.pointBytes] == 4 else {
            return nil
        }
        self.bytes = bytes
    }

    /// Verifies the person's signatures.
    package var signingPoint: [UInt8] { Array(bytes[..<Self.pointBytes]) }
    /// Keys are wrapped for this point.
    package var agreementPoint: [UInt8] { Array(bytes[Self.pointBytes...]) }
}
