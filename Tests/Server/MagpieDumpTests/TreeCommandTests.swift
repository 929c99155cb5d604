import ArgumentParser
import Bytes
import ChatEngine
import Foundation
import LSMTree
import Platform
import Simulation
import SortedTable
import Testing

@testable import MagpieDump

@Suite("The commands about trees")
struct TreeCommandTests {
    @Test("summarize counts what every record did")
    func summarizes() throws {
        let data = try RepairFixture(seed: 8)
        let (lines, problems) = try data.disk.inspect {
            try ManifestInspector(places: $0, report: $1).summarize("/data", every: 5)
        }
        #expect(problems == 0 && lines.count > 5, "\(lines)")
        let total = try #require(lines.last)
        #expect(total.hasPrefix("  total: ") && total.contains(" 30 cuts with "), "\(total)")
        #expect(!total.contains(" 0 merges") && !total.contains("amplification unknown"))
        // All of it once more, from the records themselves.
        let manifest = try #require(try Places(data.disk).manifests("/data").first)
        var edits = 0
        try ManifestReader.read(
            fileSystem: data.disk, directory: manifest.directory, id: manifest.id
        ) { _, edit in edits += edit.isOpening ? 0 : 1 }
        #expect(total.hasPrefix("  total: \(edits) edits"))
        #expect(lines.filter { $0.hasPrefix("  records ") }.count == (edits + 4) / 5)
    }

    @Test("lsm writes a page that stands alone")
    func writesPage() throws {
        let data = try RepairFixture(seed: 9)
        let (lines, problems) = try data.disk.inspect {
            try ReportPage(ManifestInspector(places: $0, report: $1)).write(
                "/data", to: "/shape.html")
        }
        #expect(problems == 0 && lines.count == 1)
        let bytes = try #require(data.disk.contents("/shape.html"))
        let page = String(decoding: bytes, as: UTF8.self)
        #expect(page.hasPrefix("<!doctype html>") && page.hasSuffix("</html>\n"))
        for words in ["src=", "href=", "http:", "https:", "import "] {
            #expect(!page.contains(words), "\(words)")
        }
        for table in data.files(".sst") {
            #expect(page.contains("\"\(Places.name(table))\""), "\(table)")
        }
        // Only one script, and data can't end it.
        #expect(page.split(separator: "</script").count == 2)
        #expect(throws: UsageMistake.self) {
            try data.disk.inspect {
                try ReportPage(ManifestInspector(places: $0, report: $1)).write(
                    "/data", to: "/shape.html")
            }
        }
    }

    @Test("verify finds replicas with other tables equal, and names what differs")
    func compares() throws {
        // The same rows, merged at other times.
        let (one, other) = (
            try RepairFixture(seed: 11), try RepairFixture(seed: 11, merges: false)
        )
        #expect(one.cuts == other.cuts)
        let both = try combined(one, other)
        let (lines, problems) = try both.inspect {
            try TreeComparison(places: $0, report: $1).compare("/a/tree", with: "/b/tree")
        }
        #expect(problems == 0, "\(lines)")
        let digests = try ["/a/tree", "/b/tree"].map { path in
            try both.inspect { try TreeComparison(places: $0, report: $1).digest(path) }.lines
                .filter { $0.contains("digest") || $0.contains("slots") }
        }
        #expect(digests[0] == digests[1] && digests[0].count > 9)
        let rows = try #require(one.cuts.last?[1]?.count)
        #expect(digests[0].contains { $0.hasPrefix("  entries: \(rows) rows, ") })

        let third = try RepairFixture(seed: 12)
        let after = try combined(one, third).inspect(json: true) {
            try TreeComparison(places: $0, report: $1).compare("/a/tree", with: "/b/tree")
        }
        #expect(after.problems == 2, "\(after.lines.suffix(3))")
        #expect(after.lines.contains { $0.hasPrefix("{\"kind\":\"difference\",") })
    }

    /// A disk with the tables of both under `/a` and `/b`.
    private func combined(
        _ one: RepairFixture, _ other: RepairFixture
    ) throws -> SimulatedFileSystem {
        let disk = SimulatedFileSystem()
        for (data, target) in [(one, "/a"), (other, "/b")] {
            try disk.makeDirectory(target + "/tree")
            for path in data.disk.paths where path.hasPrefix("data/tree/") {
                disk.setContents(
                    target + path.dropFirst(4), try #require(data.disk.contents("/" + path)))
            }
        }
        return disk
    }

    @Test("every line of JSON parses", arguments: [false, true])
    func printsJSON(isCorrupt: Bool) throws {
        let data = try RepairFixture(seed: 13)
        try data.writeLog(31...40, base: 30)
        if isCorrupt { try data.disk.unlink("/data/tree/CURRENT") }
        let (lines, _) = try data.disk.inspect(json: true) { places, report in
            let tables = TableInspector(places: places, report: report)
            let trees = ManifestInspector(places: places, report: report)
            try tables.verify("/data")
            try tables.space("/data", by: .prefix, top: 3)
            try tables.recompress("/data", [Packing(blockBytes: 512, compression: .zstd)])
            try LogInspector(places: places, report: report).gaps("/data")
            try RepairInspector(places: places, report: report).repair(
                "/data", .init(source: .tables))
            if isCorrupt { return }
            try trees.summarize("/data", every: 7)
            try trees.space("/data", by: .conversation, top: 3)
            try ReportPage(trees).write("/data", to: "/page.html")
            try TreeComparison(places: places, report: report).digest("/data")
            try TreeComparison(places: places, report: report).compare("/data", with: "/data")
        }
        #expect(lines.count > (isCorrupt ? 20 : 50))
        for line in lines {
            let parsed = try? JSONSerialization.jsonObject(with: Data(line.utf8))
            #expect(parsed is [String: Any], "\(line)")
            #expect(line.hasPrefix("{\"kind\":\""))
        }
    }

    @Test("every command explains itself with an example and its exit status")
    func explainsItself() {
        var commands = 0
        func visit(_ type: any ParsableCommand.Type) {
            commands += 1
            let configuration = type.configuration
            #expect(!configuration.abstract.isEmpty, "\(type)")
            #expect(configuration.discussion.contains("Examples:\n  magpie-dump "), "\(type)")
            #expect(configuration.discussion.contains("Exit status: 0 clean"), "\(type)")
            for inner in configuration.subcommands { visit(inner) }
        }
        visit(MagpieDump.self)
        #expect(commands == 44)
    }
}
