import ChatModel

/// The layouts that the server reads of what clients encrypt and sign.
enum FuzzEncryptedLayouts {
    static var seeds: [[UInt8]] {
        let users: [UserID] = [1, 2, 3].map(Samples.id)
        let records = [1, 3].map { count in
            Samples.record(
                Samples.id(5), number: 2, after: Samples.hash(9), by: users[0],
                for: Array(users.prefix(count)))
        }
        return records.map(\.bytes) + [
            Samples.identity(7).bytes, Samples.wrappedKey(7),
            Samples.encrypted(under: Samples.hash(9)),
        ]
    }

    /// Whatever is read as one of them must consist of exactly its parts.
    static func run(_ input: [UInt8]) -> FuzzTarget.Outcome {
        let joined = [
            KeyEpochRecord(input).map(join),
            PublicIdentity(input).map { $0.signingPoint + $0.agreementPoint },
            WrappedKey(input).map { $0.point + $0.box },
            EncryptedMessage(input).map(join),
        ].compactMap(\.self)
        precondition(joined.allSatisfy { $0 == input }, "the parts are the whole")
        return joined.isEmpty ? .refused : .accepted
    }

    private static func join(_ record: KeyEpochRecord) -> [UInt8] {
        KeyEpochRecord.body(
            conversation: record.conversation, number: record.number,
            previousHash: record.previousHash, signer: record.signer.user,
            commitment: record.commitment, members: record.members) + record.signature
    }

    private static func join(_ message: EncryptedMessage) -> [UInt8] {
        var bytes = [EncryptedMessage.version]
        for part in [message.keyEpochHash, message.box, message.signature] { bytes += part }
        return bytes
    }
}
