import Bytes
package import ChatModel
package import LSMTree

/// Which shard owns a slot: a meta shard and a number of data shards, each with an equal,
/// contiguous run of slots, so that a shard is a contiguous range of every keyspace.
package struct ShardMap: Equatable, Sendable {
    /// Shard 0.
    package static let meta: UInt32 = 0
    /// Data shards, 1…. A cluster keeps the number that it began with.
    package let dataShards: UInt32
    /// All shards in order.
    package let all: [UInt32]

    /// A map of so many data shards.
    package init(dataShards: UInt32) {
        precondition(dataShards > 0 && dataShards <= 1024, "1 to 1,024 data shards")
        self.dataShards = dataShards
        all = Array(0...dataShards)
    }

    /// The data shard of a slot.
    package func shard(of slot: Slot) -> UInt32 {
        1 + UInt32(slot.rawValue) * dataShards / UInt32(Slot.count)
    }

    /// The slots of a data shard; none for the meta shard.
    package func slots(of shard: UInt32) -> ClosedRange<Slot>? {
        guard shard > 0, shard <= dataShards else { return nil }
        let count = UInt32(Slot.count)
        // The first slot s with s × dataShards / count = shard − 1.
        let first = ((shard - 1) * count + dataShards - 1) / dataShards
        let next = (shard * count + dataShards - 1) / dataShards
        return Slot(rawValue: UInt16(first))...Slot(rawValue: UInt16(next - 1))
    }

    /// The ranges of keys that are a shard's, the same in every keyspace.
    package func ranges(of shard: UInt32) -> [KeyRange] {
        let own = KeySchema.bounds(shard: UInt16(shard))
        let rest = KeyRange(lower: own.lower, upper: own.upper)
        guard let slots = slots(of: shard) else { return [rest] }
        let bounds = KeySchema.bounds(slots: slots)
        return [KeyRange(lower: bounds.lower, upper: bounds.upper), rest]
    }
}
