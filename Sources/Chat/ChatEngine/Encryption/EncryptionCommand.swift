import Bytes
package import ChatModel

/// A ``Command`` about identities and key epochs.
///
/// Apply does no cryptography and cannot read other partitions. So the node that proposes a command
/// has checked its points and its signature, and has looked up the identities that it relies on.
package enum EncryptionCommand: Equatable, Sendable {
    /// Gives an account its next identity.
    case addIdentity(UserID, OwnIdentity)
    /// Begins a key epoch for its signer, with a wrapped key for each member.
    case beginKeyEpoch(KeyEpochRecord, hash: [UInt8], keys: [[UInt8]])
    case shareKeys(ConversationID, by: UserID, SharedKeys)
    /// Adds somebody who has an identity, which is the only way into an encrypted group.
    case addMember(ConversationID, by: UserID, user: UserID, Role)

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.addIdentity)
        case 2:
            guard let record = KeyEpochRecord(try reader.readPrefixedBytes()) else {
                throw .invalid(offset: reader.offset, what: "key epoch record")
            }
            let hash = Array(try reader.readRaw(KeyEpochRecord.hashBytes))
            var keys: [[UInt8]] = []
            for _ in record.members { keys.append(try reader.read()) }
            self = .beginKeyEpoch(record, hash: hash, keys: keys)
        case 3: self = try reader.read(Self.shareKeys)
        case 4: self = try reader.read(Self.addMember)
        default: throw reader.unknown("encryption command")
        }
    }

    func define(_ visitor: inout CommandVisitor) throws {
        switch self {
        case .addIdentity(let user, let identity):
            visitor.fields(kind: 1, user, identity)
            try visitor.rule(in: .of(user), since: 3, .routine) {
                try EncryptionRules($0).add(identity, to: user)
            }
        case .beginKeyEpoch(let record, let hash, let keys):
            precondition(
                hash.count == KeyEpochRecord.hashBytes && keys.count == record.members.count,
                "a key epoch needs its hash, and a key for each member")
            visitor.write(kind: 2) {
                $0.write(raw: record.bytes.packed + hash + keys.flatMap(\.packed))
            }
            try visitor.rule(in: .of(record.conversation), since: 3, .addition) {
                try EncryptionRules($0).begin(record, hash: hash, keys: keys)
            }
        case .shareKeys(let conversation, let giver, let shared):
            visitor.fields(kind: 3, conversation, giver, shared)
            try visitor.rule(in: .of(conversation), since: 3, .addition) {
                try EncryptionRules($0).share(shared, in: conversation, by: giver)
            }
        case .addMember(let group, let actor, let user, let role):
            visitor.fields(kind: 4, group, actor, user, role)
            try visitor.rule(in: .of(group), since: 3, .routine) {
                try EncryptionRules($0).addMember(user, role, to: group, by: actor)
            }
        }
    }
}
