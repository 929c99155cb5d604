import ChatEngine
import ChatModel
import NodeFeatures
import Platform
import Replication
import Session
import ShardStore
import Simulation
import Testing

@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore

/// The clock of a node on which an entry can take time. It leaps ahead while the node applies that
/// entry, and stands still until the world has caught up. A node without the shard pays nothing.
// Confined to the thread that runs the simulation.
private final class WorkClock: Clock, @unchecked Sendable {
    private let base: SimulatedClock
    private var busyUntilNs: UInt64 = 0
    private var charge: (nanoseconds: UInt64, isDue: () -> Bool)?

    init(_ base: SimulatedClock) { self.base = base }

    func spend(nanoseconds: UInt64, onNextEntryOf shard: ShardID, in store: ShardStore) {
        let index = store.position(of: shard)?.index ?? 0
        charge = (nanoseconds, { [weak store] in store?.position(of: shard)?.index ?? 0 > index })
    }

    func monotonicNanoseconds() -> UInt64 {
        busyUntilNs = max(busyUntilNs, base.monotonicNanoseconds())
        if let charge, charge.isDue() {
            busyUntilNs += charge.nanoseconds
            self.charge = nil
        }
        return busyUntilNs
    }

    func wallMilliseconds() -> WallMilliseconds { base.wallMilliseconds() }
}

/// Six whole nodes without learners, under the default policy.
@Suite struct HotShardTests {
    private let world = SimulatedCluster(seed: 47, nodes: 6)
    private let ann: Identity
    private var clocks: [NodeNumber: WorkClock] = [:]
    private var rooms: [ConversationID] = []
    private var texts: [ConversationID: [String]] = [:]
    private var count = 0

    init() throws {
        world.configure = { ($0.dataShards, $0.tick) = (2, .milliseconds(250)) }
        for number in world.numbers { clocks[number] = WorkClock(world.scheduler.clock) }
        world.clocks = clocks
        for number in world.numbers { world.start(number) }
        let isReady = world.runUntilReady()
        ann = try world.register("ann").identity
        try #require(isReady)
        world.pass(seconds: 15)
        var change = PlacementChange()
        change.hasLearners = false
        try world.call(1) { $0.placements.change(change, answer: $1) }?.get()
        rest(minutes: 3)
    }

    private var nodes: [ChatNode] { world.numbers.compactMap(world.node) }
    private var sets: [ReplicaSet] { nodes[0].reports.clusterMap.replicaSets }
    private var loads: [Double] { nodes.map { $0.reports.load().busyRatio } }
    private var peak: Double { loads.max() ?? 0 }

    private var state: Comment {
        """
        second \(world.scheduler.clock.monotonicNanoseconds() / 1_000_000_000), loads \(loads)
        hot shards \(rooms.map(shard)), sets \(sets)
        plan \(String(describing: try? nodes[0].placements.plan(without: nil)))
        failures \(world.numbers.compactMap(world.failure))
        """
    }

    private func shard(of room: ConversationID) -> ShardID {
        nodes[0].store.owners.map.shard(of: room.slot)
    }

    private func rest(minutes: Int) {
        for _ in 0..<minutes { world.pass(seconds: 60) }
    }

    private mutating func send(to target: SendTarget) throws {
        count += 1
        let request = ChangeRequest.send(.init(text: "\(count)"), to: target, cid: UInt64(count))
        var answer: Result<CommandResult, ServiceError>?
        // A change of leaders may lose a message, which a client then sends again.
        for attempt in 0..<10 where answer?.sent == nil {
            if attempt > 0 { world.pass(seconds: 1) }
            answer = world.call(1) { $0.changes.submit(request, by: ann, answer: $1) }
        }
        let sent = try #require(answer?.sent, "\(String(describing: answer)) at \(state)")
        texts[sent.conversation, default: []].append("\(count)")
    }

    /// Begins conversations until two of them share a shard.
    private mutating func findRooms() throws {
        while rooms.isEmpty {
            try send(to: .user(world.register("peer\(count)").identity.user))
            let byShard = Dictionary(grouping: texts.keys.sorted(), by: shard)
            rooms = byShard.values.first { $0.count == 2 } ?? []
        }
    }

    /// Sends a message each second, which costs each holder 0.85 seconds.
    private mutating func chat(minutes: Int, keeping kept: [ReplicaSet]? = nil) throws {
        let clock = world.scheduler.clock
        let startNs = clock.monotonicNanoseconds()
        for second in 1...UInt64(minutes * 60) {
            let room = rooms[count % rooms.count]
            for store in nodes.map(\.store) {
                clocks[store.cluster.node]?.spend(
                    nanoseconds: 850_000_000, onNextEntryOf: shard(of: room), in: store)
            }
            // Seconds that were lost in a wait are not made up for.
            let endNs = startNs + second * 1_000_000_000
            if clock.monotonicNanoseconds() < endNs { try send(to: .conversation(room)) }
            world.run { clock.monotonicNanoseconds() >= endNs }
            if let kept, sets != kept { try #require(sets == kept, state) }
        }
    }

    private func history(of room: ConversationID, on node: NodeNumber) throws -> [String] {
        var entries: [Entry] = []
        while true {
            let page = try world.call(node) {
                $0.conversations.page(
                    room, .after(entries.last?.seq ?? 0), limit: 200, for: ann, answer: $1)
            }?.get()
            guard let page, !page.entries.isEmpty else { return entries.compactMap(\.text) }
            entries += page.entries
        }
    }

    @Test("After the default waits, a hot shard splits and moves by itself, and then stays")
    mutating func defaults() throws {
        try findRooms()
        let first = sets
        try #require(!first.isEmpty && first.allSatisfy { $0.move == nil }, state)

        // The load outlasts the sustain and the warmup, but each replica starts with a cooldown.
        try chat(minutes: 8, keeping: first)
        try #require(loads.count { $0 >= 0.7 } == 3, state)
        rest(minutes: 52)

        // Only the sustain holds it back now.
        try chat(minutes: 5, keeping: first)
        try chat(minutes: 2)
        try #require(shard(of: rooms[0]) != shard(of: rooms[1]), state)
        for _ in 0..<20 where peak >= 0.6 { try chat(minutes: 1) }
        try chat(minutes: 1)
        try #require(peak < 0.6 && sets.allSatisfy { $0.move == nil }, state)

        try chat(minutes: 10, keeping: sets)
        #expect(loads.allSatisfy { (0.3..<0.6).contains($0) }, state)
        for node in world.numbers {
            for room in texts.keys.sorted() {
                #expect(try history(of: room, on: node) == texts[room], "node \(node), \(state)")
            }
        }
    }
}
