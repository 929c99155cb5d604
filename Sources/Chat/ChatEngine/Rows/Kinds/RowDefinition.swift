import Bytes
import ChatModel
import LSMTree

/// What dumps and restores know about a kind of row. Applying commands and answering queries never
/// look at it.
struct RowDefinition: Sendable {
    /// What the partition of a key names.
    enum Owner: String { case conversation, user, blob, shard, cluster }

    /// The name of the case, which is also the kind's name in JSON.
    let kind: String
    let name: String
    let keyspace: Keyspace
    /// The byte behind the partition; nil if the keyspace has only this kind.
    let field: UInt8?
    let owner: Owner
    /// The forms that the rest of a key can have. They differ in length.
    let keys: [[KeyPart]]
    let value: ValueLayout
    let restore: RestoreRule

    static let all: [RowDefinition] =
        ChatRowKind.allCases.map(\.definition) + ShardTable.allCases.map(\.definition)

    private static let byKeyspace: [Keyspace: [RowDefinition]] = Dictionary(
        grouping: all, by: \.keyspace)

    /// Nil for bytes that are not a whole key of any kind.
    static func of(_ keyspace: Keyspace, key: UnsafeRawBufferPointer) -> RowDefinition? {
        guard key.count > KeySchema.partitionBytes else { return nil }
        let field = key[KeySchema.partitionBytes]
        return byKeyspace[keyspace]?.first { $0.field ?? field == field && $0.form(of: key) != nil }
    }

    /// The one kind that has a closure.
    static func of(_ closure: RestoreRule.Closure) -> RowDefinition {
        guard let definition = all.first(where: { $0.restore == .newer(closure) }) else {
            preconditionFailure("each closure belongs to a kind of row")
        }
        return definition
    }

    /// The keyspaces that a search for these closures must read, ascending.
    static func keyspaces(with closures: [RestoreRule.Closure]) -> [Keyspace] {
        let rules = closures.map(RestoreRule.newer)
        return KeySchema.all.map(\.keyspace).filter { keyspace in
            all.contains { $0.keyspace == keyspace && rules.contains($0.restore) }
        }
    }

    /// The parts of a key of this kind behind its partition and field.
    func parts(of key: UnsafeRawBufferPointer) -> [(name: String, value: RowField)] {
        guard let (parts, termBytes) = form(of: key) else { return [] }
        var offset = partsStart
        return parts.map { part in
            let end = offset + part.bytes + (part.isTerm ? termBytes : 0)
            defer { offset = end }
            return part.decode(UnsafeRawBufferPointer(rebasing: key[offset..<end]))
        }
    }

    private var partsStart: Int { KeySchema.partitionBytes + (field == nil ? 0 : 1) }

    private func form(of key: UnsafeRawBufferPointer) -> (parts: [KeyPart], termBytes: Int)? {
        for parts in keys {
            let rest = parts.reduce(key.count - partsStart) { $0 - $1.bytes }
            if rest == 0 || (rest > 0 && parts.contains(where: \.isTerm)) { return (parts, rest) }
        }
        return nil
    }
}

/// How the value of a kind of row becomes fields.
struct ValueLayout: Sendable {
    let decode: @Sendable (_ key: [UInt8], _ value: [UInt8]) throws -> RowFields

    static let empty: ValueLayout = ValueLayout { _, value in
        guard value.isEmpty else { throw DecodeError.invalid(offset: 0, what: "empty value") }
        return [:]
    }

    static let entry: ValueLayout = ValueLayout { key, value in
        try StoredEntry(key: key, value: value).fields
    }

    static func row<Row: StoredRow & FieldRecord>(_ type: Row.Type) -> ValueLayout {
        ValueLayout { try Row(decoding: $1).fields }
    }

    static func number(_ name: String) -> ValueLayout {
        ValueLayout { [name: try UInt64(decoding: $1)] }
    }

    static func signed(_ name: String) -> ValueLayout {
        ValueLayout { [name: try UInt64(decoding: $1).asSigned] }
    }

    static func time(_ name: String) -> ValueLayout {
        ValueLayout { [name: try UInt64(decoding: $1).asTime] }
    }

    static func id(_ name: String) -> ValueLayout {
        ValueLayout { [name: try UserID(decoding: $1)] }
    }

    static func text(_ name: String) -> ValueLayout {
        ValueLayout { [name: try String(decoding: $1).asText] }
    }

    static func secret(_ name: String) -> ValueLayout {
        ValueLayout { [name: $1.asSecret] }
    }
}
