import Testing

@testable import MagpieDump

@Suite("The gaps of a log")
struct LogCommandTests {
    @Test("are corruption when the tables do not have the entries")
    func findsMissingEntries() throws {
        let data = try RepairFixture(seed: 7, cuts: 4)
        try data.writeLog(5...9, base: 4)
        let clean = try data.disk.inspect { try LogInspector(places: $0, report: $1).gaps("/data") }
        #expect(clean.problems == 0, "\(clean.lines)")
        #expect(clean.lines.contains { $0.hasPrefix("group 3  replica 7  entries 5…9  base 4/1") })
        #expect(clean.lines.contains { $0 == "  term 1: 5…9" })
        #expect(clean.lines.contains { $0.contains("proved durable up to") })

        let holed = try RepairFixture(seed: 7, cuts: 4)
        try holed.writeLog(7...9, base: 4)
        let report = try holed.disk.inspect {
            try LogInspector(places: $0, report: $1).gaps("/data/log")
        }
        #expect(report.problems == 1, "\(report.lines)")
        #expect(report.lines.contains { $0.contains("expected entries 5…6 of group 3") })
    }
}
