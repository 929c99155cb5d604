package import Bytes
import ChatEngine
import ChatModel
package import LSMTree

/// The keys `lower ..< upper` of one keyspace, among which rows may be missing. Rows that are there
/// are right.
package struct RowGap: Equatable, CustomStringConvertible, PortableRecord {
    /// Above every key.
    package static let end: [UInt8] = [0xFF]

    /// The keyspace of the rows.
    package var keyspace: Keyspace
    /// The first key of the gap.
    package var lower: [UInt8]
    /// The first key behind the gap.
    package var upper: [UInt8]

    package init(keyspace: Keyspace, lower: [UInt8], upper: [UInt8]) {
        (self.keyspace, self.lower, self.upper) = (keyspace, lower, upper)
    }

    package static var blank: Self { Self(keyspace: Keyspace(rawValue: 0), lower: [], upper: []) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&keyspace, &lower, &upper)
    }

    /// What may be missing, for people.
    package var description: String {
        guard keyspace == .entries else {
            let name = KeySchema.all.first { $0.keyspace == keyspace }?.name
            return "rows of \(name ?? "a later release")"
        }
        return "messages between \(Self.entry(at: lower) ?? "the start") and "
            + (Self.entry(at: upper) ?? "the end")
    }

    private static func entry(at key: [UInt8]) -> String? {
        key.withUnsafeBytes { key in
            guard let conversation = ConversationID(bytes: key.dropFirst(2).prefix(16)),
                let seq = OrderedKey.integer(UInt64.self, in: key, at: KeySchema.partitionBytes)
            else { return nil }
            return "seq \(seq) of conversation \(conversation)"
        }
    }
}
