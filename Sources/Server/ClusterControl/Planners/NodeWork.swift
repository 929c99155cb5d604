package import Bytes
package import ChatModel
package import ShardStore

/// What a node tells the others of its work and its rows, each second, while shards of
/// conversations live on three nodes. Rates are averages over ``windowMs``.
///
/// Overview: docs/formats/between-nodes.md.
package struct NodeWork: Equatable, PortableRecord {
    /// A shard for which the node answers from its own rows.
    package struct Shard: Equatable, PortableRecord {
        package private(set) var shard: ShardID
        /// How many slots it had. A split makes the figures void.
        package private(set) var slotCount: Int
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

        package static var blank: Self { Self(shard: 0, slotCount: 0) }

        package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field(&shard, as: .shard)
            try coder.field(&slotCount, as: .number(max: Slot.count))
            try coder.field(&tableBytes, as: .number(max: 1 << 48))
            try coder.figure(&commandsPerSecond)
            try coder.figure(&bytesPerSecond)
            try coder.figure(&busyRatio, max: 1)
            try coder.figure(&upperShare, max: 1)
            try coder.figure(&topShare, max: 1)
            try coder.median(&sizeMedian)
            try coder.median(&loadMedian)
            try coder.field(&top)
        }
    }

    /// How long the meters remember.
    package static let windowMs: Milliseconds = 30_000

    /// The share of the time in which the apply lane worked.
    package var busyRatio = 0.0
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

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        var kind = PeerFrameKind.work.rawValue
        try coder.field(&kind)
        try coder.require(kind == PeerFrameKind.work.rawValue, "kind of a node's frame")
        try coder.figure(&busyRatio, max: 1)
        try coder.field(&shards)
        try coder.field(&vacant, as: .list(of: .shard))
        try coder.field(&splits, as: .splits)
    }
}

extension FieldCoder {
    /// A figure from 0 to `max`, in millionths.
    fileprivate mutating func figure(_ value: inout Double, max: Int = 1 << 40) throws(DecodeError)
    {
        var millionths = UInt64((value * 1e6).rounded())
        try field(&millionths, as: .number(max: max * 1_000_000))
        value = Double(millionths) / 1e6
    }

    /// No upper half begins at slot 0, so that stands for none.
    fileprivate mutating func median(_ median: inout Slot?) throws(DecodeError) {
        var slot = median ?? Slot(rawValue: 0)
        try field(&slot)
        median = slot.rawValue == 0 ? nil : slot
    }
}
