import Bytes
import ChatEngine
import ChatModel
import LSMTree
package import Replication
package import ShardStore
import Synchronization

/// Exchanges ``NodeWork`` with the other nodes, so that each can plan for shards that it lacks.
/// Nothing is sent while every node has everything.
package final class WorkReports: Sendable {
    /// A report counts for so many seconds.
    private static let lifeTicks = 5

    private struct State {
        var ticks = 0
        var reports: [NodeNumber: (work: NodeWork, tick: Int)] = [:]
        /// Each comes with the size that its shard had then.
        var sizeMedians: [ShardID: (slot: Slot?, bytes: UInt64, slotCount: Int)] = [:]
    }

    private let store: ShardStore
    private let meter: LoadMeter
    private let state = Mutex(State())

    package init(store: ShardStore, meter: LoadMeter) {
        self.store = store
        self.meter = meter
    }

    /// What all nodes have said lately, this one included.
    var all: ClusterWork {
        ClusterWork(state.withLock { $0.reports.mapValues(\.work) }, shards: store.owners.map)
    }

    /// Keeps the newest report of a node.
    package func take(_ work: NodeWork, from node: NodeNumber) {
        state.withLock { state in
            let tick = state.ticks
            state.reports[node] = (work, tick)
        }
    }

    /// The node calls it each second.
    package func tick() {
        let ticks = state.withLock { state in
            let ticks = state.ticks + 1
            state.ticks = ticks
            state.reports = state.reports.filter { ticks <= $1.tick + Self.lifeTicks }
            return ticks
        }
        let (map, remote) = (store.owners.map, store.owners.remote)
        if store.cluster.map.hasLearners, remote.isEmpty { return }
        var work = meter.work(under: map, without: remote)
        // Finding a median walks the tables many times, so the shards take turns.
        let local = map.owners(of: .conversations).filter { !remote.contains($0) }
        if !local.isEmpty, let shard = work[local[ticks % local.count]] {
            findSizeMedian(of: shard, in: map)
        }
        let medians = state.withLock { $0.sizeMedians }
        for (place, shard) in work.shards.enumerated() {
            work.shards[place].sizeMedian = medians[shard.shard]?.slot
        }
        work.vacant = store.owners.vacant.sorted()
        work.splits = map.splits.filter { !$0.isFinished }
        take(work, from: store.cluster.node)
        store.cluster.tellAll { work.packed }
    }

    private func findSizeMedian(of shard: NodeWork.Shard, in map: ShardMap) {
        let known = state.withLock { $0.sizeMedians[shard.shard] }
        if known?.bytes == shard.tableBytes, known?.slotCount == shard.slotCount { return }
        let slot = map.slots(of: shard.shard)?.median {
            store.tree.estimatedBytes(in: [map.range(of: $0)])
        }
        state.withLock { $0.sizeMedians[shard.shard] = (slot, shard.tableBytes, shard.slotCount) }
    }
}
