import LSMTree

/// How much new work a store takes.
///
/// Refusing is a slope: from the first threshold on a growing share of the commands is refused, and
/// at the last all are. So writers slow down to what tables and compaction can take, instead of
/// stopping and starting.
extension StoreFiles {
    /// See ``pressure(of:)`` and ``areTablesBehind(_:)``. Cheap; the apply lane.
    var load: (pressure: Double, areTablesBehind: Bool) {
        let load = tree.load
        return (pressure(of: load), areTablesBehind(load))
    }

    /// The share of new commands to refuse, 0…1. By what waits: the memtable beyond its size, runs
    /// in level 0, which every read visits, and bytes of background work. The last alone never
    /// refuses more than half: a tree that took a large snapshot has much to do and is in no
    /// danger.
    private func pressure(of load: TreeLoad) -> Double {
        let options = tree.options
        let memtable = Self.slope(
            Double(load.memtableBytes) / Double(max(1, options.memtableBytes)), from: 1.25, to: 2)
        let zero = Self.slope(
            Double(load.levelZeroTables) / Double(max(1, options.levelZeroTables)), from: 4, to: 8)
        let debt = Self.slope(load.debtShare, from: 1, to: 2) / 2
        return max(memtable, zero, debt)
    }

    /// True from a little before the pressure begins, and while the memtables together hold twice
    /// the size of one. Never while the tree waits for the disk to have room: that can take hours.
    private func areTablesBehind(_ load: TreeLoad) -> Bool {
        let options = tree.options
        let isBehind =
            load.unflushedBytes >= 2 * options.memtableBytes
            || 8 * load.memtableBytes >= 9 * options.memtableBytes
            || 2 * load.levelZeroTables >= 7 * options.levelZeroTables
        return isBehind && !load.hasShortage
    }

    static func slope(_ value: Double, from lower: Double, to upper: Double) -> Double {
        min(1, max(0, (value - lower) / (upper - lower)))
    }
}
