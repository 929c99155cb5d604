import ChatModel
package import NodeCore
package import Platform
import Synchronization

/// Keeps the ``Roster`` in the data directory as new as the map that the node goes by.
package final class RosterKeeper: Sendable {
    private struct State {
        var writtenEpoch: UInt64
        var hasFailed: Bool = false
    }

    /// The map of the roster at the start, unless it is from before a recovery.
    let firstMap: ClusterMap?
    private let shards: Shards
    private let configuration: NodeConfiguration
    private let cluster: [UInt8]
    private let files: any FileSystem
    private let notice: @Sendable (String) -> Void
    private let state: Mutex<State>
    private let isWriting: Atomic<Bool> = Atomic(false)

    package init(
        shards: Shards, configuration: NodeConfiguration, cluster: [UInt8], files: any FileSystem,
        notice: @escaping @Sendable (String) -> Void
    ) {
        (self.shards, self.configuration, self.cluster) = (shards, configuration, cluster)
        (self.files, self.notice) = (files, notice)
        let found = configuration.cluster?.roster
        firstMap = found?.cluster == cluster ? found?.map : nil
        state = Mutex(State(writtenEpoch: firstMap?.epoch ?? 1))
    }

    /// This node's roster with a map; nil for a node that is alone.
    func roster(with map: ClusterMap) -> Roster? {
        guard let own = configuration.cluster, own.hasPeers else { return nil }
        var roster = own.roster ?? Roster(name: own.name, node: own.node, map: map)
        (roster.cluster, roster.map) = (cluster, map)
        return roster
    }

    /// Writes a map down if it is news. The node calls it for each map, and each second. A first
    /// map is none: it was made from the roster, and would be stored without its sites.
    func note(_ map: ClusterMap) {
        let written = state.withLock { $0.writtenEpoch }
        guard map.epoch > written, map.hasJoins || written > 1, let roster = roster(with: map),
            !isWriting.exchange(true, ordering: .acquiring)
        else { return }
        let done: Answer<Void> = { [self] _ in isWriting.store(false, ordering: .releasing) }
        shards.onUpkeepLane(.any, done) { [self] _ in
            do {
                try roster.write(in: configuration.directory, files)
                state.withLock { $0 = State(writtenEpoch: map.epoch) }
            } catch {
                let isNews = state.withLock { state in
                    defer { state.hasFailed = true }
                    return !state.hasFailed
                }
                if isNews { notice("the list of nodes cannot be written yet: \(error)") }
            }
        }
    }
}
