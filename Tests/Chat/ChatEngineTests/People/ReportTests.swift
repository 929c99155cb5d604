import ChatEngine
import ChatModel
import Testing

@Suite struct ReportTests {
    private let users = Make.users(3)
    private let group: ConversationID
    private var world: World
    private var report: Report

    init() throws {
        world = try World(accounts: 3)
        group = try world.group([users[0], users[1]])
        report = Report(reporter: users[0], user: users[1], reason: "rude")
        report.conversation = group
        report.seq = try world.send("canary", by: users[1], to: group).seq
    }

    @Test("Reports are listed oldest first until they are closed")
    mutating func life() throws {
        let ids = [ReportID(high: 255, low: 9), ReportID(high: 256, low: 1)]
        for id in ids.reversed() { try world.change(.report(id, report)) }
        #expect(try world.ask.reports.reports(Listing()).items.map(\.id) == ids)
        try world.change(.closeReport(ids[0]))
        let view = try #require(try world.ask.reports.reports(Listing()).items.first)
        #expect((view.id, view.reporter.id, view.user.id) == (ids[1], users[0], users[1]))
        #expect(view.reason == "rude" && view.entry?.seq == report.seq)
    }

    @Test("A report keeps the text until it is closed or 30 days old", arguments: [true, false])
    mutating func copy(isClosed: Bool) throws {
        let id = ReportID(high: 255, low: 9)
        report.copy = Report.Copy(text: "forged", isQuoted: true)
        report.copy = try world.ask.reports.copy(for: report)
        try world.change(.report(id, report))
        try world.submit(.erase(report.seq), by: users[1], in: group)
        #expect(try world.ask.reports.reportView(id)?.copy?.text == "canary")
        #expect(try world.ask.reports.openReportCount() == 1)
        if isClosed { try world.change(.closeReport(id)) }
        for _ in 0..<(isClosed ? 0 : 30 * 72) {
            try #require(world.holds("canary".utf8))
            world.nowMs += 20 * 60_000
            try world.change(.expireReportCopies)
        }
        #expect(!world.holds("canary".utf8))
        #expect(try world.ask.reports.openReportCount() == (isClosed ? 0 : 1))
    }

    @Test("An erasure just before the report leaves the reporter's quote")
    mutating func quoteOfErased() throws {
        try world.submit(.erase(report.seq), by: users[1], in: group)
        report.copy = Report.Copy(text: "canary", isQuoted: true)
        let copy = try world.ask.reports.copy(for: report)
        #expect(copy?.text == "canary" && copy?.isQuoted == true)
    }

    @Test("A report shows only a message of that user which the reporter may read")
    mutating func sight() throws {
        var wrong = [report, report, report, report]
        wrong[0].reporter = users[2]
        wrong[1].user = users[0]
        wrong[2].seq = .max
        (wrong[3].user, wrong[3].seq) = (users[0], 1)
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: users[0], users: [users[2]], role: .member))
        )
        try world.send("later", by: users[1], to: group)
        #expect(try wrong.compactMap(world.ask.reports.message) == [])
    }
}
