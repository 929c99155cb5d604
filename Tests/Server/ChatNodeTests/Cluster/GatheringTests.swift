import ChatEngine
import ChatModel
import NodeFeatures
import Replication
import Session
import ShardStore
import Simulation
import Testing

@testable import ChatNode
@testable import NodeCore

/// Commands that come while other nodes have yet to answer.
@Suite struct GatheringTests {
    @Test("They share the next entry, which waits for a tick at most")
    func shareAnEntry() throws {
        let cluster = SimulatedCluster(seed: 93)
        var machines: [NodeNumber: SimulatedMachine] = [:]
        cluster.onMachine = { machines[$0] = $1 }
        cluster.configure = { $0.dataShards = 1 }
        for number in cluster.numbers { cluster.start(number) }
        #expect(cluster.runUntilReady())
        let (ann, bob) = (try cluster.register("ann"), try cluster.register("bob"))
        cluster.send("first", to: bob.identity, by: ann.identity, cid: 1, at: 1)
        cluster.pass(seconds: 5)
        let leader = try #require(
            cluster.numbers.first { cluster.node($0)?.store.replicator.isLeading(1) == true })
        let node = try #require(cluster.node(leader))
        let request = ChangeRequest.send(.init(text: "x"), to: .user(bob.user.id), cid: 2)
        let sent = try #require(
            cluster.call(leader) { $0.changes.submit(request, by: ann.identity, answer: $1) }?
                .sent)
        cluster.scheduler.runUntilIdle()

        let seqs = Box<[UInt64?]>([])
        func send(_ cids: ClosedRange<UInt64>) {
            for cid in cids {
                let request = ChangeRequest.send(
                    .init(text: "x"), to: .conversation(sent.conversation), cid: cid)
                node.changes.submit(request, by: ann.identity) { answer in
                    seqs.change { $0.append(answer.sent?.seq) }
                }
                cluster.scheduler.runUntilIdle()
            }
        }
        func entries() -> UInt64 { node.store.replicator.status(of: 1)?.lastIndex ?? 0 }
        let before = entries()
        let followers = machines.filter { $0.key != leader }.values
        for follower in followers { follower.pause() }
        send(10...14)
        #expect(entries() == before + 1)
        cluster.scheduler.advance(by: .milliseconds(51))
        #expect(entries() == before + 2)
        send(15...19)
        for follower in followers { follower.resume() }
        cluster.scheduler.runUntilIdle()
        #expect(entries() == before + 3)
        #expect(seqs.value == (1...10).map { sent.seq + $0 })
    }
}
