import ChatModel
import FanOut
import LSMTree
import NodeFeatures
import Session
import ShardStore
import Simulation
import Testing

@testable import ChatNode
@testable import NodeCore

/// How much a node holds while users write or read faster than it can follow.
struct WriteThrottleTests {
    private typealias Outcomes = Box<[Result<CommandResult, ServiceError>]>

    private static let long = MessageContent(text: String(repeating: "x", count: 16_000))
    private static let memtableBytes = 4 << 20

    private let world: SimulatedNode
    private let node: ChatNode
    private let people: [(identity: Identity, room: ConversationID)]

    init() throws {
        let world = try SimulatedNode.started(seed: 61) {
            ($0.memoryBudget, $0.segmentBytes) = (8 * Self.memtableBytes, 4 << 20)
        }
        (self.world, node) = (world, try #require(world.node))
        people = try (0..<9).map {
            let person = try #require(world.register("person\($0)"))
            return (person, try world.group(of: [], by: person))
        }
    }

    private func send(_ content: MessageContent, by number: Int, cid: Int, into box: Outcomes) {
        let (identity, room) = people[number]
        let request = ChangeRequest.send(content, to: .conversation(room), cid: UInt64(cid))
        node.changes.submit(request, by: identity) { result in box.change { $0.append(result) } }
    }

    @Test("A flood waits within the budget, and a bystander's messages pass")
    func flood() {
        let (floods, own, budget) = (
            (0..<8).map { _ in Outcomes([]) }, Outcomes([]), node.ports.budget
        )
        var (sent, ownSent) = ([Int](repeating: 0, count: 8), 0)
        var peak = (commands: 0, changes: 0, memtables: 0)
        world.run(steps: 1_000_000) {
            for number in 0..<8 {
                while sent[number] < min(150, floods[number].value.count + 30) {
                    sent[number] += 1
                    send(Self.long, by: number, cid: sent[number], into: floods[number])
                }
            }
            let answered = floods.reduce(0) { $0 + $1.value.count }
            if own.value.count == ownSent, ownSent <= answered / 100 {
                ownSent += 1
                let isLong = ownSent.isMultiple(of: 2)
                send(isLong ? Self.long : .init(text: "hi"), by: 8, cid: ownSent, into: own)
            }
            peak.commands = max(peak.commands, node.store.meters.commandBytes)
            peak.changes = max(peak.changes, budget.changes.bytes)
            peak.memtables = max(peak.memtables, node.store.tree.load.unflushedBytes)
            return answered == 8 * 150 && own.value.count == ownSent
        }
        #expect(ownSent > 2 && own.value.allSatisfy { $0.sent != nil })
        for outcomes in floods {
            let seqs = outcomes.value.compactMap { $0.sent }.map { ($0.cid.low, $0.seq) }
            #expect(seqs.count == 150 && seqs.allSatisfy { $0.1 - seqs[0].1 == $0.0 - 1 })
        }
        // Each user may have one look-up under way when the log fills.
        #expect((budget.commandBytesMax..<budget.commandBytesMax + 150_000).contains(peak.commands))
        #expect((1 << 20...budget.changes.bytesMax).contains(peak.changes))
        #expect(peak.memtables < 2 * Self.memtableBytes + budget.commandBytesMax + 500_000)
        world.pass(.milliseconds(100))
        #expect(budget.changes.bytes == 0 && node.store.meters.commandBytes == 0)
        world.stop()
    }

    @Test("A user who has too much waiting is refused before anybody else")
    func refusals() {
        let (flood, own, budget) = (Outcomes([]), Outcomes([]), node.ports.budget)
        for cid in 1...600 { send(Self.long, by: 0, cid: cid, into: flood) }
        #expect(budget.changes.bytes <= budget.changes.bytesMax / 2)
        send(Self.long, by: 1, cid: 1, into: own)
        world.run { flood.value.count == 600 && own.value.count == 1 }
        #expect(own.value.first?.sent != nil)
        #expect(flood.value.filter { $0.error == .overloaded }.count > 200)
        world.stop()
    }

    @Test("A stop answers the changes that wait")
    func stop() {
        let flood = Outcomes([])
        for cid in 1...200 { send(Self.long, by: 0, cid: cid, into: flood) }
        #expect(node.ports.budget.changes.bytes > 0)
        node.changes.stop()
        world.run { flood.value.count == 200 }
        #expect(flood.value.contains { $0.error == .stopping })
        #expect(node.ports.budget.changes.bytes == 0)
        world.stop()
    }

    @Test("No page is built while too many wait, and none is longer than a socket sends")
    func pages() throws {
        let ((ann, room), share) = (people[0], node.ports.budget.answers)
        for cid in 1...40 {
            _ = world.change(.send(Self.long, to: .conversation(room), cid: UInt64(cid)), by: ann)
        }
        let sizes = Box<[Int]>([])
        for _ in 0..<50 {
            node.ports.sockets.ask(
                .page(room, .newest, limit: 50, ann), from: SessionEndpoint(loop: Inbox(), slot: 1)
            ) { answer in
                share.add(WireSize.of(answer))
                sizes.change { $0.append(WireSize.of(answer)) }
            }
        }
        world.pass(.milliseconds(100))
        #expect(sizes.value.count == 9 && sizes.value.allSatisfy { $0 <= 256 << 10 })
        world.run {
            share.remove(share.bytes)
            return sizes.value.count == 50
        }
        #expect(sizes.value.count == 50)
        world.stop()
    }
}
