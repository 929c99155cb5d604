import ChatEngine
import ChatModel
package import NodeCore
import Routing
import Secrets
import Session
import WireProtocol

/// Takes and gives the key epochs of encrypted conversations.
///
/// Points and signatures are checked on a read lane, at the asker's expense, so that the apply lane
/// does no cryptography.
package final class KeyEpochs: Feature {
    private let shards: Shards
    private let quotas: Quotas
    private let isOffered: Bool

    package init(shards: Shards, quotas: Quotas, isOffered: Bool) {
        self.shards = shards
        self.quotas = quotas
        self.isOffered = isOffered
    }

    /// Handles the calls of ``EncryptionCalls`` that are about a conversation's keys.
    package func addRoutes(to routes: inout FeatureRoutes) {
        // The members' identities are confirmed once the body is here, however slow it is.
        routes.table.on(EncryptionCalls.beginKeyEpoch, reading: .own, begin)
        routes.table.on(EncryptionCalls.shareKeys, reading: .conversation, share)
        routes.read(EncryptionCalls.listKeyEpochs, scope: { .of($0.0) }) { call, queries in
            let (id, after) = call.input
            return try queries.encryption.keyEpochs(
                of: id, asker: call.user, after: UInt32(clamping: after ?? 0)
            )
            .or(.noConversation)
        }
    }

    private func begin(_ call: Call<(ConversationID, KeyEpoch)>, answer: @escaping Answer<UInt32?>)
    {
        let ((conversation, keyEpoch), identity, user) = (call.input, call.identity, call.user)
        if let refusal = refusal(toWriter: user) { return shards.refuse(answer, refusal) }
        // The members' identities may lie in any shard.
        shards.read(.all, by: identity, orRefuse: answer) {
            [self] queries -> (record: KeyEpochRecord, hash: [UInt8])? in
            guard try queries.isMember(user, of: conversation) else {
                throw ServiceError.noConversation
            }
            // The members come first, so that the cryptography is seldom repeated.
            try queries.prefetch(in: conversation, [conversation], queries.audience)
            let record = try Self.validRecord(of: keyEpoch, in: conversation)
            guard record.signer.user == user else {
                throw ServiceError(.conflict, field: "record", "only its signer posts it")
            }
            guard try isOffered || queries.encryption.isEncrypted(conversation) else {
                throw Identities.encryptionIsOff
            }
            let hash = SHA256.hash(record.signedBytes)
            return try queries.encryption.isNew(record, hash: hash) ? (record, hash) : nil
        } then: { [self] found in
            guard let (record, hash) = found else { return answer(.success(nil)) }
            let command = EncryptionCommand.beginKeyEpoch(record, hash: hash, keys: keyEpoch.keys)
            shards.propose(.encryption(command), orRefuse: answer) { _ in
                answer(.success(record.number))
            }
        }
    }

    private func share(_ call: Call<(ConversationID, SharedKeys)>, answer: @escaping Answer<Void>) {
        let ((conversation, shared), identity, user) = (call.input, call.identity, call.user)
        if let refusal = refusal(toWriter: user) { return shards.refuse(answer, refusal) }
        let scope = ReadScope.slots([conversation.slot, shared.user.slot])
        shards.read(scope, by: identity, orRefuse: answer) { queries -> SharedKeys in
            guard try queries.isMember(user, of: conversation) else {
                throw ServiceError.noConversation
            }
            guard (1...SharedKeys.countMax).contains(shared.keys.count),
                Set(shared.keys.map(\.keyEpoch)).count == shared.keys.count
            else {
                throw ServiceError.invalid(
                    "keys", "must be 1 to \(SharedKeys.countMax), each of another key epoch")
            }
            try Self.check(wrapped: shared.keys.map(\.key))
            return try queries.encryption.needed(of: shared, in: conversation)
        } then: { [self] needed in
            if needed.keys.isEmpty { return answer(.success(())) }
            let command = EncryptionCommand.shareKeys(conversation, by: user, needed)
            shards.propose(.encryption(command), orRefuse: answer) { _ in answer(.success(())) }
        }
    }

    /// Each call that writes becomes an entry, so it counts as a message.
    private func refusal(toWriter user: UserID) -> ServiceError? {
        quotas.messageRefusal(user)
    }

    private static func validRecord(
        of keyEpoch: KeyEpoch, in conversation: ConversationID
    ) throws -> KeyEpochRecord {
        guard let record = KeyEpochRecord(keyEpoch.record) else {
            throw ServiceError.invalid("record", "does not have the layout of a key epoch record")
        }
        guard record.conversation == conversation else {
            throw ServiceError.invalid("record", "names another conversation")
        }
        guard keyEpoch.keys.count == record.members.count else {
            throw ServiceError.invalid("keys", "must be one for each member of the record")
        }
        let signingPoint = record.signer.identity.signingPoint
        guard P256.verify(record.signature, of: record.signedBytes, by: signingPoint) else {
            throw ServiceError.invalid("record", "its signature does not hold")
        }
        guard record.members.allSatisfy(\.identity.isOnCurve) else {
            throw ServiceError.invalid("record", "an identity is not two points of P-256")
        }
        try check(wrapped: keyEpoch.keys)
        return record
    }

    private static func check(wrapped keys: [[UInt8]]) throws {
        for (place, bytes) in keys.enumerated() {
            guard let key = WrappedKey(bytes), P256.isPoint(key.point) else {
                throw ServiceError.invalid("keys[\(place)]", "is no wrapped key")
            }
        }
    }
}
