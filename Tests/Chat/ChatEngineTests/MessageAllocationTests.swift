import CAllocationCount
import ChatEngine
import ChatModel
import Testing

// Code that is not optimized allocates for much else.
#if Testable
    @Suite(.enabled(if: allocation_count() != .max, "a sanitizer has an allocator of its own"))
    struct MessageAllocationTests {
        @Test("A message to a conversation in use allocates a handful of times", arguments: [2, 3])
        func send(members: UInt64) throws {
            var world = World()
            let users = Make.users(members)
            let conversation =
                try members == 2 ? world.direct(users[0], users[1]) : world.group(users)
            try world.send("first", by: users[0], to: conversation)
            let content = MessageContent(text: String(repeating: "word ", count: 60))
            func allocations(messages: UInt64) throws -> UInt64 {
                let commands = (0..<messages).map { number in
                    let author = Author(user: users[0], cid: Make.cid(messages + number))
                    return Command.message(in: conversation, peer: nil, by: author, .send(content))
                }
                let batch = CommandBatch(stampMs: world.nowMs, level: world.level, commands)
                let before = allocation_count()
                let applied = try world.engine.apply(batch, view: world.rows)
                let count = allocation_count() - before
                world.rows.apply(applied.batch)
                #expect(applied.events.count == messages)
                return count
            }
            let each = try (allocations(messages: 200) - allocations(messages: 100)) / 100
            #expect((1...(members == 2 ? 6 : 4)).contains(each))
        }
    }
#endif
