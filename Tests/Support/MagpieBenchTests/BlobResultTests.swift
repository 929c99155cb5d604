import Foundation
import Testing

@testable import MagpieBench

struct BlobResultTests {
    /// A saved result of downloads. Versions without TLS wrote no such field.
    private func line(_ engine: String, rate: Int, cpuUs: Int, hasTLS: Bool = false) -> String {
        """
        {"workload":"download","engine":"\(engine)","fileBytes":65536,"rate":\(rate),\
        "rates":[\(rate)],"cpuUsPerFile":\(cpuUs),"clientCPUUsPerFile":9,"flushesPerFile":0\
        \(hasTLS ? #","tls":true"# : "")}
        """
    }

    private var lines: [String] {
        [
            line("magpie", rate: 600, cpuUs: 200), line("nginx", rate: 2_000, cpuUs: 40),
            line("magpie", rate: 450, cpuUs: 250, hasTLS: true),
            line("nginx", rate: 500, cpuUs: 200, hasTLS: true),
        ]
    }

    @Test("Rows with and without TLS each meet their own peer, by rate and by processor time")
    func table() throws {
        let results = try lines.map {
            try JSONDecoder().decode(BlobResult.self, from: Data($0.utf8))
        }
        let setup = BlobSetup(fileSystem: "ext4", connections: 16, rounds: 1)
        let rows = BlobTable(report: BlobReport(setup: setup, results: results)).lines
            .map { $0.filter { $0 != " " } }
        #expect(rows[2] == "|download64KB|magpie|600|600to600|0.30|200|5,000|0.20|9||")
        #expect(rows[4] == "|download64KB,TLS|magpie|450|450to450|0.90|250|4,000|0.80|9||")
        #expect(try JSONLine.of(results[2]).contains(#""tls":true"#))
    }

    @Test("The overview reads results without the field for TLS, and keeps both kinds apart")
    func overview() throws {
        let saved = try SavedResults(lines.joined(separator: "\n"), path: "saved")
        let rows = Overview(stores: [try StoreSummary(.blobs, saved)]).markdown
            .split(separator: "\n").filter { $0.contains("download, 64 KB") }
        #expect(rows.map { $0.contains("TLS") } == [false, true])
        #expect(rows.first?.contains("0.30 loss") == true)
        #expect(rows.last?.contains("0.90 loss") == true)
    }
}
