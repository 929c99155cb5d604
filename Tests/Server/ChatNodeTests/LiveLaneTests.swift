import ChatEngine
import ChatModel
import NodeFeatures
import Platform
import Session
import Simulation
import Testing

@testable import ChatNode
@testable import NodeCore

@Suite struct LiveLaneTests {
    @Test("Jobs keep their order with the log's entries", arguments: [false, true], 1...6)
    func order(hasThread: Bool, seed: UInt64) throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: seed) {
            $0.pools.hasLiveLane = hasThread
        }
        let node = try #require(world.node)
        let talk = try world.group(of: [bob.user], by: ann)
        let answered = Box<EntrySequence>(0)
        let (checked, overtaken) = (Box(0), Box(0))
        for cid in UInt64(1)...200 {
            let send = ChangeRequest.send(.init(text: "hi"), to: .conversation(talk), cid: cid)
            node.changes.submit(send, by: ann) { result in
                answered.change { $0 = result.sent?.seq ?? 0 }
            }
            for _ in 0..<cid % 7 { _ = world.scheduler.step() }
            // Whoever has seen an entry's row comes behind that entry's answer.
            let view = node.shards.attempt { try $0.conversation(talk, asker: ann.user) }
            let seen = try #require(try view.get()).state
            node.shards.live.runCompletion {
                if seen.m > 0, answered.value < seen.head { overtaken.change { $0 += 1 } }
                checked.change { $0 += 1 }
            }
        }
        world.run { checked.value == 200 }
        #expect(checked.value == 200 && overtaken.value == 0, "seed \(seed)")
    }

    @Test("Apply runs the jobs itself when their thread falls far behind")
    func bounded() throws {
        let world = try SimulatedNode.started(seed: 1)
        let store = try #require(world.node).store
        // Nothing steps the scheduler from here on, so the lane never runs.
        let live = LiveLane(store: store, lane: world.scheduler.lane("stalled"))
        let ran = Box<[Int]>([])
        for number in 0..<20_000 {
            live.add { ran.change { $0.append(number) } }
            if number % 10 == 9 { live.handOver() }
            if number == 100 { #expect(ran.value.isEmpty) }
        }
        #expect(ran.value.count > 15_000 && ran.value == Array(0..<ran.value.count))
    }
}
