import ChatModel
import Session
import Simulation
import TestSupport
import Testing

@testable import ChatNode
@testable import ChatSearch
@testable import ClusterControl
@testable import NodeCore

@Suite struct SearchPaceTests {
    @Test("The indexer gives way while no search waits for it, before one and after")
    func waitingSearch() throws {
        // Nothing but the indexer works in the background of so large a memtable.
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 1) {
            $0.memoryBudget = 64 << 20
        }
        func urgencies(round: UInt64, _ then: () throws -> Void) rethrows -> [Double] {
            world.pass(.seconds(1))
            let seen = Recorded<Double>()
            world.scheduler.pauses.observe { seen.add($0) }
            for number in 0..<UInt64(16) {
                let cid = round * 16 + number
                #expect(world.send("tea", to: .user(bob.user), by: ann, cid: cid) != nil)
            }
            try then()
            return seen.all
        }
        let before = urgencies(round: 1) { world.pass(.seconds(1)) }
        let during = try urgencies(round: 2) {
            _ = try world.search(SearchQuery(text: "tea"), for: bob)
        }
        let after = urgencies(round: 3) { world.pass(.seconds(1)) }
        #expect(try #require(before.max()) < 0.1)
        #expect(during.last == 1)
        #expect(try #require(after.max()) < 0.1)
        world.stop()
    }

    @Test("A tail grows during a burst, and no longer than the burst lasts")
    func burst() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 1) {
            $0.memoryBudget = 64 << 20
            $0.searchTailEventsMax = 4
        }
        func send(_ cids: Range<UInt64>) -> Int? {
            for cid in cids {
                #expect(world.send("tea", to: .user(bob.user), by: ann, cid: cid) != nil)
            }
            world.pass(.seconds(1))
            return world.node?.reports.search().segments
        }
        #expect(send(0..<3) == 0)
        #expect(send(3..<20) == 1)
        // Searches keep it small.
        _ = try world.search(SearchQuery(text: "tea"), for: bob)
        #expect(send(20..<40) == 3)
        #expect(world.node?.reports.search().documents == 40)
        world.stop()
    }

    @Test("The indexer stops resting well before a search would miss messages")
    func backlog() {
        let (scheduler, seen) = (SimulatedScheduler(seed: 1), Recorded<Double>())
        scheduler.pauses.observe { seen.add($0) }
        let touches = SearchTouches(shards: 2)
        let pace = SearchPace(scheduler: scheduler, touches: touches)
        let quarter = SearchLimits.catchUpRows / 4
        pace.pauseIndexing(inHand: 0)
        pace.pauseIndexing(inHand: quarter)
        for number in 0..<UInt64(quarter) {
            let entry = ChatModel.Entry(
                conversation: ConversationID(high: 1, low: number), seq: 2, m: 0, cid: nil,
                from: UserID(high: 1, low: 1), atMs: 1, body: .erase(target: 1))
            touches.note(1, upTo: 1, [.entry(entry, audience: Audience(ascending: []))])
        }
        pace.pauseIndexing(inHand: quarter)
        #expect(seen.all == [0, 0.5, 1])
    }
}
