import ChatModel
import LSMTree
import Testing

@testable import ChatEngine

@Suite struct AvailabilityTests {
    private let users = Make.users(20)
    private var world: World
    private var ann: UserID { users[0] }

    init() throws {
        world = World { $0.smallGroupMembers = 5 }
        _ = try world.run((1...20).map { .user(.createAccount(Make.account($0))) })
    }

    private mutating func setStatus(_ text: String, of user: UserID) throws {
        var change = Availability()
        change.status = UserStatus(emoji: "", text: text, untilMs: nil)
        world.nowMs += 1_000
        try #require(try world.run(.people(.setAvailability(user, change))).code == nil)
    }

    /// Ann has written to a small group with user 1 and to a large one with the users up to 15.
    /// User 16 is her friend, and the rest are strangers.
    private mutating func meet() throws {
        let small = try world.group(Array(users[...1]), number: 1)
        let large = try world.group(Array(users[...15]), number: 2)
        for group in [small, large] { _ = try world.write(by: ann, to: group) }
        let pair = Make.names.newPair(ann, users[16])
        for (user, peer) in [(ann, users[16]), (users[16], ann)] {
            try world.run(.people(.relate(pair: pair, by: user, peer: peer, .friend(true))))
        }
        try world.workOff()
    }

    @Test("A restore brings back no status that was removed or replaced", arguments: ["", "Back"])
    mutating func restored(text: String) throws {
        try setStatus("In hospital", of: ann)
        let (older, user) = (world, ann)
        try setStatus(text, of: ann)
        let key = AvailabilityRow.key(user)
        let value = try #require(try world.rows.get(.accounts, key))
        let status = try older.offline { rows in
            var (closures, report) = (Closures(against: rows), Closures.Report())
            try key.withUnsafeBytes { key in
                try value.withUnsafeBytes { try closures.note(.accounts, key: key, value: $0) }
            }
            try closures.enforce(in: rows, Closures.Wishes(), &report)
            return try rows.queries.relations.availability(of: user).status
        }
        #expect(status?.text == (text.isEmpty ? nil : text))
    }

    @Test("A resume finds the latest changes, and none of strangers")
    mutating func changed() throws {
        try meet()
        for place in [1, 17, 0, 16, 18, 2] { try setStatus("Away", of: users[place]) }
        let relations = world.ask.relations
        let all = try relations.changedAvailabilities(since: 0, limit: 100, knownTo: ann)
        #expect(all == [2, 16, 0, 1].map { users[$0] })
        let latest = try relations.changedAvailabilities(since: 0, limit: 3, knownTo: ann)
        #expect(latest == [users[2], users[16]])
    }

    @Test("Friends and contacts hear of a status, among few and among many")
    mutating func audience() throws {
        try meet()
        try setStatus("Away", of: ann)
        for online in [users, [1, 2, 16, 17].map { users[$0] }] {
            let roles = try world.ask.relations.roles(of: Set(online), towards: ann, Make.names)
            #expect(roles == [ann: .owner, users[1]: .contact, users[16]: .contact])
        }
    }

    @Test("One row is read for a status where nobody else is online")
    mutating func alone() throws {
        try meet()
        try setStatus("Away", of: ann)
        let user = ann
        let count = try world.rowsRead {
            _ = try $0.relations.roles(of: [user], towards: user, Make.names)
        }
        #expect(count == 1)
    }
}
