import ChatEngine
import ChatModel
import NodeFeatures
import Routing
import Session
import Testing
import WireProtocol

@testable import ChatNode
@testable import NodeCore

/// What only a cluster with a simulated clock shows about accounts.
@Suite("People in a cluster") struct PeopleTests {
    private let cluster = SimulatedCluster.started(seed: 61)

    @Test("The link for the first account makes one operator, on any node")
    func firstAccount() throws {
        var terms = Invitation.Terms()
        terms.isFirstAccount = true
        let (first, second) = (try invite(terms), try invite(terms))
        let ada = try enter(Registration("ada"), by: first).get()
        #expect(try ask { try $0.account(ada.user.id).isOperator })
        for code in [first, second] {
            #expect(try enter(Registration("eve"), by: code).error?.code == .permissionDenied)
        }
        #expect(throws: ServiceError.self) { try invite(terms) }
    }

    @Test(
        "Shutting a thief out revokes the account's invitations",
        arguments: [true, false])
    func stolen(byNewPassword: Bool) throws {
        let ada = try cluster.register("ada")
        try operate(AccountAdminCalls.makeOperator, "ada")
        let made = cluster.call(1) {
            $0.routes.call(InvitationCalls.addInvite, .init(), by: ada.identity, answer: $1)
        }
        _ = try #require(made).get()
        if byNewPassword {
            try operate(AccountAdminCalls.resetPassword, "ada")
        } else {
            try operate(AccountAdminCalls.disableAccount, ("ada", false))
        }
        try operate(AccountAdminCalls.enableAccount, "ada")
        #expect(
            try operate(InvitationCalls.listAllInvites, Listing())
                == ListView(items: [], cursor: nil))
    }

    @Test("A guest leaves the group when the link says so, and keeps the shown name")
    func guest() throws {
        let group = try found(by: cluster.register("ada"), with: [])
        var terms = Invitation.Terms()
        (terms.conversation, terms.guestUntilMs) = (group, 10_000)
        var request = Registration("")
        (request.isGuest, request.displayName) = (true, "Gil")
        let gil = try enter(request, by: invite(terms)).get().user.id
        cluster.pass(seconds: 8)
        #expect(try ask { try $0.isMember(gil, of: group) })
        cluster.pass(seconds: 12)
        #expect(try !ask { try $0.isMember(gil, of: group) })
        let shown = try ask { try $0.user(gil) }
        #expect(shown?.isDeleted == true && shown?.displayName == "Gil")
    }

    @Test("A deletion whose node dies is finished by another")
    func interruptedDeletion() throws {
        let (ada, bea) = (try cluster.register("ada"), try cluster.register("bea").user.id)
        let group = try found(by: ada, with: [bea])
        cluster.node(1)?.routes.call(
            AccountAdminCalls.deleteAccount, ("bea", true, false), by: nil
        ) { _ in }
        let shards = try #require(cluster.node(1)).shards
        try #require(
            cluster.run { shards.attempt { try $0.account(bea).isDeleted } == .success(true) })
        cluster.kill(1)
        // Node 2 may hear of the commit only from the next leader.
        cluster.pass(seconds: 5)
        #expect(try ask { try $0.account(bea).isDeleted && $0.isMember(bea, of: group) })
        cluster.pass(seconds: 45)
        #expect(try !ask { try $0.isMember(bea, of: group) })
        #expect(try ask { try $0.account(bea).choreDueMs } == nil)
    }

    @Test("A socket of a disabled account sends nothing, though it has missed its closing")
    func disabled() throws {
        let ada = try cluster.register("ada")
        let group = try found(by: ada, with: [])
        func send(_ cid: UInt64) -> ServiceError? {
            let request = ChangeRequest.send(.init(text: "hi"), to: .conversation(group), cid: cid)
            return cluster.call(2) {
                $0.changes.submit(request, by: ada.identity, answer: $1)
            }?.refusal
        }
        #expect(send(1) == nil)
        try operate(AccountAdminCalls.disableAccount, ("ada", false))
        // The first finds no lease; the second finds the one that the first has brought.
        #expect([send(2), send(3)] == [.accountClosed, .accountClosed])
    }

    @discardableResult
    private func operate<Input, Output>(_ endpoint: Endpoint<Input, Output>, _ input: Input) throws
        -> Output
    {
        try #require(cluster.call(1) { $0.routes.call(endpoint, input, by: nil, answer: $1) })
            .get()
    }

    private func invite(_ terms: Invitation.Terms) throws -> String {
        "\(try operate(InvitationCalls.addInvite, terms).invitation.id)"
    }

    private func enter(_ wanted: Registration, by code: String) throws -> Result<
        SignedIn, ServiceError
    > {
        var request = wanted
        (request.mode, request.invite) = (.closed, code)
        return try #require(
            cluster.call(2) { $0.registrations.register(request, answer: $1) })
    }

    private func found(by owner: SignedIn, with members: [UserID]) throws -> ConversationID {
        let request = ChangeRequest.createGroup(members: members, title: "club", cid: nil)
        return try #require(
            cluster.call(1) { $0.changes.submit(request, by: owner.identity, answer: $1) }?
                .conversation)
    }

    private func ask<Value>(_ body: (Queries) throws -> Value) throws -> Value {
        try #require(cluster.node(2)).shards.attempt(body).get()
    }
}
