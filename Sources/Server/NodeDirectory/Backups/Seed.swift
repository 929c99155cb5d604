import ChatEngine
import ChatModel
import LSMTree
import NodeCore
import Platform
import RaftCore
import Replication
import ShardStore

/// The tables of a stopped node on their way to becoming the first node of a new cluster. Restore,
/// recovery and going back all end here.
///
/// The node becomes the only voter of every shard, under a new incarnation and in a new cluster
/// with a new epoch. Nodes of the old cluster are refused; nodes that start empty are let in and
/// filled, as after a lost disk. Everything blocks.
final class Seed {
    let directory: String
    private(set) var rows: OfflineRows
    let tree: Tree
    private let seams: NodeSeams
    private let foundingShards: UInt32
    private(set) var positions: [ShardID: (index: LogIndex, term: Term)] = [:]
    /// The shards whose rows are on other nodes only, ascending.
    private(set) var vacant: [ShardID] = []

    /// What a node's log and positions tell.
    struct Replay {
        /// The shards that the node was still waiting for.
        var emptyShards: [ShardID] = []
        /// The nodes with a replica of some shard.
        var members: Set<NodeNumber> = []
        /// The sum of the shards' last indexes: of two nodes, the higher has heard more.
        var entryCount: UInt64 = 0
    }

    /// Opens the tables, or makes them. The caller holds the directory's lock.
    ///
    /// - Parameter repair: resumes a tree that may be damaged.
    init(
        _ directory: String, dataShards: UInt32, seams: NodeSeams,
        repair: ((Tree) throws -> Void)? = nil
    ) throws {
        foundingShards = dataShards
        (self.directory, self.seams) = (directory, seams)
        var options = TreeOptions(keyspaces: KeySchema.all)
        options.sizeForNode(memtableBytes: 64 << 20)
        options.opensDespiteDamage = repair != nil
        tree = try Tree.read(
            fileSystem: seams.fileSystem, directory: directory + "/tree", options: options,
            scheduler: seams.scheduler, onFailure: { _ in })
        rows = OfflineRows(tree, shards: ShardMap(dataShards: dataShards))
        do {
            try repair?(tree) ?? tree.resume()
        } catch {
            close()
            throw error
        }
    }

    var shards: ShardMap { rows.shards }

    /// Takes the table of slots from the rows, once all are there.
    func settleShards() throws { try rows.settleShards() }

    /// What was not made durable is dropped.
    func close() { tree.close() }

    /// Adds rows of a backup.
    func load(_ batch: WriteBatch) throws {
        tree.apply(batch)
        if tree.shouldCut { try cut([]) }
    }

    /// Replaces the rows of a shard with those of another node.
    func take(_ shard: ShardID, in map: ShardMap, from donor: Seed) throws {
        let view = donor.tree.snapshot()
        for range in map.ranges(of: shard) {
            for keyspace in KeySchema.all.map(\.keyspace) where range.lies(in: keyspace) {
                var batch = WriteBatch()
                func flush() throws {
                    // A full disk would be waited out.
                    guard try seams.fileSystem.freeBytes(directory) >= 256 << 20 else {
                        throw StartFailure("\(directory) has no room for the rows of all shards")
                    }
                    try load(exchange(&batch, with: WriteBatch()))
                }
                batch.deleteRange(keyspace, from: range.lower, to: range.upper)
                try flush()
                try view.scan(keyspace, from: range.lower, to: range.upper, isReversed: false) {
                    batch.put(keyspace, key: $0, value: $1)
                    if batch.byteCount >= 1 << 20 { try flush() }
                    return true
                }
                try flush()
            }
        }
        vacant.removeAll { $0 == shard }
    }

    /// Applies a node's log above the cut `known`, in memory. Entries that were never decided count
    /// too: nobody is left to contradict them.
    func replay(
        _ log: SalvagedLog, above known: [ShardPosition], gaps: RowGaps = RowGaps(),
        withDoubtful: Bool = false
    ) throws
        -> Replay
    {
        rows = OfflineRows(tree, shards: try shards.read(in: tree.snapshot()))
        vacant = known.filter(\.isVacant).map(\.shard)
        // Mending may have finished a split, or have undone one whose row is lost.
        let isRerouted = known.map(\.shard) != Array(shards.all)
        var replay = Replay()
        for start in known where !start.isVacant {
            let entries = log.entries(of: start.shard, withDoubtful: withDoubtful)
            let batches =
                try withDoubtful
                ? entries.commands : DoubtfulSends(in: entries.commands, gaps: gaps).rest
            if isRerouted {
                try rows.reroute(batches)
            } else {
                try rows.replay(batches, of: start.shard)
            }
            positions[start.shard] =
                entries.last.map { ($0.index, $0.term) } ?? (start.index, start.term)
            let change = entries.last { $0.kind == .configuration }
            let group = change.flatMap { Configuration.decode($0.payload) } ?? start.configuration
            replay.members.formUnion(group.members.map(ReplicaName.node(of:)))
        }
        try settleShards()
        replay.emptyShards = shards.all.filter { positions[$0]?.index == 0 }
        replay.entryCount = positions.values.reduce(0) { $0 &+ $1.index }
        return replay
    }

    /// Makes the rows durable as those of a new cluster, and writes the superblock that says so.
    /// Until then the directory starts as nothing, and this can be done again.
    func found(as node: Superblock, from old: Formation, isPurging: Bool) throws {
        guard vacant.isEmpty else { throw StartFailure("the rows lack \(ShardMap.name(vacant))") }
        var block = node
        block.incarnation = seams.random.word() | 1
        block.formation = Formation(
            cluster: seams.random.bytes(16),
            // The same backup may be restored twice.
            epoch: max(old.epoch + 1, seams.clock.wallMilliseconds()), key: old.key,
            names: old.names,
            founders: [.init(number: block.number, incarnation: block.incarnation)],
            dataShards: foundingShards)
        try rows.raise()
        rows.forgetCluster()
        // Written as by an earlier incarnation, whose log nobody expects.
        try cut(
            shards.all.map { shard in
                let voter = replica(of: shard, block.number, block.incarnation)
                return ShardPosition(
                    shard: shard, replica: replica(of: shard, block.number, ~block.incarnation),
                    index: max(positions[shard]?.index ?? 0, 1),
                    term: max(positions[shard]?.term ?? 0, 1),
                    configuration: Configuration(voters: [voter]))
            })
        if isPurging {
            for options in KeySchema.all { tree.requestCompaction(options.keyspace) }
            try tree.cutAndWait()
        }
        try seams.fileSystem.removeAll(directory + "/log")
        try block.write(in: directory, seams.fileSystem)
    }

    private func replica(of shard: ShardID, _ node: NodeNumber, _ incarnation: UInt64) -> ReplicaID
    {
        ReplicaName.replica(of: shards.founder(of: shard), node: node, incarnation: incarnation)
    }

    private func cut(_ positions: [ShardPosition]) throws {
        try tree.cutAndWait(state: CutStateFormat.encode(positions))
    }
}
