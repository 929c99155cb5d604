import ChatEngine
import ChatModel
import Testing

@Suite struct BotEventTests {
    private let ada = Make.user(1)
    private var world: World
    private let seat: BotSeat

    init() throws {
        world = try World(accounts: 1)
        seat = BotSeat(try world.bot(3), in: try world.group([ada]))
        try world.add(seat.bot, to: seat.conversation)
    }

    /// All events behind the cursor, and the late commands, read `limit` at a time.
    private func read(limit: Int) throws -> (events: [BotEvent], late: [SlashCommand]) {
        var found: (events: [BotEvent], late: [SlashCommand]) = ([], [])
        var position: BotEvent.Position?
        while true {
            let news = try #require(
                try world.ask.bots.news(at: seat, after: position, limit: limit, nowMs: world.nowMs)
            )
            #expect(news.events.count <= limit)
            found = (found.events + news.events, found.late + news.lateCommands)
            position = news.end
            if !news.hasMore { return found }
        }
    }

    @Test("Events are the same in parts of any size", arguments: [1, 2, 3, 16])
    mutating func parts(limit: Int) throws {
        for number in 0..<10 as Range<UInt64> {
            let content = MessageContent(text: "@user3. \(number)", mentions: [seat.bot])
            let author = Author(user: ada, cid: Make.cid(number))
            try world.run(.message(in: seat.conversation, peer: nil, by: author, .send(content)))
            try world.send("its own", by: seat.bot, to: seat.conversation)
        }
        let events = try read(limit: limit).events
        #expect(events.count == 21)
        #expect(try events == read(limit: 200).events)
        #expect(zip(events, events.dropFirst()).allSatisfy { $0.position < $1.position })
    }

    @Test("Old events are passed over, and old commands are named instead of delivered")
    mutating func ages() throws {
        for _ in 0..<2_500 { try world.send("old", by: ada, to: seat.conversation) }
        world.nowMs += BotEvent.lifeMs
        let late = try world.send("/go", by: ada, to: seat.conversation).seq
        world.nowMs += BotEvent.commandLifeMs
        let timely = try world.send("/go now", by: ada, to: seat.conversation).seq
        let found = try read(limit: 1)
        #expect(found.late.map(\.seq) == [late])
        #expect(found.events.map(\.slashCommand?.seq) == [timely])
    }

    @Test("A cursor moves only forward and up to the head, and the bot's own post leaves it")
    mutating func cursor() throws {
        func move(_ seq: EntrySequence) throws {
            try world.run(.program(.moveCursor(seat.conversation, seat.bot, seq)))
        }
        try move(99)
        try move(1)
        #expect(try world.ask.bots.seatsWithNews(of: seat.bot, after: nil, limit: 9).seats == [])
        let owed = try world.send("owed", by: ada, to: seat.conversation).seq
        try world.send("its own", by: seat.bot, to: seat.conversation)
        #expect(try world.ask.bots.seatsWithNews(of: nil, after: nil, limit: 9).seats == [seat])
        #expect(try read(limit: 5).events.map(\.position.seq) == [owed])
    }
}
