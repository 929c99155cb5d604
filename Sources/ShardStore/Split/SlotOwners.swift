package import ChatModel
package import LSMTree
import Synchronization

/// This node's table of slots, kept in step with its rows. The apply lane changes it, and any
/// thread may read it.
package final class SlotOwners: Sendable {
    private struct State {
        var map: ShardMap
        /// Shards of which a snapshot has brought splits that readers may not see yet.
        var installing: Set<ShardID> = []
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

    /// The rows as they are now, with the table of exactly those rows.
    package func snapshot() throws -> (rows: Snapshot, map: ShardMap) {
        let (rows, map) = state.withLock { (tree.snapshot(), $0.installing.isEmpty ? $0.map : nil) }
        return (rows, try map ?? scheme.read(rows))
    }

    /// Changes a shard's splits together with the rows that `write` makes visible.
    func set(_ splits: [Split], of shard: ShardID, write: () -> Void) {
        state.withLock { state in
            write()
            state.map = state.map.with(splits, of: shard)
        }
    }

    /// Changes a shard's splits ahead of its rows.
    func beginInstall(_ splits: [Split], of shard: ShardID) {
        state.withLock { state in
            if state.map.splits(of: shard) == splits { return }
            state.installing.insert(shard)
            state.map = state.map.with(splits, of: shard)
        }
    }

    func endInstall(of shard: ShardID) { state.withLock { _ = $0.installing.remove(shard) } }
}
