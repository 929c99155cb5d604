/// How far a client has heard of changes: the turn of each data shard. A time would not do, since
/// any number of changes share one, and clocks are set back.
package struct FeedPosition: Equatable, Sendable {
    /// By the numbers of the shards. Nodes apply splits in different orders, so nil stands for a
    /// shard that was still part of its parent. The last is never nil.
    package private(set) var turns: [Turn?]

    /// Before everything.
    package static let start = FeedPosition(turns: [])

    package init(turns: [Turn]) { self.turns = turns }

    /// Reads a ``token``. Any other text stands for the start: the client gets the whole list.
    package init(token: String) {
        let parts = token.split(separator: ".", omittingEmptySubsequences: false)
        let turns = parts.map { Turn($0, radix: 36) }
        let isToken =
            zip(parts, turns).allSatisfy { $0.isEmpty || $1 != nil }
            && parts.first?.isEmpty == false && parts.last?.isEmpty == false
        self.turns = isToken ? turns : []
    }

    /// What clients keep.
    package var token: String {
        turns.map { $0.map { String($0, radix: 36) } ?? "" }.joined(separator: ".")
    }

    /// Sets the turn of a data shard.
    package mutating func set(_ turn: Turn, of shard: UInt32, in map: ShardMap) {
        let index = Int(shard - map.dataShards[0])
        while turns.count <= index { turns.append(nil) }
        turns[index] = turn
    }

    /// The turns of a map's data shards, in the order of their slots; nil if this is no position
    /// of that map. A child that is missing has its parent's turn, up to that of the split.
    package func turns(in map: ShardMap) -> [Turn]? {
        let (first, count) = (map.dataShards[0], Int(map.nextShard - map.dataShards[0]))
        guard turns.count <= count else { return nil }
        var all = turns + repeatElement(nil, count: count - turns.count)
        for split in map.splits where all[Int(split.child - first)] == nil {
            all[Int(split.child - first)] = all[Int(split.parent - first)].map {
                min($0, split.turn)
            }
        }
        let known = map.dataShards.compactMap { all[Int($0 - first)] }
        return known.count == map.dataShards.count ? known : nil
    }
}
