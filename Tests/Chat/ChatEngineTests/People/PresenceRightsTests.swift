import ChatEngine
import ChatModel
import Testing

@Suite struct PresenceRightsTests {
    let users = (1...40).map { Make.user($0) }
    let names = Names(secret: [UInt8](repeating: 7, count: 32), key: [])
    var asker: UserID { users[0] }

    private func makeWorld(keepsLists: Bool = true) throws -> World {
        var world = World { $0.smallGroupMembers = 30 }
        if keepsLists { world.lists = ListCache(shards: ShardMap(only: 3), bytesMax: 1 << 20) }
        _ = try world.run((1...40).map { .user(.createAccount(Make.account($0))) })
        return world
    }

    private func direct(with peer: UserID, in world: inout World) throws -> ConversationID {
        let pair = names.newPair(asker, peer)
        try world.run(.conversation(.createDirect(conversation: pair, by: asker, peer: peer)))
        return pair
    }

    private func relate(
        _ user: UserID, _ peer: UserID, _ change: RelationChange, in world: inout World
    ) throws {
        let pair = names.newPair(user, peer)
        try world.run(.people(.relate(pair: pair, by: user, peer: peer, change)))
    }

    @Test(
        "Friends and contacts show presence, unless they block or hide", arguments: [true, false])
    func rights(keepsLists: Bool) throws {
        var world = try makeWorld(keepsLists: keepsLists)
        let small = try world.group(Array(users[0...5]), number: 1)
        let large = try world.group(users, number: 2)
        let foreign = try world.group([users[6], users[7]], number: 3)
        for user in users[1...4] { try world.send("x", by: user, to: small) }
        try world.send("x", by: users[8], to: large)
        try world.send("x", by: users[9], to: direct(with: users[9], in: &world))
        _ = try direct(with: users[10], in: &world)
        try relate(users[2], asker, .block(true), in: &world)
        try relate(asker, users[3], .block(true), in: &world)
        try world.run(
            .user(.updateProfile(user: users[4], change: ProfileChange(isLastSeenVisible: false))))
        for user in users[11...12] { try relate(asker, user, .friend(true), in: &world) }
        try relate(users[11], asker, .friend(true), in: &world)
        try world.workOff()
        let expected = Set([0, 1, 3, 9, 11].map { users[$0] })
        for likely in [nil, small, large, foreign] {
            for asked in [users] + users.map({ [$0] }) {
                let shown = try world.ask.relations.showingPresence(
                    to: asker, among: asked, likely: likely, names)
                #expect(shown == expected.intersection(asked))
            }
        }
    }

    @Test("A stranger costs one row for each group, and none for other direct conversations")
    func stranger() throws {
        var world = try makeWorld()
        let alone = try rowsRead(in: world, asking: [users[39]], shown: 0)
        for peer in users[1...20] { _ = try direct(with: peer, in: &world) }
        for number in 1...5 as ClosedRange<UInt64> {
            _ = try world.group(Array(users[..<20]), number: number)
        }
        try world.workOff()
        #expect(try rowsRead(in: world, asking: [users[39]], shown: 0) <= alone + 5)
    }

    @Test("Members who have written in the watched group cost no rows of other groups")
    func watchedGroup() throws {
        var world = try makeWorld()
        let members = Array(users[..<10])
        let watched = try world.group(members, number: 100)
        for member in members { try world.send("x", by: member, to: watched) }
        try world.workOff()
        let alone = try rowsRead(in: world, asking: members, likely: watched, shown: 10)
        for number in 1...20 as ClosedRange<UInt64> { _ = try world.group(members, number: number) }
        try world.workOff()
        #expect(try rowsRead(in: world, asking: members, likely: watched, shown: 10) == alone)
    }

    /// Counts the second of two questions, which finds the list in memory.
    private func rowsRead(
        in world: World, asking asked: [UserID], likely: ConversationID? = nil, shown: Int
    ) throws -> Int {
        _ = try world.ask.relations.showingPresence(to: asker, among: asked, likely: likely, names)
        let rows = CountedRows(world.rows)
        let ask = ChatQueries(
            rows, limits: world.limits, lists: world.lists, shards: ShardMap(only: 3))
        let found = try ask.relations.showingPresence(
            to: asker, among: asked, likely: likely, names)
        #expect(found.count == shown)
        return rows.count
    }
}
