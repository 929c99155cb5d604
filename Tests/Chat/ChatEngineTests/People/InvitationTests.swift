import ChatModel
import LSMTree
import Testing

@testable import ChatEngine

@Suite struct InvitationTests {
    private let users = Make.users(3)
    private var world: World

    init() throws { world = try World(accounts: 3) }

    private mutating func invite(
        by maker: UserID? = nil, _ choose: (inout Invitation.Terms) -> Void = { _ in }
    ) throws -> InvitationID {
        var terms = Invitation.Terms()
        choose(&terms)
        world.nowMs += 1
        let id = InvitationID(high: 0xABCD, low: world.nowMs)
        let result = try world.change(
            .invite(Invitation(id: id, maker: maker, key: 0, terms: terms)))
        if case .refused(let error) = result { throw error }
        return id
    }

    private func works(_ id: InvitationID, for user: UserID? = nil) throws -> Bool {
        try world.ask.admission.validInvitation(id, for: user, nowMs: world.nowMs) != nil
    }

    private func listed(by maker: UserID?) throws -> [InvitationID] {
        try world.ask.admission.invitations(by: maker, Listing(), nowMs: world.nowMs).items.map(
            \.invitation.id)
    }

    @Test("Each user takes one use, however often they try, also within one batch")
    mutating func uses() throws {
        let id = try invite { $0.uses = 2 }
        let unused = try #require(try world.ask.admission.invitation(id))
        let tries = [0, 0, 1, 2, 1].map { ServerChange.useInvitation(id, by: users[$0]) }
        let results = try world.run(tries.map { .people(.server($0)) })
        #expect(results.map(\.code) == [nil, nil, nil, .notFound, nil])
        try world.change(.invite(unused))
        #expect(
            try [nil, users[1], users[2]].map { try works(id, for: $0) } == [false, true, false])
        #expect(try listed(by: nil) == [])
        #expect(try refusal { try invite { $0.uses = 10_001 } } == .invalidArgument)
    }

    @Test("A link without a limit counts its uses until it expires")
    mutating func expiry() throws {
        let id = try invite { ($0.uses, $0.expiresMs) = (0, 2_000_000) }
        world.nowMs = 1_999_999
        for user in users { try world.change(.useInvitation(id, by: user)) }
        #expect(try works(id) && world.ask.admission.invitation(id)?.used == 3)
        world.nowMs += 1
        #expect(try !works(id))
        #expect(try world.change(.useInvitation(id, by: users[0])) == .refused(.invitationOver))
    }

    @Test("Revoked and expired invitations leave no row", arguments: [true, false])
    mutating func forgotten(isRevoked: Bool) throws {
        let id = try invite(by: users[0]) { $0.expiresMs = 2_000_000 }
        try world.change(.useInvitation(id, by: users[1]))
        let other = try invite()
        #expect(world.holds(id.bytes))
        if isRevoked { try world.change(.revokeInvitation(id)) } else { world.nowMs = 2_000_000 }
        let next = try invite()
        #expect(!world.holds(id.bytes))
        #expect(try listed(by: nil) == [other, next])
    }

    @Test("An invitation ends when its maker could not make it any more")
    mutating func maker() throws {
        let group = try world.group(users)
        let maker = users[1]
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: users[0], users: [maker], role: .admin)))
        try world.change(.letMembersInvite(true))
        let id = try invite(by: maker) { $0.conversation = group }
        _ = try invite(by: users[0])
        let view = try world.ask.admission.validInvitation(id, nowMs: world.nowMs)
        #expect(view?.maker?.username == "user2" && view?.title == "group")
        #expect(try listed(by: maker) == [id])
        let ends: [Command] = [
            .people(.server(.letMembersInvite(false))),
            .people(.account(maker, .setDisabled(true))),
            .people(.account(maker, .delete(erasesMessages: false))),
            .conversation(
                .changeMembers(conversation: group, by: users[0], users: [maker], role: .member)),
            .conversation(
                .changeMembers(conversation: group, by: maker, users: [maker], role: nil)),
        ]
        let before = world
        for end in ends {
            world = before
            world.engine.forgetCaches()
            try world.run(end)
            #expect(try !works(id), "\(end)")
        }
    }

    @Test("A maker has at most 2,000 open invitations, and one command revokes them")
    mutating func ofOneMaker() throws {
        let maker = users[0]
        try world.change(.letMembersInvite(true))
        // As rows, because each command would count all earlier ones.
        for number in 1..<2_000 as Range<UInt64> {
            let id = InvitationID(high: 1, low: number)
            let row = Invitation(id: id, maker: maker, key: 0, terms: Invitation.Terms())
            world.rows.put(.meta, ShardTable.invitations.key(id.bytes), row.encoded())
            world.rows.put(.meta, ShardTable.invitationMakers.key(maker.bytes + id.bytes), [])
        }
        let last = try invite(by: maker)
        #expect(try refusal { try invite(by: maker) } == .conflict)
        let others = [try invite(by: users[1]), try invite()]
        try world.change(.useInvitation(last, by: users[2]))
        let next = try invite(by: maker)
        #expect(try works(next))
        try world.change(.revokeInvitations(of: maker))
        #expect(try listed(by: nil) == others)
    }

    @Test("A new key of the cluster ends all invitations")
    mutating func newKey() throws {
        let id = try invite()
        world.engine = ChatEngine(shard: 0)
        let key = ClusterKey(number: 1, bytes: [UInt8](repeating: 1, count: 32))
        #expect(try works(id))
        #expect(try world.run(.cluster(.setKey(key))) == .done)
        #expect(try !works(id))
    }

    @Test("The link for the first account works only while there is none")
    mutating func firstAccount() throws {
        world = World()
        let id = try invite { $0.isFirstAccount = true }
        #expect(try works(id))
        try world.run(.user(.createAccount(Make.account(1))))
        #expect(try !works(id))
    }

    @Test("New accounts join at most 50 groups")
    mutating func defaultGroups() throws {
        let groups = (1...51).map(Make.conversation)
        let results = try world.run(groups.map { .people(.server(.setDefaultGroup($0, true))) })
        #expect(results.suffix(2).map(\.code) == [nil, .conflict])
        #expect(try world.change(.setDefaultGroup(groups[0], true)) == .done)
        try world.change(.setDefaultGroup(groups[0], false))
        try world.change(.setDefaultGroup(groups[50], true))
        #expect(try world.ask.admission.defaultGroups() == groups[1...].sorted())
    }
}
