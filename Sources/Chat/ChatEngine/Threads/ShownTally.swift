import Bytes
import ChatModel

/// The replies in a block of entries that the conversation shows too, and that are neither erased
/// nor imported. The blocks are those of ``Uncounted``. Whether such a reply counts depends on its
/// thread and its sender, so a block that mixes too many of them must be looked into.
struct ShownTally: StoredRow, PortableRecord {
    /// The replies of one sender in one thread.
    struct Part: PortableRecord, Equatable {
        var root: EntrySequence
        var sender: UserID
        var count: UInt64

        static var blank: Self { Self(root: 0, sender: .zero, count: 0) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field("root", &root)
            try coder.field("sender", &sender)
            try coder.field("count", &count, as: .counter)
        }
    }

    private static let partsMax: Int = 16

    var count: UInt64 = 0
    /// A part is too low if some of its replies came while there was no room for it.
    var parts: [Part] = []

    var isComplete: Bool { parts.reduce(0) { $0 &+ $1.count } == count }

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("count", &count, as: .counter)
        try coder.field("parts", &parts, as: .list(max: Self.partsMax))
    }

    /// Counts a reply that came or went.
    mutating func change(_ root: EntrySequence, _ sender: UserID, isRemoved: Bool) {
        count = isRemoved ? count - min(1, count) : count + 1
        guard let place = parts.firstIndex(where: { $0.root == root && $0.sender == sender }) else {
            if !isRemoved, parts.count < Self.partsMax {
                parts.append(Part(root: root, sender: sender, count: 1))
            }
            return
        }
        if !isRemoved {
            parts[place].count += 1
        } else if parts[place].count > 1 {
            parts[place].count -= 1
        } else {
            parts.remove(at: place)
        }
    }
}
