import Bytes
import ChatModel

/// The reactions to one message, counted.
struct ReactionsRow: StoredRow {
    /// Most different reactions to one message.
    static let countMax = 50

    /// The entry of the last change.
    var changedSeq: EntrySequence = 0
    /// In the order in which each emoji first came.
    var reactions: [Reaction] = []

    static func read(_ reader: inout ByteReader) throws -> Self {
        var row = ReactionsRow(changedSeq: try reader.readVarint())
        for _ in 0..<(try reader.readCount(max: countMax)) {
            row.reactions.append(
                Reaction(emoji: try reader.readText(), count: try reader.readVarint()))
        }
        return row
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: changedSeq)
        writer.write(varint: UInt64(reactions.count))
        for reaction in reactions {
            writer.write(text: reaction.emoji)
            writer.write(varint: reaction.count)
        }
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
struct OwnReactionsRow: StoredRow {
    /// Most reactions of one member to one message.
    static let countMax = 10

    var emoji: [String] = []

    static func read(_ reader: inout ByteReader) throws -> Self {
        let count = try reader.readCount(max: countMax)
        return OwnReactionsRow(emoji: try (0..<count).map { _ in try reader.readText() })
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(emoji.count))
        for emoji in emoji { writer.write(text: emoji) }
    }
}
