import ChatEngine
import ChatModel
import Testing

@Suite struct DismissalTests {
    private let ada = Make.user(1)
    private let bea = Make.user(2)
    private var world: World

    init() throws {
        world = try World(accounts: 2)
        try world.change(ada, .setOperator(true))
    }

    private func hasToken(_ bot: UserID) throws -> Bool? {
        try world.ask.programs.bot(bot)?.hasToken
    }

    @Test("The commands that trace and spare secrets need level 5, and come back from their bytes")
    mutating func level() throws {
        // A level never falls, so this needs a world that has not seen the newest.
        world = World()
        world.level = .previous
        _ = try world.run([1, 2].map { .user(.createAccount(Make.account($0))) })
        try world.change(ada, .setOperator(true))
        let bot = try world.bot(3)
        let commands: [Command] = [
            .program(.asked(by: ada, .renewToken(bot, Make.device(4)))),
            .people(.account(ada, .sparingPrograms(.disable))),
            .people(.server(.showInvitations([InvitationID(high: 1, low: 2)], to: ada))),
        ]
        for command in commands {
            #expect(try CommandCodec.decode(CommandCodec.encode(command)) == command)
            #expect(try world.run(command) == .refused(.olderNodes))
        }
        try world.change(ada, .setOperator(false))
        #expect(try world.ask.account(ada) == Account())
        #expect(try world.ask.chores.chores(of: ada, wasOperator: true).count == 1)
    }

    @Test("A command cannot be attributed twice, so that decoding does not nest without end")
    func nesting() {
        let once = ProgramCommand.asked(by: ada, .renewToken(bea, Make.device(4)))
        let bytes = CommandCodec.encode(.program(.asked(by: ada, once)))
        #expect(throws: (any Error).self) { try CommandCodec.decode(bytes) }
    }

    @Test("Any operator, but no member, may have seen the token of a bot from before level 5")
    mutating func olderBots() throws {
        world.level = .previous
        let (old, renewed) = (try world.bot(3), try world.bot(4))
        world.level = .newest
        try world.run(.program(.asked(by: .server, .renewToken(renewed, Make.device(5)))))
        try world.change(bea, .setDisabled(true))
        try world.doChores(of: bea)
        try world.change(ada, .sparingPrograms(.demote))
        try world.doChores(of: ada)
        #expect(try hasToken(old) == true)
        try world.change(ada, .delete(erasesMessages: false))
        try world.doChores(of: ada)
        #expect(try [hasToken(old), hasToken(renewed)] == [false, true])
    }

    @Test("A dismissal leaves a chore due, so that a crash does not spare the secrets")
    mutating func choreIsDue() throws {
        try world.change(ada, .setDisabled(true))
        #expect(try world.ask.account(ada).choreDueMs != nil)
    }
}
