import ChatModel
import FanOut
import NodeFeatures
import Session
import Testing

@testable import ChatNode

/// What a whole node hands to the sockets of a group for its marks and typing.
@Suite struct MarkRunTests {
    private let world: SimulatedNode
    private let inbox = Inbox()
    /// Each has the socket of their place. The first owns the group, and has written `seq`.
    private let people: [Identity]
    private let group: ConversationID
    private let seq: EntrySequence

    init() throws {
        let world = try SimulatedNode.started(seed: 1)
        let people = try (0..<12).map { try #require(world.register("person\($0)")) }
        let group = try world.group("all", of: people.dropFirst().map(\.user), by: people[0])
        seq = try #require(world.send("hi", to: .conversation(group), by: people[0], cid: 1)).seq
        (self.world, self.people, self.group) = (world, people, group)
        world.pass(.seconds(10))
        for (slot, person) in zip(UInt64(0)..., people) {
            world.node?.ports.sockets.tell(.attach(person), from: .init(loop: inbox, slot: slot))
        }
    }

    private func submit(_ request: ChangeRequest, by person: Int) {
        world.node?.changes.submit(request, by: people[person]) { _ in }
    }

    private func read(by person: Int) {
        submit(.mark(MarkRequest(conversation: group, delivered: nil, read: seq)), by: person)
    }

    private func run(of persons: some Sequence<Int>) -> EventBody {
        .marks(group, persons.map { MarkView(user: people[$0].user, delivered: seq, read: seq) })
    }

    @Test("Marks that are proposed together share a log entry, and so one run for all sockets")
    func together() {
        for person in 1..<12 { read(by: person) }
        world.pass(.milliseconds(100))
        for slot in 0..<12 as Range<UInt64> { #expect(inbox.bodies(slot) == [run(of: 1..<12)]) }
        world.stop()
    }

    @Test("A member who is removed between two marks hears only the first, before the removal")
    func removal() {
        read(by: 1)
        submit(.changeMember(group, user: people[11].user, role: nil), by: 0)
        world.pass(.milliseconds(100))
        read(by: 2)
        world.pass(.milliseconds(100))
        let heard = inbox.bodies(11).filter { !$0.frames.isEmpty }
        #expect(heard.count == 2 && heard.first == run(of: [1]) && inbox.entries(11).count == 1)
        #expect(inbox.bodies(3).contains(run(of: [2])))
        world.stop()
    }

    @Test("Typing in a group may wait, and the typist does not hear it")
    func typing() {
        world.node?.ports.sockets.tell(.typing(group, people[1]), from: .init(loop: inbox, slot: 1))
        world.pass(.milliseconds(100))
        #expect(inbox.bodies(0) == [.typingInGroup(group, people[1].user)])
        #expect(inbox.bodies(1).isEmpty)
        world.stop()
    }

    @Test("The marks of a direct conversation form no run")
    func direct() throws {
        let sent = try #require(world.send("hi", to: .user(people[1].user), by: people[0], cid: 2))
        let mark = MarkRequest(conversation: sent.conversation, delivered: nil, read: sent.seq)
        _ = world.change(.mark(mark), by: people[1])
        world.pass(.milliseconds(100))
        let view = MarkView(user: people[1].user, delivered: sent.seq, read: sent.seq)
        #expect(inbox.bodies(0).contains(.frame(.mark(sent.conversation, view))))
        world.stop()
    }
}
