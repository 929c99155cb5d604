import ChatEngine
import ChatModel
import RaftCore
import ShardStore

/// Puts the rows of a cluster together from stopped nodes that each have only some shards.
/// Everything blocks.
///
/// The nodes may know different splits. One that has missed a split still has the child's rows in
/// the parent, so it makes up for the split before it gives either away.
struct Assembly {
    /// How far a node has come in a shard's log, or else in that of its nearest ancestor. A child's
    /// number is above its parent's, so the greater value is always further.
    private typealias Reach = (log: ShardID, term: Term, index: LogIndex)

    /// The node that is furthest in each shard.
    private(set) var donors: [ShardID: NodeImage] = [:]
    private let base: NodeImage
    private let map: ShardMap

    /// Chooses the donors. One that is `damaged` is chosen only where it is ahead of all others.
    init(into base: NodeImage, from others: [NodeImage], damaged: [NodeImage] = []) throws {
        // The logs of a cluster that was restored or recovered count anew.
        let images =
            [base] + others.filter { $0 !== base && $0.formation.cluster == base.formation.cluster }
        self.base = base
        // The map leaves out the repetitions of a split.
        map = base.seed.shards.with(images.flatMap(\.seed.shards.splits))
        var best: [ShardID: (ShardID, Term, LogIndex, Int)] = [:]
        for image in images {
            let soundness = damaged.contains { $0 === image } ? 0 : 1
            for (shard, reach) in try Self.catchUp(image.seed, with: map) {
                let rank = (reach.log, reach.term, reach.index, soundness)
                if let other = best[shard], other >= rank { continue }
                (best[shard], donors[shard]) = (rank, image)
            }
        }
    }

    /// Returns the shards that the node has afterwards.
    private static func catchUp(_ seed: Seed, with map: ShardMap) throws -> [ShardID: Reach] {
        var held: [ShardID: Reach] = [:]
        for (shard, position) in seed.positions where position.index > 0 {
            held[shard] = (shard, position.term, position.index)
        }
        for split in map.splits
        where seed.positions[split.child] == nil && !seed.vacant.contains(split.child) {
            guard let reach = held[split.parent] else { continue }
            if seed.shards.slots(of: split.child) == nil { try seed.rows.catchUp(with: split) }
            held[split.child] = reach
        }
        return held
    }

    /// The shards that none of the nodes has, ascending.
    var lacking: [ShardID] { map.all.filter { donors[$0] == nil } }

    /// Copies into the base what others have, or have more of.
    func fill() throws {
        for (shard, donor) in donors.sorted(by: { $0.key < $1.key }) where donor !== base {
            try base.seed.take(shard, in: map, from: donor.seed)
        }
        try base.seed.settleShards()
    }
}
