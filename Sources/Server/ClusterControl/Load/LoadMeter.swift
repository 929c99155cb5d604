import ChatEngine
import ChatModel
package import NodeCore
package import Platform
package import ShardStore
import Synchronization

/// Measures how busy this node is, and with what. Its figures never enter rows.
package final class LoadMeter: Sendable {
    /// A node with this many sockets counts as full, even if they are idle.
    private static let socketsMax = 50_000.0

    private let store: ShardStore
    private let meters: NodeMeters
    private let clock: any Clock
    private let cores: Double
    private let window: Mutex<LoadWindow>

    package init(store: ShardStore, meters: NodeMeters, clock: any Clock, cores: Int) {
        self.store = store
        self.meters = meters
        self.clock = clock
        self.cores = Double(max(1, cores))
        window = Mutex(LoadWindow(from: Self.read(store.meters, clock)))
    }

    /// The used share of what is scarcest: processors, the apply lane or sockets.
    var load: Double {
        let sockets = Double(meters.sockets.load(ordering: .relaxed)) / Self.socketsMax
        let recent = present
        return min(1, max(sockets, recent.busyRatio, recent.busyCores / cores))
    }

    private var present: LoadWindow {
        window.withLock { $0 }.extended(to: clock.monotonicNanoseconds())
    }

    /// Reads the counters. The live lane calls this each second, with what it counted meanwhile.
    package func sample(_ counts: BusyConversations.Counts) {
        var sample = Self.read(store.meters, clock)
        sample.conversations = counts.conversations
        if !store.cluster.map.hasLearners {
            for slot in counts.slots { sample.slots[slot.rawValue, default: 0] += 1 }
        }
        // Catching up after a start says nothing about the capacity for clients.
        let isCaughtUp = meters.isCaughtUp.load(ordering: .relaxed)
        window.withLock { [sample] window in
            if isCaughtUp { window.add(sample) } else { window = LoadWindow(from: sample) }
        }
    }

    func report() -> LoadReport {
        present.report(tableBytes: store.tableBytes(), map: store.owners.map)
    }

    func commandsPerSecond(of shard: ShardID) -> Double { present.commandsPerSecond(of: shard) }

    func work(under map: ShardMap, without remote: Set<ShardID>) -> NodeWork {
        present.work(tableBytes: store.tableBytes(without: remote), map: map)
    }

    private static func read(_ meters: StoreMeters, _ clock: any Clock) -> LoadWindow.Sample {
        LoadWindow.Sample(
            nowNs: clock.monotonicNanoseconds(), busyNs: meters.busyNanoseconds,
            processorNs: clock.processorNanoseconds(), shards: meters.shards)
    }
}
