import ChatEngine
import ChatModel
import Testing

@Suite struct PinTests {
    let users = Make.users(2)

    private func change(_ change: MessageChange, in group: ConversationID, cid: UInt64) -> Command {
        .message(
            in: group, peer: nil, by: Author(user: users[0], cid: Make.cid(9_000 + cid)), change)
    }

    @Test("A conversation has at most 100 pins, and erasing a message makes room")
    func limit() throws {
        var world = World()
        let group = try world.group(users)
        let seqs = try (0...100).map { try world.send("\($0)", by: users[0], to: group).seq }
        let pins = seqs.map { change(.annotate($0, .pin(isRemoved: false)), in: group, cid: $0) }
        #expect(try world.run(pins).compactMap(\.code) == [.conflict])
        let again = change(.annotate(seqs[0], .pin(isRemoved: false)), in: group, cid: 500)
        #expect(try world.run(again).code == nil)
        try world.run(change(.erase(seqs[0]), in: group, cid: 501))
        #expect(try world.run(pins[100]).code == nil)
        #expect(try world.ask.conversation(group, asker: users[1])?.pins == Array(seqs[1...]))
    }

    @Test("A repeat writes no entry, and its late retry undoes nothing")
    func repeats() throws {
        var world = World()
        let group = try world.group(users)
        let seq = try world.send("hi", by: users[0], to: group).seq
        let steps: [(UInt64, Bool)] = [(1, false), (2, false), (3, true), (4, true), (2, false)]
        for (cid, isRemoved) in steps {
            let command = change(.annotate(seq, .pin(isRemoved: isRemoved)), in: group, cid: cid)
            #expect(try world.run(command).code == nil)
        }
        let view = try #require(try world.ask.conversation(group, asker: users[1]))
        #expect(view.pins.isEmpty)
        #expect(view.state.head == seq + 2)
    }
}
