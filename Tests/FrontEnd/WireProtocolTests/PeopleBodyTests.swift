import ChatModel
import Testing
import WireProtocol

@Suite("Bodies of calls about people")
struct PeopleBodyTests {
    @Test("every field arrives", arguments: WireEncoding.allCases)
    func fields(encoding: WireEncoding) throws {
        func read<Input, Output>(_ call: PeopleCall, _ endpoint: Endpoint<Input, Output>) throws
            -> Input
        {
            try endpoint.read(call.sample(encoding), encoding)
        }
        let group = WireSamples.conversation
        var guest = Registration(
            username: "", password: "", displayName: "Gus", deviceName: "web", invite: "code")
        guest.isGuest = true
        #expect(try read(.guest, SignInCalls.createGuest) == guest)
        let deletion = try read(.deletion, ProfileCalls.deleteMe)
        #expect(deletion.password == "secret" && deletion.erasesMessages)
        var terms = Invitation.Terms()
        #expect(try InvitationCalls.createInvite.read([], encoding) == terms)
        (terms.conversation, terms.uses, terms.expiresMs, terms.guestUntilMs) = (group, 0, 5, 6)
        #expect(try read(.invite, InvitationCalls.createInvite) == terms)
        var report = Report(reporter: .server, user: WireSamples.peer, reason: "spam")
        (report.conversation, report.seq) = (group, 7)
        #expect(try read(.report, ModerationCalls.createReport) == report)
        #expect(try read(.mine, ConversationCalls.updateMine).1 == WireSamples.own)
        let changes: [ServerChange] = [
            .setDefaultGroup(group, false), .setDefaultGroup(group, true), .letMembersInvite(false),
        ]
        #expect(try read(.settings, SettingsCalls.updateSettings) == changes)
        let profile = try read(.profile, ProfileCalls.updateMe)
        #expect(profile.writers == .friends && profile.adders == .nobody)
        let patch = try read(.rules, ConversationCalls.updateConversation).1
        // A group must be closed before its history can be.
        #expect(patch.rules == [.open(false), .openHistory(false), .adminsOnly(true)])
    }

    static let wrong: [(PeopleCall, String, String)] = [
        (.guest, #"{"invite":"code","displayName":" "}"#, "displayName"),
        (.deletion, #"{"eraseMessages":"yes"}"#, "eraseMessages"),
        (.invite, #"{"uses":-1}"#, "uses"), (.invite, #"{"conversation":"x"}"#, "conversation"),
        (.report, "", "user"),
        (.report, #"{"user":"\#(GoldenLineTests.p)","reason":"x","seq":1}"#, "conversation"),
        (.mine, #"{"draft":"\#(String(repeating: "x", count: 16_385))"}"#, "draft"),
        (.settings, #"{"addGroup":""}"#, "addGroup"),
        (.profile, #"{"whoMayWrite":"FAMILY"}"#, "whoMayWrite"),
        (.profile, #"{"who_may_add":9}"#, "whoMayAdd"),
        (.rules, #"{"open":true,"openHistory":false}"#, "openHistory"),
    ]

    @Test("a wrong field is refused by name")
    func refusals() {
        for (call, line, field) in Self.wrong {
            let detail = call.refusal(of: Array(line.utf8), .json)?.detail ?? "accepted"
            #expect(detail.hasPrefix("\(field):"))
        }
    }
}
