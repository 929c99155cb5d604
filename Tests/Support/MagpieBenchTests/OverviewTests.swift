import Foundation
import Testing

@testable import MagpieBench

struct OverviewTests {
    private func summary(_ store: StoreSummary.Store, _ lines: [String]) throws -> StoreSummary {
        try StoreSummary(store, SavedResults(lines.joined(separator: "\n"), path: "saved"))
    }

    @Test("The overview takes the best peer, shows a loss, and names a store without results")
    func loss() throws {
        let sizes: [SearchEngineKind: Double] = [.magpie: 30, .tantivy: 60, .fts5: 15]
        let lines = try sizes.map {
            try JSONLine.of(
                SearchFigure(
                    workload: "search", engine: $0, state: .one, name: "bytes/message", value: $1))
        }
        let overview = Overview(stores: [try summary(.search, lines), try summary(.blobs, [])])
        #expect(overview.markdown.contains("fts5 | 0.50 loss"))
        #expect(overview.svg.contains("<rect class=\"loss\""))
        #expect(overview.page.text.contains("Blobs: not measured"))
    }

    @Test("Results may be saved with either kind of line end", arguments: ["\n", "\r\n"])
    func lineEnds(end: String) throws {
        let saved = try SavedResults(#"{"a":1}\#(end){"a":2}\#(end)"#, path: "saved")
        #expect(try saved.all([String: Int].self, with: "a") == [["a": 1], ["a": 2]])
    }

    @Test("A damaged result is an error", arguments: [#"{"measure":"#, #"{"measure":"memory"}"#])
    func damage(line: String) {
        #expect(throws: UsageError.self) { try summary(.presence, [line]) }
    }
}
