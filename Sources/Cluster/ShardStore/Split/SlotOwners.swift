package import ClusterModel
package import LSMTree
import Synchronization

/// This node's table of slots, kept in step with its rows. The apply lane changes it, and any
/// thread may read it.
package final class SlotOwners: Sendable {
    private struct State {
        var map: ShardMap
        /// Shards of which a snapshot has brought splits that readers may not see yet.
        var installing: Set<ShardID> = []
        var vacant: Set<ShardID> = []
        var remote: Set<ShardID> = []

        /// The child of a remote shard is remote, too.
        mutating func set(_ splits: [Split], of shard: ShardID) {
            if remote.contains(shard) {
                remote.formUnion(
                    splits.filter { $0.isFinished && !map.splits.contains($0) }.map(\.child))
            }
            map = map.with(splits, of: shard)
        }
    }

    let scheme: ShardScheme
    private let tree: Tree
    private let state: Mutex<State>

    init(_ tree: Tree, _ scheme: ShardScheme) throws {
        self.tree = tree
        self.scheme = scheme
        state = Mutex(State(map: try scheme.read(tree.snapshot())))
    }

    /// The table, which is never older than the rows.
    package var map: ShardMap { state.withLock { $0.map } }

    /// The data shard of a slot.
    package func shard(of slot: Slot) -> ShardID { state.withLock { $0.map.shard(of: slot) } }

    /// The shards of which this node has no rows.
    package var vacant: Set<ShardID> { state.withLock { $0.vacant } }

    /// The shards that are read on other nodes, and that a read barrier here passes over: the
    /// vacant ones, and those whose replica here is arriving, leaving or without a leader.
    package var remote: Set<ShardID> { state.withLock { $0.remote } }

    /// The rows as they are now, with the table of exactly those rows.
    package func snapshot() throws -> (rows: Snapshot, map: ShardMap) {
        let now = try holdings()
        return (now.rows, now.map)
    }

    /// The same with the ``vacant`` and ``remote`` shards of that moment.
    package func holdings() throws -> (
        rows: Snapshot, map: ShardMap, vacant: Set<ShardID>, remote: Set<ShardID>
    ) {
        let (rows, now) = state.withLock { (tree.snapshot(), $0) }
        return (
            rows, now.installing.isEmpty ? now.map : try scheme.read(rows), now.vacant, now.remote
        )
    }

    func set(_ shard: ShardID, isRemote: Bool) {
        state.withLock { state in
            if isRemote { state.remote.insert(shard) } else { state.remote.remove(shard) }
        }
    }

    /// Gives shards up, and goes over to the table of the rows that `write` makes visible.
    func vacate(_ shards: [ShardID], under map: ShardMap, write: () -> Void = {}) {
        if shards.isEmpty { return }
        state.withLock { state in
            state.map = map
            state.vacant.formUnion(shards)
            state.remote.formUnion(shards)
            guardRows(state)
            write()
        }
    }

    private func guardRows(_ state: State) {
        if state.vacant.isEmpty { return tree.hold(nil) }
        let stubs = (0..<state.map.nextShard).compactMap { scheme.stub?($0, []) }
        tree.hold(
            HeldRanges(
                gaps: state.vacant.flatMap { scheme.ranges(state.map, $0) },
                islands: stubs.map {
                    KeyRange(lower: $0.key, upper: $0.key + [0], in: [$0.keyspace])
                },
                of: tree.options.keyspaces.map(\.keyspace)))
    }

    /// Changes a shard's splits together with the rows that `write` makes visible.
    func set(_ splits: [Split], of shard: ShardID, write: () -> Void) {
        state.withLock { state in
            write()
            state.set(splits, of: shard)
        }
    }

    /// Changes a shard's splits ahead of its rows.
    func beginInstall(_ splits: [Split], of shard: ShardID) {
        state.withLock { state in
            if state.map.splits(of: shard) == splits { return }
            state.installing.insert(shard)
            if state.vacant.contains(shard) {
                state.vacant.formUnion(
                    splits.filter { $0.isFinished && !state.map.splits.contains($0) }.map(\.child))
            }
            state.set(splits, of: shard)
        }
    }

    /// Readers see the rows of a snapshot, which has brought those of the `filled` shards.
    func endInstall(of shard: ShardID, filled: [ShardID] = []) {
        state.withLock { state in
            state.installing.remove(shard)
            if state.vacant.isEmpty { return }
            state.vacant.subtract(filled)
            guardRows(state)
        }
    }
}
