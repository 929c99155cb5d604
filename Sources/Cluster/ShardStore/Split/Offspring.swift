import Bytes
import ClusterModel
import LSMTree

/// What the snapshot of a shard says of its children, from which both sides derive its ranges.
///
/// A receiver that has missed a split fetches the child later, from the child's leader. But a child
/// that has not committed anything may exist on the sender's disk alone, so its rows come along.
struct Offspring: Equatable, Sendable {
    /// The shard's own splits.
    var splits: [Split] = []
    /// The children that have applied no entry, ascending.
    var newborns: [ShardPosition] = []

    /// The ranges of the snapshot, ascending, each with the shard that owns it. Where a parent
    /// and its child begin with the same key in different keyspaces, the parent comes first: every
    /// receiver asks for range 0.
    func ranges(of shard: ShardID, _ owners: SlotOwners) -> [(shard: ShardID, keys: KeyRange)] {
        // What the children have done since is no part of the snapshot.
        let unsplit = owners.map.with([], of: shard)
        #if PlantedBugs
            if PlantedBug.wideSnapshot.isOn, newborns.isEmpty, splits.allSatisfy(\.isFinished) {
                return owners.scheme.ranges(unsplit, shard).map { (shard, $0) }
            }
        #endif
        let map = unsplit.with(splits, of: shard)
        return ([shard] + newborns.map(\.shard))
            .flatMap { owner in owners.scheme.ranges(map, owner).map { (shard: owner, keys: $0) } }
            .sorted {
                if $0.keys.lower == $1.keys.lower { return $0.shard < $1.shard }
                return $0.keys.lower.lexicographicallyPrecedes($1.keys.lower)
            }
    }
}

extension Offspring {
    init(of shard: ShardID, from reader: inout ByteReader) throws {
        let start = reader.offset
        splits = try reader.readList(max: Int(ShardMap.dataShardsMax))
        if splits.isEmpty { return }
        newborns = try CutStateFormat.decode(try reader.readPrefixedBytes())
        let children = splits.filter(\.isFinished).map(\.child)
        guard splits.allSatisfy({ $0.parent == shard }),
            newborns.map(\.shard).allSatisfy(children.contains)
        else { throw DecodeError.invalid(offset: start, what: "children of a shard") }
    }

    func write(to writer: inout ByteWriter) {
        splits.write(to: &writer)
        if splits.isEmpty { return }
        writer.write(prefixed: CutStateFormat.encode(newborns))
    }
}

/// The rows of a shard at one entry, for another node.
struct PinnedShard: Sendable {
    let rows: Snapshot
    let position: ShardPosition
    var offspring = Offspring()
}
