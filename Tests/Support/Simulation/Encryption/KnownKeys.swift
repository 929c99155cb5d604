package import ChatModel
import Secrets

/// Identities, signatures and wrapped keys that a node accepts, with the same bytes in every run.
///
/// libcrypto's signatures are random, so a seed would not write the same rows twice. Here the
/// signing key and the nonce are both 1. Then r is the x of the curve's generator, and s is the
/// hash plus r. This is no secret to anybody, and the node does not ask for one.
package enum KnownKeys {
    private static let order: [UInt8] = [
        0xFF, 0xFF, 0xFF, 0xFF, 0x00, 0x00, 0x00, 0x00, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF,
        0xFF, 0xBC, 0xE6, 0xFA, 0xAD, 0xA7, 0x17, 0x9E, 0x84, 0xF3, 0xB9, 0xCA, 0xC2, 0xFC, 0x63,
        0x25, 0x51,
    ]
    private static let generator = point(1)

    /// Anybody's identity of a version.
    package static func identity(version: UInt8) -> OwnIdentity {
        OwnIdentity(
            version: UInt32(version), identity: generator + point(version),
            backup: [UInt8](repeating: version, count: 92))
    }

    /// The key epoch that follows a record, or the first one.
    package static func keyEpoch(
        after newest: KeyEpochRecord?, in conversation: ConversationID, by signer: UserID,
        for identities: [UserIdentity]
    ) -> KeyEpoch {
        let members = identities.sorted { $0.user < $1.user }.compactMap { one in
            PublicIdentity(one.identity).map { KeyEpochRecord.Member(user: one.user, identity: $0) }
        }
        let body = KeyEpochRecord.body(
            conversation: conversation, number: (newest?.number ?? 0) + 1,
            previousHash: newest.map(hash) ?? KeyEpochRecord.noHash, signer: signer,
            commitment: KeyEpochRecord.noHash, members: members)
        let hash = SHA256.hash(EncryptionLabel.epoch.bytes + body)
        return KeyEpoch(
            record: body + signature(of: hash),
            keys: members.map { wrappedKey(of: hash, for: $0.user) })
    }

    /// The hash that names a key epoch.
    package static func hash(_ record: KeyEpochRecord) -> [UInt8] {
        SHA256.hash(record.signedBytes)
    }

    /// A wrapped key that says for whom and for what it was made.
    package static func wrappedKey(of hash: [UInt8], for user: UserID) -> [UInt8] {
        generator + hash + user.bytes + [UInt8](repeating: 0, count: 12)
    }

    /// Encrypted content that says under which key epoch and which id it was sent.
    package static func content(under hash: [UInt8], cid: ClientMessageID) -> MessageContent {
        let start = [EncryptedMessage.version] + hash + cid.bytes
        let rest = [UInt8](
            repeating: 0, count: EncryptedMessage.byteCounts.lowerBound - start.count)
        return MessageContent(text: "", encrypted: start + rest)
    }

    private static func point(_ scalar: UInt8) -> [UInt8] {
        guard let pair = P256.KeyPair(scalar: [UInt8](repeating: 0, count: 31) + [scalar]) else {
            preconditionFailure("numbers from 1 are private keys")
        }
        return pair.point
    }

    private static func signature(of hash: [UInt8]) -> [UInt8] {
        let r = Array(generator[1...32])
        var s = sum([0] + hash, [0] + r, sign: 1)
        while !s.lexicographicallyPrecedes([0] + order) { s = sum(s, [0] + order, sign: -1) }
        return r + s.dropFirst()
    }

    /// Adds or subtracts big-endian numbers of one length.
    private static func sum(_ left: [UInt8], _ right: [UInt8], sign: Int) -> [UInt8] {
        var (result, carry) = (left, 0)
        for place in left.indices.reversed() {
            carry += Int(left[place]) + sign * Int(right[place])
            result[place] = UInt8(truncatingIfNeeded: carry)
            carry >>= 8
        }
        return result
    }
}
