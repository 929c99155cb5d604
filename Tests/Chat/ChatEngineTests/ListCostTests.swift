import ChatEngine
import ChatModel
import LSMTree
import Testing

@Suite struct ListCostTests {
    @Test("A resume, a page and a search read as many rows for 200 conversations as for 10")
    func rowsRead() throws {
        #expect(try rowsRead(conversations: 200) == rowsRead(conversations: 10))
    }

    private func rowsRead(conversations: UInt64) throws -> Int {
        var world = World()
        world.lists = ListCache(shards: ShardMap(only: 3), bytesMax: 1 << 20)
        let (user, stranger) = (Make.user(1), Make.user(2))
        let groups = try (1...conversations).map { try world.group([user], number: $0) }
        for group in groups { try world.send("x", by: user, to: group) }
        try world.workOff()
        _ = try world.ask.list.conversations(of: user, limit: 5)
        let position = try world.ask.feeds.feedPosition()
        try world.send("news", by: user, to: groups[0])
        try world.send("noise", by: stranger, to: world.group([stranger], number: 999))
        let rows = CountedRows(world.rows)
        let ask = ChatQueries(rows, lists: world.lists, shards: ShardMap(only: 3))
        #expect(try ask.feeds.changes(for: user, since: position).changed.count == 1)
        #expect(
            try ask.list.conversations(of: user, limit: 5).items[0].state.conversation == groups[0])
        #expect(
            try ask.search.reach(of: user, besides: []).spans.map(\.conversation) == groups.sorted()
        )
        return rows.count
    }
}
