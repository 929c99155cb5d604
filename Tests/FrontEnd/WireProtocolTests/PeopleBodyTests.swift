import ChatModel
import Testing
import WireProtocol

@Suite("Bodies of calls about people")
struct PeopleBodyTests {
    @Test("every field arrives", arguments: WireEncoding.allCases)
    func fields(encoding: WireEncoding) throws {
        func body(_ call: PeopleCall) throws -> PeopleBody {
            PeopleBody(try call.sample(encoding), encoding, Limits())
        }
        let group = WireSamples.conversation
        var guest = Registration(
            username: "", password: "", displayName: "Gus", deviceName: "web", invite: "code")
        guest.isGuest = true
        #expect(try body(.guest).guest() == guest)
        let deletion = PeopleRequest.deleteAccount(password: "secret", erasesMessages: true)
        #expect(try body(.deletion).deletion() == deletion)
        var terms = Invitation.Terms()
        #expect(try PeopleBody([], encoding, Limits()).terms() == terms)
        (terms.conversation, terms.uses, terms.expiresMs, terms.guestUntilMs) = (group, 0, 5, 6)
        #expect(try body(.invite).terms() == terms)
        var report = Report(reporter: WireSamples.user, user: WireSamples.peer, reason: "spam")
        (report.conversation, report.seq) = (group, 7)
        #expect(try body(.report).report(by: WireSamples.user) == report)
        #expect(try body(.mine).ownSettings() == WireSamples.own)
        let changes: [ServerChange] = [
            .setDefaultGroup(group, false), .setDefaultGroup(group, true), .letMembersInvite(false),
        ]
        #expect(try body(.settings).serverChanges() == changes)
        let profile = try HTTPBodyDecoder.profile(
            PeopleCall.profile.sample(encoding), encoding, Limits())
        #expect(profile.writers == .friends && profile.adders == .nobody)
        let patch = try HTTPBodyDecoder.conversationPatch(
            PeopleCall.rules.sample(encoding), encoding, Limits())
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
