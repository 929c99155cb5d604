/// Which shard owns a slot. A cluster is founded with a meta shard and some data shards that have
/// equal runs of slots. Each ``Split`` then divides one run, so a shard is always one range of
/// every keyspace, and its first slot never changes.
package struct ShardMap: Equatable, Sendable {
    /// Shard 0.
    package static let meta: UInt32 = 0
    /// No split makes a shard with a higher number.
    package static let dataShardsMax: UInt32 = 128

    /// For readers who do not care which shard owns a slot.
    package static let unknown = ShardMap(only: meta)

    private let founders: ClosedRange<UInt32>
    /// All splits, finished or not, in the order in which they began.
    package private(set) var splits: [Split] = []
    /// The data shards in the order of their slots.
    package private(set) var dataShards: [UInt32]
    private var firstSlots: [Slot]

    /// The map of a cluster that was founded with so many data shards.
    package init(dataShards: UInt32) {
        precondition(dataShards > 0 && dataShards <= 1024, "1 to 1,024 data shards")
        self.init(founders: 1...dataShards, splits: [])
    }

    /// A map in which one shard owns all slots.
    package init(only shard: UInt32) { self.init(founders: shard...shard, splits: []) }

    /// A split that does not fit those before it is left out.
    private init(founders: ClosedRange<UInt32>, splits: [Split]) {
        self.founders = founders
        dataShards = Array(founders)
        let count = founders.count
        firstSlots = (0..<count).map {
            Slot(rawValue: UInt16(($0 * Slot.count + count - 1) / count))
        }
        for split in splits.sorted(by: { $0.child < $1.child }) {
            let place = place(of: split.slot)
            guard dataShards[place] == split.parent, firstSlots[place] < split.slot,
                split.child >= nextShard
            else { continue }
            self.splits.append(split)
            guard split.isFinished else { continue }
            dataShards.insert(split.child, at: place + 1)
            firstSlots.insert(split.slot, at: place + 1)
        }
    }

    /// The map of the same cluster with other splits.
    package func with(_ splits: [Split]) -> ShardMap {
        ShardMap(founders: founders, splits: splits)
    }

    /// The map in which one shard has made these splits.
    package func with(_ own: [Split], of parent: UInt32) -> ShardMap {
        with(splits.filter { $0.parent != parent } + own)
    }

    /// All shards, ascending. A node that lags may lack one whose successor it has.
    package var all: [UInt32] { [Self.meta] + dataShards.sorted() }

    /// The number above all that are taken.
    package var nextShard: UInt32 { (splits.last?.child ?? founders.upperBound) + 1 }

    /// The data shard of a slot.
    package func shard(of slot: Slot) -> UInt32 { dataShards[place(of: slot)] }

    /// The index of that shard in ``dataShards``.
    package func place(of slot: Slot) -> Int {
        var (low, high) = (0, firstSlots.count - 1)
        while low < high {
            let middle = (low + high + 1) / 2
            if firstSlots[middle] <= slot { low = middle } else { high = middle - 1 }
        }
        return low
    }

    /// The slots of a data shard; none for the meta shard.
    package func slots(of shard: UInt32) -> ClosedRange<Slot>? {
        dataShards.firstIndex(of: shard).map { place in
            firstSlots[place]...(firstSlots.dropFirst(place + 1).first?.previous ?? .last)
        }
    }

    /// The shard of the cluster's founding from which a shard descends.
    package func founder(of shard: UInt32) -> UInt32 {
        splits.reversed().reduce(shard) { $1.child == $0 ? $1.parent : $0 }
    }

    /// The splits that a shard has begun.
    package func splits(of parent: UInt32) -> [Split] { splits.filter { $0.parent == parent } }
}

extension Slot {
    /// The highest slot.
    package static let last = Slot(rawValue: .max)

    /// The slot below this one.
    package var previous: Slot { Slot(rawValue: rawValue &- 1) }
}

extension ClosedRange<Slot> {
    /// The first slot of the upper half by some weight. Nil if no slot leaves a tenth of the weight
    /// on each side, as when one conversation has nearly all.
    package func median(by weight: (Self) -> UInt64) -> Slot? {
        let total = weight(self)
        var (low, high) = (lowerBound.rawValue + 1, upperBound.rawValue)
        var best: (slot: Slot?, lighter: UInt64) = (nil, total / 10)
        while low <= high {
            let middle = Slot(rawValue: (low + high) / 2)
            let below = Swift.min(total, weight(lowerBound...middle.previous))
            let lighter = Swift.min(below, total - below)
            if lighter > best.lighter { best = (middle, lighter) }
            if below < total / 2 { low = middle.rawValue + 1 } else { high = middle.rawValue - 1 }
        }
        return best.slot
    }
}
