package import ChatModel
package import Platform
import Secrets

/// A key epoch whose record is valid: it has the layout, names the conversation at hand, and its
/// signature holds. Whether it is also trusted is for ``Trust`` to say.
package struct ValidKeyEpoch: Equatable, Sendable {
    /// Bytes of an epoch key.
    package static let keyBytes = 32

    /// What its signer has stated.
    package let record: KeyEpochRecord
    /// Names it in messages, and in the key epoch after it.
    package let hash: [UInt8]

    /// Checks a record that came from the server.
    package init(_ bytes: [UInt8], in conversation: ConversationID) throws(FailedCheck) {
        guard let record = KeyEpochRecord(bytes) else { throw .malformed }
        guard record.conversation == conversation else { throw .conversation }
        let (signed, point) = (record.signedBytes, record.signer.identity.signingPoint)
        guard P256.verify(record.signature, of: signed, by: point) else { throw .signature }
        self.record = record
        hash = SHA256.hash(signed)
    }

    /// Signs the key epoch of `key` that follows `previous`, or a conversation's first.
    package init(
        after previous: ValidKeyEpoch?, in conversation: ConversationID, key: [UInt8],
        members: [UserID: PublicIdentity], signer: PrivateIdentity
    ) throws {
        let body = KeyEpochRecord.body(
            conversation: conversation, number: (previous?.record.number ?? 0) &+ 1,
            previousHash: previous?.hash ?? KeyEpochRecord.noHash, signer: signer.user,
            commitment: Self.commitment(key, conversation),
            members: members.map { KeyEpochRecord.Member(user: $0, identity: $1) })
        let signature = try signer.signing.sign(EncryptionLabel.epoch.bytes + body)
        try self.init(body + signature, in: conversation)
    }

    /// Those whom it lists.
    package var members: [UserID: PublicIdentity] {
        Dictionary(uniqueKeysWithValues: record.members.map { ($0.user, $0.identity) })
    }

    private static func commitment(_ key: [UInt8], _ conversation: ConversationID) -> [UInt8] {
        HKDF.sha256(key, info: EncryptionLabel.commitment.bytes + conversation.bytes)
    }

    // MARK: Wrapped keys

    /// The epoch key for one receiver alone.
    package func wrap(
        _ key: [UInt8], for receiver: KeyEpochRecord.Member, random: any RandomSource
    ) throws(FailedCheck) -> [UInt8] {
        let pair = P256.KeyPair(random)
        guard let secret = try? pair.agree(with: receiver.identity.agreementPoint) else {
            throw .point
        }
        let context = context(receiver.user, receiver.identity, wrappedWith: pair.point)
        return pair.point
            + Box.seal(key, secret: secret, context: context, nonce: random.bytes(Box.nonceBytes))
    }

    /// The epoch key, if it was wrapped for this identity and is the one that all members got.
    package func unwrap(
        _ bytes: [UInt8], with receiver: PrivateIdentity
    ) throws(FailedCheck) -> [UInt8] {
        guard let wrapped = WrappedKey(bytes) else { throw .malformed }
        guard let secret = try? receiver.agreement.agree(with: wrapped.point) else { throw .point }
        let context = context(receiver.user, receiver.identity, wrappedWith: wrapped.point)
        let key = try Box.open(wrapped.box[...], secret: secret, context: context)
        guard Self.commitment(key, record.conversation) == record.commitment else {
            throw .commitment
        }
        return key
    }

    private func context(
        _ user: UserID, _ identity: PublicIdentity, wrappedWith point: [UInt8]
    ) -> [UInt8] {
        EncryptionLabel.key.bytes + hash + user.bytes + point + identity.agreementPoint
    }

    // MARK: Messages

    /// The bytes of a message. For an edit, `cid` is that of the original.
    package func encrypt(
        _ plain: [UInt8], key: [UInt8], from sender: PrivateIdentity, cid: ClientMessageID,
        random: any RandomSource
    ) throws -> [UInt8] {
        let context = context(sender.user, cid)
        let box = Box.seal(
            plain, secret: key, context: context, nonce: random.bytes(Box.nonceBytes))
        return try [EncryptedMessage.version] + hash + box + sender.signing.sign(context + box)
    }

    /// The content of a message that `sender` wrote under `cid` in this key epoch.
    package func decrypt(
        _ bytes: [UInt8], key: [UInt8], from sender: UserID, cid: ClientMessageID
    ) throws(FailedCheck) -> Content {
        guard let message = EncryptedMessage(bytes) else { throw .malformed }
        guard message.keyEpochHash.elementsEqual(hash) else { throw .epoch }
        guard let identity = record.identity(of: sender) else { throw .member }
        let (context, signature) = (context(sender, cid), Array(message.signature))
        guard P256.verify(signature, of: context + message.box, by: identity.signingPoint) else {
            throw .signature
        }
        return try Content(try Box.open(message.box, secret: key, context: context))
    }

    private func context(_ sender: UserID, _ cid: ClientMessageID) -> [UInt8] {
        EncryptionLabel.message.bytes + hash + sender.bytes + cid.bytes
    }
}
