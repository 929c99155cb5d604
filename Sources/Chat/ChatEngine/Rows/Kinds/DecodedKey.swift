package import Bytes
import ChatModel
package import LSMTree

/// The key of a row taken apart, for dumps. It also decodes the row's value.
package struct DecodedKey {
    /// The conversation, user, blob or shard whose row it is; nil for a row of the whole cluster.
    package let owner: (name: String, value: RowField)?
    package let parts: [(name: String, value: RowField)]
    private let definition: RowDefinition
    private let key: [UInt8]

    /// Nil for bytes that are not a whole key of any kind.
    package init?(_ keyspace: Keyspace, _ key: [UInt8]) {
        guard let definition = key.withUnsafeBytes({ RowDefinition.of(keyspace, key: $0) }) else {
            return nil
        }
        let shard = (Int(key[0]) << 8 | Int(key[1])) - Slot.count
        switch definition.owner {
        case .conversation, .user, .blob:
            let id: UserID = key.withUnsafeBytes { KeyPart.id(in: $0, at: 2) }
            owner = (definition.owner.rawValue, id.asField)
        case .shard where shard >= 0: owner = (definition.owner.rawValue, shard.asField)
        case .cluster where shard == 0: owner = nil
        case .shard, .cluster: return nil
        }
        parts = key.withUnsafeBytes(definition.parts)
        (self.definition, self.key) = (definition, key)
    }

    /// The kind of row for programs, such as `ownSettings`.
    package var kind: String { definition.kind }
    /// The kind of row for people, such as `own settings`.
    package var name: String { definition.name }

    /// The fields of the row's value, as a record. Throws if the bytes are no value of this kind.
    package func fields(of value: [UInt8]) throws -> RowField {
        try definition.value.decode(key, value).asField
    }
}
