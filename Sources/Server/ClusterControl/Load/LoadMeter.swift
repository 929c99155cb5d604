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
    private static let patienceNs: UInt64 = 2_000_000_000

    private let store: ShardStore
    private let meters: NodeMeters
    private let clock: any Clock
    private let cores: Double
    private let window: Mutex<LoadWindow>
    /// When the sample that has not come yet was asked for.
    private let askedNs: Mutex<UInt64?> = Mutex(nil)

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
        let (recent, nowNs) = (window.withLock { $0 }, clock.monotonicNanoseconds())
        let isOverdue = askedNs.withLock { $0 }.map { nowNs > $0 + Self.patienceNs } == true
        return isOverdue ? recent.extended(to: nowNs) : recent
    }

    /// Notes that the live lane is asked for a sample. An idle node asks seldom, so a long silence
    /// alone does not show that the lane is stuck.
    package func awaitSample() {
        let nowNs = clock.monotonicNanoseconds()
        askedNs.withLock { $0 = $0 ?? nowNs }
    }

    /// Reads the counters. The live lane calls this at each tick, with what it counted meanwhile.
    package func sample(_ counts: BusyConversations.Counts) {
        askedNs.withLock { $0 = nil }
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
