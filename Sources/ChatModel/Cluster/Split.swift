package import Bytes

/// The division of a shard: a new one takes over its upper slots.
///
/// Layout: docs/formats/commands.md.
package struct Split: Equatable, Sendable {
    /// The commands of a split, in their order. Each may come late or twice.
    package enum Step: UInt8, CaseIterable, Sendable {
        /// The meta shard gives the child's number away, once.
        case reserve = 1
        /// The parent's shard tables take new rows of the upper slots under the child's prefix.
        case begin
        /// Some older rows follow them.
        case moveRows
        /// The child owns its slots from this log entry on.
        case finish
    }

    /// The shard that is divided.
    package let parent: UInt32
    /// The new shard.
    package let child: UInt32
    /// The child's first slot.
    package let slot: Slot
    /// The turn that the child inherited; 0 until the split is finished.
    package var turn: Turn

    package init(parent: UInt32, child: UInt32, slot: Slot, turn: Turn = 0) {
        (self.parent, self.child, self.slot, self.turn) = (parent, child, slot, turn)
    }

    /// Whether the child owns its slots.
    package var isFinished: Bool { turn > 0 }

    /// Takes what ``write(to:)`` appended.
    package init(from reader: inout ByteReader) throws(DecodeError) {
        let start = reader.offset
        parent = UInt32(try reader.readCount(max: Int(ShardMap.dataShardsMax)))
        child = UInt32(try reader.readCount(max: Int(ShardMap.dataShardsMax)))
        slot = Slot(rawValue: UInt16(try reader.readCount(max: Slot.count - 1)))
        turn = try reader.readVarint()
        guard parent != ShardMap.meta, parent < child, slot.rawValue > 0 else {
            throw .invalid(offset: start, what: "split")
        }
    }

    /// Appends its bytes.
    package func write(to writer: inout ByteWriter) {
        for number in [UInt64(parent), UInt64(child), UInt64(slot.rawValue), turn] {
            writer.write(varint: number)
        }
    }
}

extension [Split] {
    /// Takes what ``write(to:)`` appended.
    package init(reading reader: inout ByteReader) throws(DecodeError) {
        self = []
        for _ in 0..<(try reader.readCount(max: Int(ShardMap.dataShardsMax))) {
            append(try Split(from: &reader))
        }
    }

    /// Appends their number and their bytes.
    package func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(count))
        for split in self { split.write(to: &writer) }
    }
}
