import Bytes
import Foundation
import LSMTree
import MagpieStore
import Platform
import SimulatedPlatform
import TestSupport
import Testing

@testable import MagpieDump

@Suite struct DeadBytesTests {
    /// A tree of the library with 1,000 jobs and 100 users in one table, and with `change` in a
    /// second. The disk is copied at the step that installs that table, before any merge can end.
    private func makeTree(_ change: (inout WriteBatch) -> Void) throws -> SimulatedFileSystem {
        let (disk, scheduler) = (SimulatedFileSystem(seed: 1), SimulatedScheduler(seed: 1))
        let tree = try Tree.open(
            fileSystem: disk, directory: "/data/tree", options: TreeOptions(keyspaces: [.store]),
            scheduler: scheduler, onFailure: { Issue.record("the tree failed: \($0)") })
        defer { tree.close() }
        var (rows, changes, random) = (WriteBatch(), WriteBatch(), SplitMix64(seed: 1))
        for key in (1_000..<2_000).map({ "job/\($0)" }) + (100..<200).map({ "user/\($0)" }) {
            rows.put(.store, key: Array(key.utf8), value: (0..<200).map { _ in random.next() })
        }
        change(&changes)
        for batch in [rows, changes] {
            tree.apply(batch)
            tree.cut(state: []) { _ in }
            while tree.isCutting { try #require(scheduler.step()) }
        }
        return disk.copy()
    }

    private func deleteMostJobs(_ batch: inout WriteBatch) {
        batch.deleteRange(.store, from: Array("job/1100".utf8), to: Array("job/2".utf8))
    }

    /// The numbers of each line of JSON that has a name.
    private func numbers(
        _ disk: SimulatedFileSystem, _ command: (Places, MagpieDump::Report) throws -> Void
    ) throws -> [String: [String: Int]] {
        var named: [String: [String: Int]] = [:]
        for line in try disk.inspect(json: true, command).lines {
            let object = try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any]
            guard let name = (object?["text"] ?? object?["name"]) as? String else { continue }
            named[name] = object?.compactMapValues { $0 as? Int }
        }
        return named
    }

    private func space(
        _ disk: SimulatedFileSystem, by grouping: SpaceGrouping = .prefix
    ) throws -> [String: [String: Int]] {
        try numbers(disk) {
            let keys = KeyText(text: ChatText(around: "/data", places: $0))
            try ManifestInspector(places: $0, report: $1, keys: keys)
                .space("/data", by: grouping, top: 20)
        }
    }

    private func deadShare(_ line: [String: Int]?, of size: String = "tableBytes") -> Double {
        Double(line?["deadBytes"] ?? -1) / Double(line?[size] ?? 1)
    }

    @Test("Each prefix has its own deleted and replaced rows, and the deletes themselves")
    func counted() throws {
        let lines = try space(
            makeTree {
                deleteMostJobs(&$0)
                $0.delete(.store, key: Array("user/100".utf8))
                $0.put(.store, key: Array("user/101".utf8), value: [1])
                $0.put(.store, key: Array("user/1015".utf8), value: [1])
            })
        #expect(Set(lines.keys) == ["\"job/\"", "\"user/\"", "total"])
        #expect(lines["\"job/\""]?["deadRows"] == 900 && lines["\"user/\""]?["deadRows"] == 3)
        #expect(abs(deadShare(lines["\"job/\""]) - 0.9) < 0.001)
    }

    private func shrinkMostJobs(_ batch: inout WriteBatch) {
        for job in 1_100..<2_000 { batch.put(.store, key: Array("job/\(job)".utf8), value: []) }
    }

    @Test("The summary, the estimates and the page agree with the count", arguments: [false, true])
    func estimated(isReplaced: Bool) throws {
        let disk = try makeTree(isReplaced ? shrinkMostJobs : deleteMostJobs)
        let exact = try deadShare(space(disk)["total"])
        #expect(abs(exact - 9 / 11) < 0.05)
        for grouping in [SpaceGrouping.keyspace, .level] {
            let total = try space(disk, by: grouping)["total"]
            #expect(abs(deadShare(total) - exact) < 0.1 && total?["deadRows"] == nil)
        }
        let summary = try numbers(disk) { try SummaryCommand.summarize("/data", $0, $1) }
        #expect(abs(deadShare(summary["tree"], of: "bytes") - exact) < 0.1)

        _ = try disk.inspect {
            try ReportPage(ManifestInspector(places: $0, report: $1)).write("/data", to: "/page")
        }
        let page = String(decoding: disk.contents("/page") ?? [], as: UTF8.self)
        let dead = try #require(try space(disk)["total"]?["deadBytes"])
        #expect(page.contains("],\"deadBytes\":\(dead).0,") && page.contains("\"prefix 2\""))
        #expect(!page.contains("job/") && !page.contains("6a6f622f"))
    }

    @Test("The rows that are not dead are those of a model", arguments: UInt64(1)...6)
    func agreesWithModel(seed: UInt64) throws {
        let data = try RepairFixture(seed: seed, merges: seed % 2 == 0)
        let total = try #require(try space(data.disk)["total"])
        let live = try #require(data.cuts.last).values.reduce(0) { $0 + $1.count }
        #expect(total["deadRows"] == total["rows"].map { $0 - live })
    }

    @Test("A change that is only in the log kills rows of the tables")
    func killedByLog() throws {
        let disk = SimulatedFileSystem(seed: 1)
        func open() throws -> Store {
            try Store(directory: "/data", setup: StoreSetup(memoryBudget: 0), files: disk)
        }
        var store = try open()
        for key in ["a/1", "a/2", "a/3", "a/4", "a/40"] { try store.put(key.utf8, value: [1]) }
        store.close()
        store = try open()
        defer { store.close() }
        try store.deleteRange(from: "a/1".utf8, to: "a/3".utf8)
        try store.put("a/4".utf8, value: [2])
        #expect(try space(disk.copy())["\"a/\""]?["deadRows"] == 3)
    }

    @Test("A damaged table does not keep the older ones from being counted")
    func damagedYoungerTable() throws {
        let disk = try makeTree { $0.put(.store, key: Array("job/1500".utf8), value: [1]) }
        disk.flipBit("/" + (try #require(disk.paths(ending: ".sst").max())), offset: 3, bit: 1)
        let (lines, problems) = try disk.inspect {
            try ManifestInspector(places: $0, report: $1).space("/data", by: .prefix, top: 20)
        }
        #expect(problems == 1 && lines.last?.contains(" 1100 rows, ") == true, "\(lines)")
    }

    @Test("Tables without a manifest say nothing of dead bytes")
    func unknown() throws {
        let lines = try numbers(makeTree(deleteMostJobs)) {
            try TableInspector(places: $0, report: $1).space("/data", by: .prefix, top: 20)
        }
        #expect(lines["0x6a6f622f"]?["rows"] == 1_000 && lines["total"]?["deadBytes"] == nil)
    }

    @Test("Level 0 is listed from new to old, whatever its keys")
    func levelZeroByAge() throws {
        let (lines, _) = try makeTree(deleteMostJobs).inspect {
            try ManifestInspector(places: $0, report: $1).levels("/data")
        }
        let tables = lines.filter { $0.contains(".sst") }
        #expect(tables.map { $0.contains(" 1100 rows") } == [false, true], "\(lines)")
    }
}
