import ChatModel
import LSMTree
import Testing

@testable import ChatEngine

/// `World` also tries every batch briefly, and compares the outcome with that of a cold replica.
@Suite struct BriefApplyTests {
    private let users = (1...5).map { UserID(high: 1, low: $0) }

    private func send(_ cid: UInt64, to conversation: ConversationID) -> Command {
        .message(
            in: conversation, peer: nil, by: Author(user: users[0], cid: Make.cid(cid)),
            .send(MessageContent(text: "x")))
    }

    private func batch(_ commands: Command...) -> CommandBatch {
        CommandBatch(stampMs: 2_000_000, level: .newest, commands)
    }

    @Test("Only messages and marks in small conversations are brief")
    func kinds() throws {
        var world = World()
        let group = try world.group(users)
        try world.send("first", by: users[0], to: group)
        func isBrief(_ batch: CommandBatch, rowsMax: Int = 100) -> Bool {
            guard let applied = world.engine.applyBriefly(batch, view: world.rows, rowsMax: rowsMax)
            else { return false }
            world.rows.apply(applied.batch)
            return true
        }
        let mark = Command.mark(conversation: group, user: users[1], delivered: 2, read: 2)
        let part = Command.markPart(
            conversation: group, user: users[2], .conversation(delivered: 2, read: 2))
        let erase = Command.message(
            in: group, peer: nil, by: Author(user: users[0], cid: Make.cid(9)), .erase(2))
        let answers = [
            isBrief(batch(send(1, to: group), mark, part)),
            isBrief(batch(send(2, to: group), erase)),
            isBrief(batch(send(3, to: group)), rowsMax: 4),
            isBrief(batch(send(3, to: group)), rowsMax: 5),
        ]
        #expect(answers == [true, false, false, true])
    }

    @Test("An attempt that breaks off leaves no trace, and other conversations stay cached")
    func breakingOff() throws {
        var world = World()
        let (group, other) = (try world.group(users), try world.group(users, number: 7))
        let first = try world.send("first", by: users[0], to: group)
        try world.send("first", by: users[0], to: other)
        let long = CommandBatch(
            stampMs: 2_000_000, level: .newest, (1...8).map { send($0, to: group) })
        let attempt = world.engine.applyBriefly(long, view: world.rows, rowsMax: 5)
        #expect(attempt == nil)
        let next = try world.send("next", by: users[0], to: group)
        #expect(next.seq == first.seq + 1)
        func reads(_ engine: consuming ChatEngine) throws -> Int {
            let rows = CountedRows(world.rows)
            _ = try engine.apply(batch(send(20, to: other)), view: rows)
            return rows.count
        }
        let (warm, cold) = (try reads(world.engine), try reads(ChatEngine(shard: 3)))
        #expect(warm <= 2 && cold > users.count)
    }
}
