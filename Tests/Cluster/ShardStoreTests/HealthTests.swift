import ClusterModel
import Replication
import Testing

@testable import ShardStore

@Suite("The health of nodes")
struct HealthTests {
    private func health(reaching nodes: NodeNumber..., disk: Health.Disk = .sound) -> Health {
        var health = Health()
        (health.reached, health.disk) = (nodes, disk)
        return health
    }

    /// Runs a watch for so many ticks, during which one turn of the log lasts, or none.
    private func run(
        _ watch: inout HealthWatch, _ ticks: Range<UInt64>, _ sight: HealthWatch.Sight = .init(),
        isSyncing: Bool = false, waitsForRoom: Bool = false
    ) {
        for tick in ticks {
            let turn = isSyncing ? Int(tick - ticks.lowerBound) : 0
            watch.note(turnTicks: turn, waitsForRoom: waitsForRoom, at: tick)
            if tick % StoreLimits.reportTicks == 0 { _ = watch.step(sight, at: tick) }
        }
    }

    @Test("A node whose sync hangs stops serving, until its syncs have been quick for a while")
    func hanging() {
        var watch = HealthWatch()
        run(&watch, 0..<70, isSyncing: true)
        #expect(watch.health.disk == .slow && watch.isServing)
        run(&watch, 70..<170, isSyncing: true)
        #expect(watch.health.disk == .hanging && !watch.isServing)
        run(&watch, 170..<220)
        #expect(!watch.isServing)
        run(&watch, 220..<300)
        #expect(watch.health.disk == .sound && watch.isServing)
    }

    @Test("It goes on serving if the other disks are no better, or if it waits for room")
    func noBetterPlace() {
        var (watch, full) = (HealthWatch(), HealthWatch())
        run(&watch, 0..<200, .init(arePeersSound: false), isSyncing: true)
        #expect(watch.health.disk == .hanging && watch.isServing)
        run(&full, 0..<200, isSyncing: true, waitsForRoom: true)
        #expect(full.health.disk == .slow && full.isServing)
    }

    @Test("A peer counts as missed only when others have reached it for two seconds")
    func missed() {
        var watch = HealthWatch()
        run(&watch, 0..<30, .init(unreached: [2]))
        run(&watch, 30..<40)
        run(&watch, 40..<70, .init(unreached: [2]))
        #expect(watch.health.missed.isEmpty)
        run(&watch, 70..<90, .init(unreached: [2]))
        #expect(watch.health.missed == [2])
    }

    @Test("Leaderships go to the node that reaches both ends of a broken link, and stay there")
    func brokenLink() {
        var nodes: [NodeNumber: Health] = [
            1: health(reaching: 3), 2: health(reaching: 3), 3: health(reaching: 1, 2),
        ]
        nodes[1]?.missed = [2]
        let atEnd = ClusterHealth(own: 1, nodes: nodes, members: [1, 2, 3, 4])
        #expect(atEnd.alive == [1, 2, 3] && atEnd.reachesMore(3) && !atEnd.reachesMore(2))
        let between = ClusterHealth(own: 3, nodes: nodes, members: [1, 2, 3, 4])
        #expect(!between.isFitToLead(1) && !between.reachesMore(1))
    }

    @Test("No leadership goes to a node to which another cannot send")
    func oneWayLink() {
        var nodes: [NodeNumber: Health] = [
            1: health(reaching: 3), 2: health(reaching: 1, 3), 3: health(reaching: 1, 2),
        ]
        nodes[1]?.missed = [2]
        #expect(!ClusterHealth(own: 3, nodes: nodes, members: [1, 2, 3]).isFitToLead(2))
    }

    @Test("Gossip carries the health")
    func frames() throws {
        var gossip = Gossip(load: 0, isReady: true, groupsLed: 2, wallMs: 3, mapEpoch: 4)
        gossip.health = health(reaching: 2, 3, disk: .hanging)
        gossip.health.missed = [4]
        gossip.health.lostVotes = [Health.LostVotes(shard: 7, nodes: [2, 3])]
        gossip.backupDuty = .pending
        let bytes = PeerFrame.gossip(gossip).encoded()
        #expect(bytes == [13, 0, 1, 2, 3, 4, 2, 0, 1, 2, 2, 3, 1, 4, 1, 7, 2, 2, 3, 1])
        #expect(try PeerFrame.decode(bytes) == .gossip(gossip))
        for count in 1..<bytes.count {
            #expect(throws: (any Error).self) { try PeerFrame.decode(Array(bytes[..<count])) }
        }
    }

    @Test(
        "Chunks of a snapshot fill a fast line, and each crosses a slow one within two seconds",
        arguments: [20_000, 200_000, 600_000, 50_000_000])
    func chunks(bytesPerSecond: Int) {
        var window = ChunkWindow()
        var cursor = SnapshotCursor(shard: 1, export: 1, keyspace: 1, range: 0, lastKey: [])
        var (line, nowMs, count): ([(key: [UInt8], bytes: Int)], Milliseconds, UInt8) = ([], 1, 0)
        for _ in 0..<100 {
            window.noteAsked(cursor, nowMs: nowMs)
            while window.next != nil {
                count += 1
                line.append(([count], window.chunkBytes))
                window.noteSent(upTo: [count])
            }
            let chunk = line.removeFirst()
            let tookMs = chunk.bytes * 1_000 / bytesPerSecond
            #expect(tookMs < 2_000)
            (nowMs, cursor.lastKey) = (nowMs + Milliseconds(tookMs), chunk.key)
        }
        #expect((window.chunkBytes == 512 << 10) == (bytesPerSecond > 1_000_000))
    }
}
