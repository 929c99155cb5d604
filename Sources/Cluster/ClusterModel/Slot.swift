package import Bytes

/// One of the 16,384 parts into which the rows of one kind are divided.
///
/// The kind follows from the type of an id. Keys contain only the number, because no keyspace mixes
/// the kinds. Accounts have the keyspaces `accounts`, `feeds` and `presence`, and the shard's
/// tables of users, bots, changed profiles, chores, grants and guests. Friends and blocks go with
/// the conversations. A shard of accounts has the voters of the meta shard, and no part in search,
/// push, retention or replica sets.
///
/// With a second map for accounts, every caller would have to choose the right one, and a wrong
/// choice would show only after a split. One shard for all accounts would have to merge several
/// logs.
package struct Slot: Hashable, Comparable, Sendable {
    /// Whose rows a slot has. A shard owns the same slots of both kinds until it is split by kind.
    package enum Kind: CaseIterable, Comparable, Sendable {
        /// The rows of conversations and of files.
        case conversations
        /// The rows of users: their accounts, their lists and when they were last seen.
        case accounts
    }

    /// How many slots each kind has.
    package static let count = 16_384
    /// The highest slot of conversations.
    package static let last = Slot(rawValue: .max)

    /// The number from 0 to 16,383, with which the keys of its rows begin.
    package let rawValue: UInt16
    /// Whose rows it has.
    package let kind: Kind

    /// A slot by number; the upper two bits are cut off.
    package init(rawValue: UInt16, of kind: Kind = .conversations) {
        self.rawValue = rawValue & 0x3FFF
        self.kind = kind
    }

    /// The slot below this one.
    package var previous: Slot { Slot(rawValue: rawValue &- 1, of: kind) }

    /// Orders by kind, then by number.
    package static func < (left: Self, right: Self) -> Bool {
        left.kind == right.kind ? left.rawValue < right.rawValue : left.kind < right.kind
    }
}

extension ClosedRange<Slot> {
    /// How many slots it has.
    package var width: Int { Int(upperBound.rawValue - lowerBound.rawValue) + 1 }

    /// Whether an upper part can begin at a slot.
    package func isDivided(by slot: Slot) -> Bool { slot > lowerBound && slot <= upperBound }

    /// The first slot of the upper half by some weight. Nil if no slot leaves a tenth of the weight
    /// on each side, as when one conversation has nearly all.
    package func median(by weight: (Self) -> UInt64) -> Slot? {
        let total = weight(self)
        var (low, high) = (lowerBound.rawValue + 1, upperBound.rawValue)
        var best: (slot: Slot?, lighter: UInt64) = (nil, total / 10)
        while low <= high {
            let middle = Slot(rawValue: (low + high) / 2, of: lowerBound.kind)
            let below = Swift.min(total, weight(lowerBound...middle.previous))
            let lighter = Swift.min(below, total - below)
            if lighter > best.lighter { best = (middle, lighter) }
            if below < total / 2 { low = middle.rawValue + 1 } else { high = middle.rawValue - 1 }
        }
        return best.slot
    }
}

// Only slots of conversations travel alone.
extension Slot: Portable {
    package init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(rawValue: UInt16(try reader.readCount(max: Self.count - 1)))
    }

    package func write(to writer: inout ByteWriter) { rawValue.write(to: &writer) }
}

extension FieldForm<UInt32> {
    /// The number of a shard.
    package static var shard: Self { .number(max: 1_024) }
}

extension ByteReader {
    /// Takes the number of a shard.
    package mutating func readShard() throws(DecodeError) -> UInt32 {
        UInt32(try readCount(max: 1_024))
    }
}
