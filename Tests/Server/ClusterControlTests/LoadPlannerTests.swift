import Bytes
import ChatModel
import Replication
import TestSupport
import Testing

@testable import ClusterControl
@testable import ShardStore

/// Splits and moves by load, with the default damping.
@Suite struct LoadPlannerTests {
    /// Shard 1 is on the nodes 1 to 3 and has all the work. Shard 2 is on the nodes 4 to 6.
    private struct Cluster {
        var map = ClusterMap(sites: "- - - - - -") {
            ($0.spreadsFiles, $0.hasLearners) = (true, false)
        }
        var shards = ShardMap(dataShards: 2)
        var planner = LoadPlanner()
        var minute: UInt64 = 0
        var load = 0.0
        var top: ConversationID?
        var hasRoom = true
        /// The share of a shard's work that its own meter sees.
        var metered = 1.0
        var absent: NodeNumber?
        var changes: [(minute: UInt64, remedy: LoadPlanner.Remedy)] = []

        init(idleMinutes: Int = 60) {
            map.layout?.sets = [
                ReplicaSet(shard: 1, firstSlot: Slot(rawValue: 0), voters: [1, 2, 3]),
                ReplicaSet(shard: 2, firstSlot: Slot(rawValue: 8_192), voters: [4, 5, 6]),
            ]
            run(minutes: idleMinutes, load: 0)
        }

        var work: ClusterWork {
            var nodes: [NodeNumber: NodeWork] = [:]
            for (place, set) in map.replicaSets.enumerated() {
                let slots = map.replicaSets.slots(at: place)
                var shard = NodeWork.Shard(shard: set.shard, slotCount: slots.width)
                if set.shard != 2 { shard.busyRatio = load * Double(slots.width) / 8_192 }
                shard.loadMedian = top == nil ? slots.median { UInt64($0.width) } : nil
                (shard.upperShare, shard.top, shard.topShare) = (0.5, top, top == nil ? 0 : 1)
                let busy = shard.busyRatio
                shard.busyRatio *= metered
                for node in set.voters where node != absent {
                    nodes[node, default: NodeWork()].shards.append(shard)
                    nodes[node]?.busyRatio += busy
                }
            }
            return ClusterWork(nodes, shards: shards)
        }

        func spread(freeShards: Int = 100) -> SpreadPlanner {
            SpreadPlanner(
                map.replicaSets, rules: SetRules(map, lost: []),
                capacities: work.nodes.mapValues { _ in 1 << 40 }, fileBytes: { _ in 0 },
                work: work, freeShards: freeShards)
        }

        mutating func run(minutes: Int, load: Double) {
            self.load = load
            for _ in 0..<minutes {
                let due = planner.step(map, work: work, maySplit: true, nowMs: minute * 60_000) {
                    [hasRoom] _, _ in hasRoom
                }
                if let due { take(due) }
                minute += 1
            }
        }

        private mutating func take(_ remedy: LoadPlanner.Remedy) {
            changes.append((minute, remedy))
            var sets = map.replicaSets
            if let slot = remedy.slot {
                let split = Split(
                    parent: remedy.shard, child: shards.nextShard, slot: slot, turn: 1)
                shards = shards.with(shards.splits + [split])
                sets.divide(at: slot, for: split.child)
            } else if let place = sets.firstIndex(where: { $0.shard == remedy.shard }) {
                sets[place].relieve(by: remedy.move)
                sets[place] = sets[place].after(remedy.move)
            }
            map.layout?.sets = sets
        }
    }

    @Test("A hot shard is split once, three halves move, and then it rests", arguments: [1, 0.5])
    func relief(metered: Double) {
        var cluster = Cluster()
        cluster.metered = metered
        cluster.run(minutes: 300, load: 0.8)
        #expect(cluster.changes.map(\.remedy.slot?.rawValue) == [4_096, nil, nil, nil])
        #expect(cluster.changes.prefix(2).map(\.minute) == [65, 72])
        #expect(cluster.work.nodes.values.allSatisfy { $0.busyRatio == 0.4 })
    }

    @Test("A load below the threshold, or in bursts, moves nothing")
    func damping() {
        var cluster = Cluster()
        for _ in 0..<5 {
            cluster.run(minutes: 10, load: 0.69)
            cluster.run(minutes: 5, load: 1)
        }
        #expect(cluster.changes.isEmpty)
    }

    @Test("A remedy waits for the cooldown, the warmup and the end of a pause")
    func waiting() {
        var young = Cluster(idleMinutes: 0)
        young.run(minutes: 62, load: 0.8)
        #expect(young.changes.map(\.minute) == [60])

        var restarted = Cluster()
        for node: NodeNumber in [4, 5, 6] {
            restarted.absent = node
            restarted.run(minutes: 1, load: 0)
        }
        restarted.absent = nil
        restarted.run(minutes: 10, load: 0.8)
        #expect(restarted.changes.map(\.minute) == [71])

        var paused = Cluster()
        paused.map.layout?.policy.isPaused = true
        paused.run(minutes: 20, load: 0.8)
        #expect(paused.changes.isEmpty && paused.planner.next != nil)
    }

    @Test("A remedy that is held is shown, and holds up neither disks nor other targets")
    func heldRemedy() {
        var young = Cluster(idleMinutes: 0)
        young.run(minutes: 20, load: 0.8)
        let held = young.planner.findings.filter {
            if case .remedy(let remedy) = $0.verdict { remedy.isHeld } else { false }
        }
        #expect(held.map(\.node) == [1, 2, 3])
        #expect(young.planner.next == nil)

        var moving = Cluster()
        moving.map.layout?.sets[1].move = ReplicaSet.Move(source: 4, target: 3)
        moving.run(minutes: 6, load: 0.8)
        #expect(moving.changes.map(\.remedy.move.target) == [5])
    }

    @Test("Nothing is split for one conversation, or without room for a half")
    func limits() {
        let id = ConversationID(high: 1, low: 2)
        var (single, full) = (Cluster(), Cluster())
        (single.top, full.hasRoom) = (id, false)
        single.run(minutes: 20, load: 0.9)
        full.run(minutes: 20, load: 0.9)
        #expect(single.changes.isEmpty && full.changes.isEmpty)
        #expect(single.planner.findings.first?.verdict == .oneConversation(id, shard: 1))
        #expect(full.planner.findings.first?.verdict == .noTarget)
    }

    @Test("Disks are evened out with idle shards, and no half returns at night")
    func disks() {
        var cluster = Cluster()
        cluster.run(minutes: 30, load: 0.8)
        #expect(cluster.spread().steps.isEmpty && cluster.spread().usefulSplit?.shard == 2)
        #expect(cluster.spread(freeShards: 0).usefulSplit == nil)
        cluster.load = 0
        for (_, remedy) in cluster.changes.dropFirst() {
            let set = cluster.spread().sets.first { $0.shard == remedy.shard }
            #expect(set?.voters.contains(remedy.move.source) == false)
        }
    }

    @Test("A report survives its frame, and no part of the frame is a report")
    func frame() throws {
        var cluster = Cluster(idleMinutes: 0)
        (cluster.load, cluster.top) = (0.5, ConversationID(high: 1, low: 2))
        var work = try #require(cluster.work.nodes[1])
        work.shards[0].sizeMedian = Slot(rawValue: 300)
        work.vacant = [2]
        work.splits = [Split(parent: 1, child: 3, slot: Slot(rawValue: 7))]
        let bytes = work.packed
        #expect(try NodeWork(unpacking: bytes) == work)
        for end in bytes.indices {
            #expect((try? NodeWork(unpacking: Array(bytes[..<end]))) == nil)
        }
    }
}
