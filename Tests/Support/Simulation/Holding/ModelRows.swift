import ChatEngine
import ChatModel
import ChatNode
import LSMTree
import NodeCore
import ShardStore

/// All rows: a node's own, and for each shard that it lacks, those of the holder that
/// is furthest. It looks into their trees, and uses nothing by which nodes read from each other.
/// A read of a shard that nobody can show now throws.
struct ModelRows: RowView {
    private typealias Piece = (keys: KeyRange, rows: Snapshot)

    private let own: Snapshot
    /// Ascending.
    private var borrowed: [Piece] = []
    private(set) var map: ShardMap

    init(of store: ShardStore, among members: [SimulatedMember]) {
        (own, map) = (store.tree.snapshot(), store.owners.map)
        for shard in store.owners.vacant.sorted() {
            func index(_ store: ShardStore) -> UInt64 { store.position(of: shard)?.index ?? 0 }
            let splits = map.finishedSplits(of: shard)
            let holders = members.compactMap(\.node?.store).filter {
                index($0) > 0 && $0.tree.isFlushed && !$0.owners.vacant.contains(shard)
                    && $0.owners.map.finishedSplits(of: shard) == splits
            }
            guard let holder = holders.max(by: { index($0) < index($1) }) else { continue }
            let (rows, begun) = (holder.tree.snapshot(), holder.owners.map.splits(of: shard))
            if begun != splits { map = map.with(begun, of: shard) }
            borrowed += map.ranges(of: shard).map { ($0, rows) }
        }
        borrowed.sort { $0.keys.lower.lexicographicallyPrecedes($1.keys.lower) }
    }

    func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
        try pieces(of: keyspace, from: key, to: key + [0]).first?.rows.get(keyspace, key)
    }

    func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
        _ body: RowVisitor
    ) throws {
        let pieces = pieces(of: keyspace, from: lower, to: upper)
        var goesOn = true
        for (keys, rows) in isReversed ? pieces.reversed() : pieces where goesOn {
            try rows.scan(keyspace, from: keys.lower, to: keys.upper, isReversed: isReversed) {
                goesOn = try body($0, $1)
                return goesOn
            }
        }
    }

    private func pieces(of keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8]) -> [Piece] {
        var (pieces, start) = ([Piece](), lower)
        func take(_ rows: Snapshot, upTo bound: [UInt8]) {
            let end = bound.lexicographicallyPrecedes(upper) ? bound : upper
            guard start.lexicographicallyPrecedes(end) else { return }
            pieces.append((KeyRange(lower: start, upper: end), rows))
            start = end
        }
        for (keys, rows) in borrowed where keys.lies(in: keyspace) {
            take(own, upTo: keys.lower)
            take(rows, upTo: keys.upper)
        }
        take(own, upTo: upper)
        return pieces
    }
}

extension Tree {
    /// Whether no flush or install is under way. Unlike ``isQuiet``, it stays true when a checker's
    /// own reads wake the compaction lane.
    var isFlushed: Bool { statistics.frozenMemtables == 0 }
}

extension SimulatedMember {
    /// All rows as they are now. While the tree is not quiet, their table of slots may be ahead.
    var rows: ChatQueries<ModelRows>? {
        guard let node else { return nil }
        let view = ModelRows(of: node.store, among: world.members)
        return ChatQueries(view, limits: node.configuration.limits, shards: view.map)
    }

    /// Whether it is to have a replica of a shard, by its own map.
    func isHolder(of shard: ShardID) -> Bool {
        node?.store.cluster.map.isHolder(number, ofShard: shard, in: world.map) ?? true
    }
}
