import ChatEngine
package import ChatModel

/// Bytes with the layouts of end-to-end encryption. Their points are on no curve and their
/// signatures do not hold: what reads these does no cryptography.
extension Samples {
    /// An identity whose coordinates consist of one byte.
    package static func identity(_ byte: UInt8) -> PublicIdentity {
        let point = [4] + [UInt8](repeating: byte, count: PublicIdentity.pointBytes - 1)
        guard let identity = PublicIdentity(point + point) else {
            preconditionFailure("two points are an identity")
        }
        return identity
    }

    /// A wrapped key that consists of one byte.
    package static func wrappedKey(_ byte: UInt8) -> [UInt8] {
        [4] + [UInt8](repeating: byte, count: WrappedKey.byteCount - 1)
    }

    /// A hash that consists of one byte.
    package static func hash(_ byte: UInt8) -> [UInt8] {
        [UInt8](repeating: byte, count: KeyEpochRecord.hashBytes)
    }

    /// The shortest message under the key epoch with this hash.
    package static func encrypted(under hash: [UInt8], filling: UInt8 = 0xEE) -> [UInt8] {
        let count = EncryptedMessage.byteCounts.lowerBound - 1 - hash.count
        return [EncryptedMessage.version] + hash + [UInt8](repeating: filling, count: count)
    }

    /// A record that lists all users with `identity(1)`.
    ///
    /// - Precondition: the signer is among 1 to 100 different users, and the number is not 0.
    package static func record(
        _ conversation: ConversationID, number: UInt32, after previous: [UInt8], by signer: UserID,
        for users: [UserID]
    ) -> KeyEpochRecord {
        let body = KeyEpochRecord.body(
            conversation: conversation, number: number, previousHash: previous, signer: signer,
            commitment: hash(0xCC), members: users.map { .init(user: $0, identity: identity(1)) })
        let signature = [UInt8](repeating: 0x55, count: KeyEpochRecord.signatureBytes)
        guard let record = KeyEpochRecord(body + signature) else {
            preconditionFailure("a sample must have the layout of a record")
        }
        return record
    }

    static var encryptedContent: MessageContent {
        MessageContent(text: "", mentions: [id(2)], encrypted: [1, 2, 3])
    }

    static var encryptionCommands: [Command] {
        let record = record(id(5), number: 300, after: hash(0xAA), by: id(1), for: [id(1)])
        let own = OwnIdentity(version: 300, identity: [4, 5], backup: [6])
        let shared = SharedKeys(user: id(2), keys: [.init(keyEpoch: 300, key: [4, 7])])
        let author = Author(user: id(1), cid: id(6))
        return [
            .encryption(.addIdentity(id(1), own)),
            .encryption(.beginKeyEpoch(record, hash: hash(0xBB), keys: [[4, 7]])),
            .encryption(.shareKeys(id(5), by: id(1), shared)),
            .encryption(.addMember(id(5), by: id(1), user: id(2), .admin)),
            .message(in: id(5), peer: nil, by: author, .send(encryptedContent)),
        ]
    }
}
