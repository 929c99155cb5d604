import ChatEngine
import ChatModel
import Testing

/// Who knows of an imported account that nobody has claimed, and what it costs to find out.
@Suite struct VisibilityTests {
    private let asker = Make.user(1)
    private let owner = Make.user(2)
    private let imported = Make.user(3)
    private var world: World

    init() throws {
        world = try World(accounts: 2)
        var account = Make.account(3)
        account.credential = []
        try world.run(.people(.admit(account, Account())))
    }

    @discardableResult
    private mutating func add(_ user: UserID, toGroups numbers: Range<UInt64>) throws
        -> [ConversationID]
    {
        let groups = try numbers.map { try world.group([owner, user], number: $0) }
        try world.workOff()
        return groups
    }

    private func look(isSought: Bool) throws -> (isKnown: Bool, rowsRead: Int) {
        let rows = CountedRows(world.rows)
        let ask = ChatQueries(rows, shards: ShardMap(only: 3))
        return (try ask.user(imported, asker: asker, isSought: isSought) != nil, rows.count)
    }

    @Test("The longer of the two lists does not add to the rows read", arguments: [true, false])
    mutating func cost(isAskersLonger: Bool) throws {
        let (busy, quiet) = isAskersLonger ? (asker, imported) : (imported, asker)
        try add(quiet, toGroups: 1..<11)
        // A list is read one page ahead, so this one reaches beyond that page.
        try add(busy, toGroups: 100..<180)
        let before = try look(isSought: true)
        try add(busy, toGroups: 180..<400)
        let after = try look(isSought: true)
        #expect(!before.isKnown && !after.isKnown)
        #expect(after.rowsRead == before.rowsRead)
    }

    @Test("A shared group is found at any place in the lists", arguments: [0, 7, 8, 39, 40, 44])
    mutating func shared(place: Int) throws {
        let groups = try add(imported, toGroups: 1..<46).sorted()
        try add(asker, toGroups: 100..<150)
        #expect(try !look(isSought: true).isKnown)
        try world.run(
            .conversation(
                .changeMembers(
                    conversation: groups[place], by: owner, users: [asker], role: .member)))
        #expect(try look(isSought: true).isKnown)
    }

    @Test("An open group lets others know the id, but not find the name")
    mutating func openGroup() throws {
        #expect(try look(isSought: false).isKnown)
        let groups = try add(imported, toGroups: 1..<21).sorted()
        #expect(try !look(isSought: false).isKnown)
        try world.run(.conversation(.setRule(conversation: groups[19], by: owner, .open(true))))
        #expect(try look(isSought: false).isKnown && !look(isSought: true).isKnown)
    }

    @Test("A direct conversation introduces nobody until it has a message")
    mutating func emptyDirect() throws {
        let direct = try world.direct(asker, imported)
        try world.workOff()
        #expect(try !look(isSought: true).isKnown)
        try world.send("hello", by: asker, to: direct)
        #expect(try look(isSought: true).isKnown)
    }
}
