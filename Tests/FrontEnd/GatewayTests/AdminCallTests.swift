import ChatModel
import MagpieServer
import Routing
import Testing
import WireProtocol

@testable import Gateway

@Suite("Operators' calls", .timeLimit(.minutes(2)))
struct AdminCallTests {
    /// Calls as `magpie admin` sends them, and a node whose handlers only note their inputs.
    private struct Samples {
        let node = FakeNode()
        var routes = Routes()
        var calls: [(method: String, target: String, body: [UInt8], input: String)] = []

        mutating func add<Input, Output>(_ endpoint: Endpoint<Input, Output>, _ inputs: Input...) {
            node.note(endpoint, in: &routes)
            for input in inputs {
                let call = endpoint(input)
                let body = call.body?(.json) ?? []
                calls.append((call.method, call.target, body, String(reflecting: input)))
            }
        }

        func expect(_ status: Int, by token: String?) async throws {
            try await withGateway(node: node, routes: routes) { gateway in
                for (method, target, body, _) in calls {
                    let answer = try await gateway.request(method, target, token: token, body: body)
                    #expect(answer.status == status, "\(method) \(target)")
                }
            }
        }
    }

    private let group = ConversationID(high: 1, low: 2)
    private let name = "a+b &c=/é.."
    private let reached = FakeNode.reached.code.status

    private var needingToken: Samples {
        var all = Samples()
        all.add(ClusterCalls.nodes, ())
        all.add(ClusterCalls.shards, ())
        all.add(ClusterCalls.media, ())
        all.add(ClusterCalls.verifyMedia, ())
        all.add(ClusterCalls.relays, ())
        all.add(ClusterCalls.newKey, ())
        all.add(ClusterCalls.purge, ())
        all.add(ClusterCalls.flush, ())
        all.add(ClusterCalls.transfer, (3, 2))
        all.add(ClusterCalls.removeNode, 4)
        all.add(ClusterCalls.split, (1, nil), (2, 8_192))
        all.add(ClusterCalls.labelNode, (2, SiteChange(region: "", zone: "a&b", isStandby: false)))
        var placement = PlacementChange()
        (placement.survive, placement.gainPercent, placement.isPaused) = (.zone, 20, false)
        all.add(ClusterCalls.setPlacement, PlacementChange(), placement)
        all.add(ClusterCalls.addNode, (4, ("[::1]:9080", "https://db4/a+b?c=d&e"), SiteChange()))
        all.add(ClusterCalls.replaceNode, (2, ("db2:9080", "http://db2:8080"), SiteChange()))
        all.add(ClusterCalls.searchFiles, "the safe's code")
        all.add(ModerationCalls.addOwner, (group, name))
        all.add(InventoryCalls.listAllConversations, Listing())
        all.add(InventoryCalls.listAccountConversations, (name, Listing(cursor: "a+b", limit: 7)))
        all.add(InventoryCalls.showConversation, group)
        all.add(InventoryCalls.showMembers, (group, Listing()))
        all.add(InventoryCalls.previewDeletion, (name, true, "a_1"))
        let policy = RetentionPolicy(
            standard: Retention(files: Lifetime(endsWhenReceived: true)),
            maximum: Retention(text: Lifetime(ms: 86_400_000)))
        all.add(RetentionCalls.setRetention, (RetentionPolicy(), 600_000), (policy, 0))
        return all
    }

