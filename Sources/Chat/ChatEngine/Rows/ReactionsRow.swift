import Bytes
import ChatModel

/// The reactions to one message, counted.
struct ReactionsRow: StoredRow, PortableRecord {
    /// Most different reactions to one message.
    static let countMax = 50

    /// The entry of the last change.
    var changedSeq: EntrySequence = 0
    /// In the order in which each emoji first came.
    var reactions: [Reaction] = []

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("changedSeq", &changedSeq)
        try coder.field("reactions", &reactions, as: .list(max: Self.countMax))
    }

    /// Counts a reaction that came or went.
    mutating func change(_ emoji: String, isRemoved: Bool, at seq: EntrySequence) {
        changedSeq = seq
        guard let place = reactions.firstIndex(where: { $0.emoji == emoji }) else {
            if !isRemoved { reactions.append(Reaction(emoji: emoji, count: 1)) }
            return
        }
        if !isRemoved {
            reactions[place].count += 1
        } else if reactions[place].count > 1 {
            reactions[place].count -= 1
        } else {
            reactions.remove(at: place)
        }
    }
}

/// What one user reacted to a message with.
struct OwnReactionsRow: StoredRow, PortableRecord {
    /// Most reactions of one member to one message.
    static let countMax = 10

    var emoji: [String] = []

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("emoji", &emoji, as: .list(max: Self.countMax)) { $0.map(\.asText).asField }
    }
}
