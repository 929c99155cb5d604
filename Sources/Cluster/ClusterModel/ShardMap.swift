/// Which shard owns a slot. A cluster is founded with a meta shard and some data shards that have
/// equal runs of slots, the same in both kinds. Each ``Split`` then divides a shard's runs, or
/// gives its run of accounts away. So a shard is at most one range of each keyspace, and its first
/// slot never changes.
package struct ShardMap: Equatable, Sendable {
    /// Consecutive slots of one kind and one shard. They end where the next run begins.
    private struct Run: Equatable {
        let first: Slot
        var shard: UInt32
        /// The index of the shard in ``dataShards``.
        var place = 0
    }

    /// Shard 0.
    package static let meta: UInt32 = 0
    /// No split makes a shard with a higher number.
    package static let dataShardsMax: UInt32 = 128

    /// For readers who do not care which shard owns a slot.
    package static let unknown = ShardMap(only: meta)

    private let founders: ClosedRange<UInt32>
    /// All splits, finished or not, in the order in which they began.
    package private(set) var splits: [Split] = []
    /// The data shards in the order of their first slots: those without conversations come last.
    package private(set) var dataShards: [UInt32] = []
    private var runs: [Run]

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
        let count = founders.count
        runs = Slot.Kind.allCases.flatMap { kind in
            founders.enumerated().map { index, shard in
                let number = UInt16((index * Slot.count + count - 1) / count)
                return Run(first: Slot(rawValue: number, of: kind), shard: shard)
            }
        }
        for split in splits.sorted(by: { $0.child < $1.child }) where fits(split) {
            self.splits.append(split)
            if split.isFinished { divideRuns(by: split) }
        }
        for (index, run) in runs.enumerated() {
            runs[index].place = dataShards.firstIndex(of: run.shard) ?? dataShards.count
            if runs[index].place == dataShards.count { dataShards.append(run.shard) }
        }
    }

    private func fits(_ split: Split) -> Bool {
        guard split.child >= nextShard, let slots = slots(of: split.parent),
            slots.contains(split.slot)
        else { return false }
        guard split.isByKind else { return split.slot > slots.lowerBound }
        return split.slot == slots.lowerBound && soleKind(of: split.parent) == nil
    }

    private mutating func divideRuns(by split: Split) {
        for (index, run) in runs.enumerated().reversed() where run.shard == split.parent {
            if split.takes(run.first) {
                runs[index].shard = split.child
            } else if !split.isByKind {
                let first = Slot(rawValue: split.slot.rawValue, of: run.first.kind)
                runs.insert(Run(first: first, shard: split.child), at: index + 1)
            }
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

    /// How many more shards splits can make.
    package var freeShards: Int { max(0, Int(Self.dataShardsMax) + 1 - Int(nextShard)) }

    /// The shards that have both accounts and conversations.
    package var mixedShards: [UInt32] { dataShards.filter { soleKind(of: $0) == nil } }

    /// The data shard of a slot.
    package func shard(of slot: Slot) -> UInt32 { run(of: slot).shard }

    /// The index of that shard in ``dataShards``.
    package func place(of slot: Slot) -> Int { run(of: slot).place }

    private func run(of slot: Slot) -> Run {
        var (low, high) = (0, runs.count - 1)
        while low < high {
            let middle = (low + high + 1) / 2
            if runs[middle].first <= slot { low = middle } else { high = middle - 1 }
        }
        return runs[low]
    }

    /// The shards that have rows of a kind, in the order of their slots.
    package func owners(of kind: Slot.Kind) -> [UInt32] {
        runs.compactMap { $0.first.kind == kind ? $0.shard : nil }
    }

    /// The slots of one kind that a shard owns, if any.
    package func slots(of shard: UInt32, _ kind: Slot.Kind) -> ClosedRange<Slot>? {
        runs.firstIndex { $0.shard == shard && $0.first.kind == kind }.map { index in
            // Behind a kind's last run comes slot 0, and the slot below that is the highest.
            let end = runs[(index + 1) % runs.count].first.rawValue
            return runs[index].first...Slot(rawValue: end, of: kind).previous
        }
    }

    /// A shard's slots of conversations, or else those of accounts. The meta shard has none.
    package func slots(of shard: UInt32) -> ClosedRange<Slot>? {
        slots(of: shard, .conversations) ?? slots(of: shard, .accounts)
    }

    /// The kind of a shard that has only one.
    package func soleKind(of shard: UInt32) -> Slot.Kind? {
        let own = runs.filter { $0.shard == shard }
        return own.count == 1 ? own[0].first.kind : nil
    }

    /// The shard of the cluster's founding from which a shard descends.
    package func founder(of shard: UInt32) -> UInt32 {
        splits.reversed().reduce(shard) { $1.child == $0 ? $1.parent : $0 }
    }

    /// The splits that a shard has finished.
    package func finishedSplits(of parent: UInt32) -> [Split] {
        splits(of: parent).filter(\.isFinished)
    }

    /// The splits that a shard has begun.
    package func splits(of parent: UInt32) -> [Split] { splits.filter { $0.parent == parent } }
}
