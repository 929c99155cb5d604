package import Bytes
package import ChatModel
package import ShardStore

/// What a node tells the others of its work and its rows, each second, while shards of
/// conversations live on three nodes. Rates are averages over ``windowMs``.
///
/// Layout: docs/formats/peer-frames.md.
package struct NodeWork: Equatable, Sendable {
    /// A shard for which the node answers from its own rows.
    package struct Shard: Equatable, Sendable {
        /// Its number.
        package let shard: ShardID
        /// How many slots it had. A split makes the figures void.
        package let slotCount: Int
        /// The estimated size of its rows in tables.
        package var tableBytes: UInt64 = 0
        /// The rate of its commands.
        package var commandsPerSecond = 0.0
        /// The rate at which they fill the log.
        package var bytesPerSecond = 0.0
        /// The share of the time in which the apply lane worked on them.
        package var busyRatio = 0.0
        /// The slot that halves its bytes, if any does.
        package var sizeMedian: Slot?
        /// The slot that halves its changes, if any does.
        package var loadMedian: Slot?
        /// The share of its changes from that slot on.
        package var upperShare = 0.0
        /// Its busiest conversation, if that is among the node's busiest.
        package var top: ConversationID?
        /// That conversation's share of its changes.
        package var topShare = 0.0

        package init(shard: ShardID, slotCount: Int) {
            (self.shard, self.slotCount) = (shard, slotCount)
        }
    }

    /// The first byte of its frame.
    package static let frameKind: UInt8 = 23
    /// How long the meters remember.
    package static let windowMs: Milliseconds = 30_000

    /// The share of the time in which the apply lane worked.
    package var busyRatio = 0.0
    /// The local shards.
    package var shards: [Shard] = []
    /// The shards of which it has no rows.
    package var vacant: [ShardID] = []
    /// The splits that its shards have begun and not finished.
    package var splits: [Split] = []

    package init() {}

    /// The part of ``busyRatio`` that went into commands.
    var commandRatio: Double { shards.map(\.busyRatio).reduce(0, +) }

    /// How much lower the higher of two loads would be, if another node took some commands.
    ///
    /// A shard also brings jobs that no meter assigns to it, such as serving nodes that lack it. If
    /// they were thought to stay, the shard would be passed around for ever.
    func gain(giving moved: Double, to other: NodeWork) -> Double {
        guard moved > 0 else { return 0 }
        let lead = busyRatio - other.busyRatio
        let jobs: Double = max(0, lead - (commandRatio - other.commandRatio))
        return min(moved, lead - moved - jobs * moved / commandRatio)
    }

    /// The figures of a local shard.
    package subscript(shard: ShardID) -> Shard? { shards.first { $0.shard == shard } }
}

extension NodeWork: Portable {
    package init(from reader: inout ByteReader) throws {
        guard try reader.readByte() == Self.frameKind else {
            throw DecodeError.invalid(offset: 0, what: "kind of a node's frame")
        }
        busyRatio = try reader.readMillionths(max: 1)
        shards = try reader.readList()
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            vacant.append(try reader.readShard())
        }
        splits = try [Split](reading: &reader)
    }

    /// Appends the whole frame.
    package func write(to writer: inout ByteWriter) {
        writer.write(Self.frameKind)
        writer.write(millionths: busyRatio)
        writer.write(list: shards)
        writer.write(varint: UInt64(vacant.count))
        for shard in vacant { writer.write(shard: shard) }
        splits.write(to: &writer)
    }
}

extension NodeWork.Shard: Portable {
    package init(from reader: inout ByteReader) throws {
        self.init(shard: try reader.readShard(), slotCount: try reader.readCount(max: Slot.count))
        tableBytes = UInt64(try reader.readCount(max: 1 << 48))
        commandsPerSecond = try reader.readMillionths()
        bytesPerSecond = try reader.readMillionths()
        busyRatio = try reader.readMillionths(max: 1)
        upperShare = try reader.readMillionths(max: 1)
        topShare = try reader.readMillionths(max: 1)
        sizeMedian = try reader.readMedian()
        loadMedian = try reader.readMedian()
        if try reader.readFlag() { top = try ConversationID(from: &reader) }
    }

    /// Appends its bytes.
    package func write(to writer: inout ByteWriter) {
        writer.write(shard: shard)
        writer.write(varint: UInt64(slotCount))
        writer.write(varint: tableBytes)
        for figure in [commandsPerSecond, bytesPerSecond, busyRatio, upperShare, topShare] {
            writer.write(millionths: figure)
        }
        for slot in [sizeMedian, loadMedian] { writer.write(varint: UInt64(slot?.rawValue ?? 0)) }
        writer.write(flag: top != nil)
        top?.write(to: &writer)
    }
}

extension ByteWriter {
    fileprivate mutating func write(millionths value: Double) {
        write(varint: UInt64((value * 1e6).rounded()))
    }
}

extension ByteReader {
    fileprivate mutating func readMillionths(max: Int = 1 << 40) throws -> Double {
        Double(try readCount(max: max * 1_000_000)) / 1e6
    }

    /// No upper half begins at slot 0, so that stands for none.
    fileprivate mutating func readMedian() throws -> Slot? {
        let number = try readCount(max: Slot.count - 1)
        return number == 0 ? nil : Slot(rawValue: UInt16(number))
    }
}
