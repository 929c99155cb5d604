import Foundation
import Testing

@testable import MagpieBench

extension Report {
    /// A figure's value in each round.
    func values(_ workload: String, _ metric: String, of engine: String = "magpie") -> [Double] {
        records.filter { ($0.workload, $0.metric, $0.engine) == (workload, metric, engine) }
            .map(\.value)
    }
}

/// Tests/Outside/operations/test_benchmark_pages.py tests what the renderer makes of these lines.
struct ReportTests {
    @Test("Each line is a note or one figure; rounds count up, and what is not measured is absent")
    func lines() throws {
        let report = Report("chat")
        report.describe("prosody", version: "0.12", settings: "stock")
        for _ in 1...2 { report.note("Once.") }
        report.add("idle", "magpie", [Figure("a", "ms", nil), Figure("b", "ms", .nan)])
        report.add("idle", "prosody", [Figure("p99", "ms", .infinity)])
        report.add("idle", "magpie", [Figure("lost", count: 3)])
        #expect(
            try report.jsonLines() == """
                {"engine":"prosody","note":"stock","version":"0.12"}
                {"note":"Once."}
                {"engine":"prosody","metric":"p99","round":1,"suite":"chat","unit":"ms",\
                "value":"Infinity","workload":"idle"}
                {"engine":"magpie","metric":"lost","round":2,"suite":"chat","unit":"",\
                "value":3,"workload":"idle"}

                """)
    }

    @Test(
        "A figure finds its unit in its name",
        arguments: [
            ("ms to open", "ms"), ("write p99 us", "µs"), ("bytes/message", "bytes/message"),
            ("tokenizer MB/s, ASCII", "MB/s"), ("share back unasked", "share"), ("segments", ""),
        ])
    func unit(name: String, unit: String) {
        #expect(Figure(named: name, 1).unit == unit)
    }

    @Test("Numbers in the names of workloads have commas")
    func grouping() {
        #expect([0, 999, 1_000, 10_002_030].map(\.grouped) == ["0", "999", "1,000", "10,002,030"])
    }

    @Test("A page that cannot be written is refused before anything is measured")
    func unwritablePage() {
        #expect(throws: UsageError.self) { try Renderer(html: "/nowhere/page.html") }
    }
}