    private var openToAccounts: Samples {
        typealias Accounts = AccountAdminCalls
        let (code, report) = (InvitationID(high: 3, low: 4), ReportID(high: 5, low: 6))
        var guests = Invitation.Terms()
        (guests.conversation, guests.uses) = (group, 0)
        (guests.expiresMs, guests.guestUntilMs) = (60_000, 120_000)
        var all = Samples()
        for endpoint in [
            Accounts.showAccount, Accounts.signOutAccount, Accounts.enableAccount,
            Accounts.makeOperator, Accounts.restrictAccount, Accounts.unrestrictAccount,
            SecondFactorCalls.removeSecondFactor,
        ] { all.add(endpoint, name) }
        all.add(Accounts.disableAccount, (name, false), (name, true))
        all.add(Accounts.removeOperator, (name, false), (name, true))
        all.add(Accounts.deleteAccount, (name, true, false), (name, false, true))
        all.add(Accounts.listAccounts, Listing(query: name, cursor: "a+b", limit: 7))
        all.add(Accounts.addAccount, ("bea", nil), ("bea", name))
        all.add(Accounts.resetPassword, name)
        all.add(InvitationCalls.handOverAccount, name)
        all.add(InvitationCalls.inviteFirstAccount, ())
        all.add(InvitationCalls.addInvite, guests, Invitation.Terms())
        all.add(InvitationCalls.listAllInvites, Listing())
        all.add(InvitationCalls.showInvite, code)
        all.add(InvitationCalls.revokeInvite, code)
        all.add(ModerationCalls.listReports, Listing())
        all.add(ModerationCalls.showReport, report)
        all.add(ModerationCalls.eraseReportedMessage, report)
        all.add(ModerationCalls.closeReport, report)
        all.add(SettingsCalls.getSettings, ())
        all.add(
            SettingsCalls.updateSettings, [.requireSecondFactor(.all)], [.requireInvitation(true)],
            [.setDefaultGroup(group, false)],
            [.setDefaultGroup(group, true), .letMembersInvite(false)])
        all.add(RetentionCalls.getRetention, ())
        all.add(RetentionCalls.addExemption, group)
        all.add(RetentionCalls.removeExemption, group)
        all.add(
            RetentionCalls.forecastRetention, (RetentionPolicy(), nil, nil),
            (RetentionPolicy(), group, "a_1_true"))
        all.add(InventoryCalls.listKnownSecrets, name)
        all.add(ClusterCalls.plan, nil, 2)
        all.add(ClusterCalls.deleteCopy, ("s3://bucket/a & b", 2))
        all.add(ClusterCalls.server, ())
        all.add(ClusterCalls.startBackup, ())
        return all
    }

    @Test("a handler gets the very input that the command sends")
    func roundTrip() async throws {
        for samples in [needingToken, openToAccounts] {
            try await samples.expect(reached, by: "operator")
            #expect(samples.node.seen(\.inputs) == samples.calls.map(\.input))
        }
    }

    @Test(
        "each call is refused to those who lack its right",
        arguments: [(nil, 401), ("good-ada", 403), ("good-boss", nil)] as [(String?, Int?)])
    func rights(token: String?, refusalWhereAccountsMay: Int?) async throws {
        try await needingToken.expect(401, by: token)
        try await openToAccounts.expect(refusalWhereAccountsMay ?? reached, by: token)
    }

    @Test("a body is read only after the right is checked")
    func rightBeforeBody() async throws {
        var samples = Samples()
        samples.add(SettingsCalls.updateSettings)
        samples.add(RetentionCalls.setRetention)
        try await withGateway(routes: samples.routes) { gateway in
            for (method, path, token, status) in [
                ("PATCH", "/admin/settings", "good-ada", 403),
                ("PATCH", "/admin/settings", "good-boss", 400),
                ("PUT", "/admin/retention", "good-boss", 401),
                ("PUT", "/admin/retention", "operator", 400),
            ] {
                let answer = try await gateway.request(method, path, token: token, json: "{")
                #expect(answer.status == status, "\(path) by \(token)")
            }
        }
    }

    @Test("a change is confirmed in JSON")
    func done() async throws {
        try await withGateway { gateway in
            let answer = try await gateway.request(
                "DELETE", "/admin/nodes?node=4", token: "operator")
            #expect(answer.text == #"{"done":true}"#)
            #expect(answer["content-type"] == "application/json")
        }
    }
}
