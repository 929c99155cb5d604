import Bytes

/// A ``Command`` about identities and key epochs.
///
/// Apply does no cryptography and cannot read other partitions. So the node that proposes a command
/// has checked its points and its signature, and has looked up the identities that it relies on.
package enum EncryptionCommand: Equatable, Sendable {
    /// Gives an account its next identity. Partition: the user.
    case addIdentity(UserID, OwnIdentity)
    /// Begins a key epoch for its signer, with a wrapped key for each member. Partition: the
    /// conversation.
    case beginKeyEpoch(KeyEpochRecord, hash: [UInt8], keys: [[UInt8]])
    /// Partition: the conversation.
    case shareKeys(ConversationID, by: UserID, SharedKeys)
    /// Adds somebody who has an identity, which is the only way into an encrypted group. Partition:
    /// the group.
    case addMember(ConversationID, by: UserID, user: UserID, Role)

    var slot: Slot {
        switch self {
        case .addIdentity(let user, _): user.slot
        case .beginKeyEpoch(let record, _, _): record.conversation.slot
        case .shareKeys(let conversation, _, _), .addMember(let conversation, _, _, _):
            conversation.slot
        }
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = .addIdentity(try reader.readID(), try OwnIdentity(from: &reader))
        case 2:
            let start = reader.offset
            guard let record = KeyEpochRecord(try reader.readPrefixedBytes()) else {
                throw .invalid(offset: start, what: "key epoch record")
            }
            let hash = Array(try reader.readRaw(KeyEpochRecord.hashBytes))
            var keys: [[UInt8]] = []
            for _ in record.members { keys.append(try reader.readPrefixedBytes()) }
            self = .beginKeyEpoch(record, hash: hash, keys: keys)
        case 3:
            let (conversation, giver) = (
                try reader.readID(ConversationID.self), try reader.readID(UserID.self)
            )
            var shared = SharedKeys(user: try reader.readID(), keys: [])
            for _ in 0..<(try reader.readCount(max: SharedKeys.countMax)) {
                shared.keys.append(
                    SharedKeys.Key(
                        keyEpoch: try reader.readVarint32(), key: try reader.readPrefixedBytes()))
            }
            self = .shareKeys(conversation, by: giver, shared)
        case 4:
            self = .addMember(
                try reader.readID(), by: try reader.readID(), user: try reader.readID(),
                try reader.readRole())
        default: throw .invalid(offset: reader.offset - 1, what: "encryption command")
        }
    }

    func write(to writer: inout ByteWriter) {
        switch self {
        case .addIdentity(let user, let identity):
            writer.write(UInt8(1))
            writer.write(id: user)
            identity.write(to: &writer)
        case .beginKeyEpoch(let record, let hash, let keys):
            precondition(
                hash.count == KeyEpochRecord.hashBytes && keys.count == record.members.count,
                "a key epoch needs its hash, and a key for each member")
            writer.write(UInt8(2))
            writer.write(prefixed: record.bytes)
            writer.write(raw: hash)
            for key in keys { writer.write(prefixed: key) }
        case .shareKeys(let conversation, let giver, let shared):
            writer.write(UInt8(3))
            writer.write(id: conversation)
            writer.write(id: giver)
            writer.write(id: shared.user)
            writer.write(varint: UInt64(shared.keys.count))
            for key in shared.keys {
                writer.write(varint: UInt64(key.keyEpoch))
                writer.write(prefixed: key.key)
            }
        case .addMember(let group, let actor, let user, let role):
            writer.write(UInt8(4))
            writer.write(id: group)
            writer.write(id: actor)
            writer.write(id: user)
            writer.write(role.rawValue)
        }
    }
}
