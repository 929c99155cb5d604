package import Bytes

/// The division of a shard: a new one takes over its upper slots, or all its accounts.
///
/// Layout: docs/formats/commands.md.
package struct Split: Equatable, Portable {
    /// The commands of a split, in their order. Each may come late or twice.
    package enum Step: UInt8, CaseIterable, PortableCase {
        /// The meta shard gives the child's number away, once.
        case reserve = 1
        /// The parent's shard tables take new rows of the child's slots under its prefix.
        case begin
        /// Some older rows follow them.
        case moveRows
        /// The child owns its slots from this log entry on.
        case finish
    }

    /// These bits are stored above the number of the slot.
    private static let accountsBit = Slot.count
    private static let byKindBit = 2 * Slot.count

    /// The shard that is divided.
    package let parent: UInt32
    package let child: UInt32
    /// The child's first slot; in a split by kind, the parent's.
    package let slot: Slot
    /// Whether the child takes the accounts, and the parent keeps the conversations.
    package let isByKind: Bool
    /// The turn that the child inherited; 0 until the split is finished.
    package var turn: Turn

    package init(parent: UInt32, child: UInt32, slot: Slot, isByKind: Bool = false, turn: Turn = 0)
    {
        (self.parent, self.child, self.slot, self.turn) = (parent, child, slot, turn)
        self.isByKind = isByKind
    }

    /// Whether the child owns its slots.
    package var isFinished: Bool { turn > 0 }

    /// A slot that the parent keeps, by which the steps find it.
    package var keptSlot: Slot { isByKind ? slot : slot.previous }

    /// What the child gets of its parent, in words.
    package var share: String { isByKind ? "its accounts" : "its slots from \(slot.rawValue) on" }

    /// Whether one of the parent's slots goes to the child.
    package func takes(_ other: Slot) -> Bool {
        isByKind ? other.kind == .accounts : other.rawValue >= slot.rawValue
    }

    package init(from reader: inout ByteReader) throws(DecodeError) {
        let start = reader.offset
        parent = UInt32(try reader.readCount(max: Int(ShardMap.dataShardsMax)))
        child = UInt32(try reader.readCount(max: Int(ShardMap.dataShardsMax)))
        let bits = try reader.readCount(max: Self.byKindBit + Slot.count - 1)
        let kind: Slot.Kind = bits & Self.accountsBit == 0 ? .conversations : .accounts
        slot = Slot(rawValue: UInt16(bits), of: kind)
        isByKind = bits & Self.byKindBit != 0
        turn = try reader.readVarint()
        guard parent != ShardMap.meta, parent < child, isByKind || slot.rawValue > 0 else {
            throw .invalid(offset: start, what: "split")
        }
    }

    /// Appends its bytes.
    package func write(to writer: inout ByteWriter) {
        var bits = Int(slot.rawValue)
        if slot.kind == .accounts { bits |= Self.accountsBit }
        if isByKind { bits |= Self.byKindBit }
        for number in [UInt64(parent), UInt64(child), UInt64(bits), turn] {
            writer.write(varint: number)
        }
    }
}

extension FieldForm<[Split]> {
    /// At most one for each shard that a cluster can have.
    package static var splits: Self { .list(max: Int(ShardMap.dataShardsMax)) }
}
