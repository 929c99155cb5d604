import ChatEngine
import ChatModel
import Testing

extension World {
    /// Registers user `number` as a bot with the command `/go`.
    mutating func bot(_ number: UInt64) throws -> UserID {
        var new = Make.account(number)
        new.credential = []
        try #require(try run(.program(.admitBot(new, BotSettings(commands: ["/go"])))) == .done)
        return new.user
    }

    @discardableResult
    mutating func add(_ bot: UserID, to group: ConversationID, as role: Role = .member) throws
        -> CommandResult
    {
        let add = Command.conversation(
            .changeMembers(
                conversation: group, by: Make.user(1), users: [bot], role: role))
        return try run(add.with(bots: [bot]))
    }
}

@Suite struct ProgramTests {
    private let ada = Make.user(1)
    private let bea = Make.user(2)

    @Test("Below level 3 there are no programs")
    func level() throws {
        var world = World()
        world.level = .second
        let group = try world.group([ada])
        let admit = Command.program(.admitBot(Make.account(3), BotSettings()))
        #expect(try world.run(admit) == .refused(.olderNodes))
        #expect(try world.add(Make.user(3), to: group) == .refused(.olderNodes))
    }

    @Test("A repeated admission is the same bot, and another of its name is refused")
    func repeats() throws {
        var world = World()
        _ = try world.bot(3)
        _ = try world.bot(3)
        var other = Make.account(3)
        other.device = Make.device(4)
        #expect(try world.run(.program(.admitBot(other, BotSettings()))).code == .conflict)
    }

    @Test("Events name the bots of a conversation, as long as they are members")
    func audience() throws {
        var world = try World(accounts: 2)
        let (bot, group) = (try world.bot(3), try world.group([ada, bea]))
        func bots() throws -> [UserID] {
            try world.send("hello", by: ada, to: group)
            guard case .entry(_, let audience)? = world.events.first else { throw Stop() }
            #expect(try world.ask.audience(of: group)?.bots == audience.bots)
            return audience.bots
        }
        #expect(try bots() == [])
        try world.add(bot, to: group)
        #expect(try bots() == [bot])
        try world.run(
            .conversation(.changeMembers(conversation: group, by: ada, users: [bot], role: nil)))
        #expect(try bots() == [])
        #expect(try world.ask.bots.seatsWithNews(of: nil, after: nil, limit: 9).seats == [])
    }

    @Test("A bot holds up no retention that ends when all have read")
    func retention() throws {
        var world = try World(accounts: 2)
        let (bot, group) = (try world.bot(3), try world.group([ada, bea]))
        try world.add(bot, to: group)
        let choice = Retention(text: Lifetime(endsWhenReceived: true))
        try world.run(.retention(group, .choose(by: ada, choice)))
        let seq = try world.send("hello", by: ada, to: group).seq
        try world.run(.mark(conversation: group, user: ada, delivered: seq, read: seq))
        #expect(try world.ask.retention.readByAll(in: group) == nil)
        try world.run(.mark(conversation: group, user: bea, delivered: seq, read: seq))
        #expect(try world.ask.retention.readByAll(in: group) == seq)
    }

    @Test("Programs own no group, and leave it with its last person")
    func ownership() throws {
        var world = try World(accounts: 1)
        let (bot, group) = (try world.bot(3), try world.group([ada]))
        #expect(try world.add(bot, to: group, as: .owner).code == .conflict)
        try world.add(bot, to: group, as: .admin)
        #expect(try world.run(.people(.nameOwner(group, bot))).code == .conflict)
        try world.run(.program(.addWebhook(group, Make.user(4), by: ada)))
        try world.run(
            .conversation(.changeMembers(conversation: group, by: ada, users: [ada], role: nil)))
        #expect(try world.ask.audience(of: group)?.members == [])
        #expect(world.told.map(\.entry.seq) == [4, 5, 6])
    }

    @Test("A ticket's number is taken once, and only with the bot's device")
    func sockets() throws {
        var world = World()
        let bot = try world.bot(3)
        func claim(_ number: UInt64, device: UInt64 = 3) throws -> ErrorCode? {
            try world.run(.program(.claimSocket(bot, Make.device(device), number: number))).code
        }
        #expect(try [claim(1), claim(1), claim(2)] == [nil, .unauthenticated, nil])
        try world.run(.program(.renewToken(bot, Make.device(4))))
        #expect(try [claim(3), claim(3, device: 4)] == [.unauthenticated, nil])
    }
}
