import ChatEngine
import ChatModel
import Testing

/// Accounts of the organisation's provider.
@Suite struct GrantTests {
    private let user = Make.user(1)
    private let grant = Grant(token: "canary", dueMs: 2_000_000)
    private var world = World()

    init() throws {
        _ = try admit("anna")
        try world.change(user, .signIn(Make.device(2), name: "web", grant))
    }

    private mutating func admit(_ subject: String) throws -> CommandResult {
        var account = Account()
        account.kind = .provider(Make.names.subject(subject))
        var new = Make.account(1)
        new.credential = []
        return try world.run(.people(.admit(new, account)))
    }

    private func due(at nowMs: Milliseconds = .max) throws -> [Grant] {
        try world.ask.chores.dueGrants(in: 3, nowMs: nowMs).map(\.grant)
    }

    @Test("An account belongs to one subject, and has no device without a grant")
    mutating func subject() throws {
        #expect(try admit("anna") == .done)
        #expect(try admit("other").code == .conflict)
        #expect(try world.ask.devices(user).map(\.id) == [Make.device(2)])
        #expect(
            try world.change(user, .setPassword(credential: [2], keeping: nil)).code == .conflict)
        try world.change(.bind(Make.names.subject("anna"), to: user))
        let bound = try ["anna", "other"].map {
            try world.ask.admission.user(of: Make.names.subject($0))
        }
        #expect(bound == [user, nil])
    }

    @Test("A renewal replaces the grant, and a late answer about the old one changes nothing")
    mutating func renewal() throws {
        #expect(try due(at: grant.dueMs - 1) == [] && due(at: grant.dueMs + 1) == [grant])
        let next = Grant(token: "next", dueMs: 3_000_000)
        try world.change(user, .renewGrant(next, dueMs: grant.dueMs))
        try world.change(user, .renewGrant(nil, dueMs: grant.dueMs))
        #expect(try due() == [next] && world.ask.devices(user).count == 1)
    }

    @Test(
        "Devices, grant and the right to invite go together, and no renewal brings them back",
        arguments: [
            AccountChange.renewGrant(nil, dueMs: 2_000_000), .signOut, .setDisabled(true),
            .delete(erasesMessages: false),
        ])
    mutating func end(change: AccountChange) throws {
        try world.change(user, .setOperator(true))
        #expect(try world.ask.accountView(user)?.mayInvite == true)
        try world.change(user, change)
        #expect(try world.ask.accountView(user)?.mayInvite == false)
        try world.change(user, .renewGrant(grant, dueMs: grant.dueMs))
        #expect(try due() == [] && world.ask.devices(user) == [])
        #expect(!world.holds(grant.token.utf8))
    }

    @Test("A grant from a clock that was far ahead is checked at once")
    mutating func clockAhead() throws {
        let late = Grant(token: "late", dueMs: world.nowMs + 86_400_000)
        try world.change(user, .renewGrant(late, dueMs: grant.dueMs))
        #expect(try due(at: world.nowMs) == [late])
    }

    @Test("The provider's word does not open a disabled account")
    mutating func disabled() throws {
        try world.change(user, .setDisabled(true))
        let result = try world.change(user, .signIn(Make.device(3), name: "web", grant))
        #expect(result == .refused(.accountClosed))
    }
}
