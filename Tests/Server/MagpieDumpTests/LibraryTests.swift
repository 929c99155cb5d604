import ArgumentParser
import MagpieStore
import Platform
import SimulatedPlatform
import TestSupport
import Testing

@testable import MagpieDump

@Suite struct LibraryTests {
    @Test("The rows of the library's directories are shown and compared")
    func rows() throws {
        let disk = SimulatedFileSystem(seed: 1)
        for (path, value) in [("/a", "Pica"), ("/b", "\u{1b}[2J")] {
            let store = try Store(directory: path, setup: StoreSetup(memoryBudget: 0), files: disk)
            try store.put("magpie".utf8, value: value.utf8)
            store.close()
        }
        var lines: [String] = []
        let (places, report) = (Places(disk), Report(isJSON: false) { lines.append($0) })
        let keys = KeyText(text: ChatText(around: "/a", places: places))
        for path in ["/a", "/b"] {
            try TableInspector(places: places, report: report, keys: keys).scan(path)
        }
        try TreeComparison(places: places, report: report).compare("/a", with: "/b")
        for value in ["\"Pica\"", "0x1b5b324a"] {
            #expect(lines.contains { $0.contains("\"magpie\"") && $0.hasSuffix(value) }, "\(lines)")
        }
        #expect(lines.contains("  store: 1 keys, 1 differ"))
        for (key, bytes) in [("mag", "mag"), ("cafe", "cafe"), ("@a/1", "@a/1"), ("0x6d", "m")] {
            #expect(try KeyLookup.prefix(key, around: "/a", places: places) == Array(bytes.utf8))
        }
    }

    /// A store that was killed with `config/name` and `job/1` in a table, and `later` in its log.
    private func makeStore(later: (Store) throws -> Void = { _ in }) throws -> SimulatedFileSystem {
        let disk = SimulatedFileSystem(seed: 1)
        var store = try Store(directory: "/a", setup: StoreSetup(memoryBudget: 0), files: disk)
        try store.put("config/name".utf8, value: "Pica".utf8)
        try store.put("job/1".utf8, value: "fly".utf8)
        store.close()
        store = try Store(directory: "/a", setup: StoreSetup(memoryBudget: 0), files: disk)
        defer { store.close() }
        try later(store)
        return disk.copy()
    }

    private func export(_ disk: SimulatedFileSystem, _ options: String...) throws -> [String] {
        var lines: [String] = []
        try TreeCommands.Export.parse(["/a"] + options)
            .export(PresentRows(around: "/a", places: Places(disk))) { lines.append($0) }
        // Whether the log proves its last entry durable depends on the store's threads.
        return lines.map { String($0.replacing(#","isCommitted":false"#, with: "").dropLast()) }
    }

    @Test(
        "The bounds of a scan are read as every key is, also for a table that lies elsewhere",
        arguments: [
            (["--from", "c0"], 2), (["--from", "config/"], 2), (["--from", "d"], 1),
            (["--to", "c0"], 0), (["--to", "job/"], 1), (["--from", "0xc0"], 0),
        ])
    func bounds(options: [String], rows: Int) throws {
        let disk = try makeStore()
        let table = try #require(disk.paths(ending: ".sst").first)
        try disk.makeDirectory("/b")
        disk.setContents("/b/copy.sst", try #require(disk.contents("/" + table)))
        for path in ["/a", "/b/copy.sst"] {
            let (lines, _) = try disk.inspect {
                try TableCommands.Scan.parse([path] + options)
                    .scan(path, with: TableInspector(places: $0, report: $1))
            }
            #expect(lines.count { $0.contains("  put #") } == rows, "\(lines)")
        }
    }

    @Test("A key is text even if no row is left, and wrong digits are refused")
    func keysOfEmptyStore() throws {
        let places = Places(try makeStore { try $0.deleteRange(from: [0], to: [255]) })
        #expect(try KeyLookup.prefix("c0", around: "/a", places: places) == Array("c0".utf8))
        for wrong in ["", "0x", "0xc", "0xzz"] {
            #expect(throws: UsageMistake.self, "\(wrong)") {
                try KeyLookup.prefix(wrong, around: "/a", places: places)
            }
        }
    }

    @Test("An export has the live rows of tables and log, and loses no byte")
    func exportsLiveRows() throws {
        let disk = try makeStore {
            try $0.delete("job/1".utf8)
            try $0.put("job/2".utf8, value: [0xC0])
            try $0.put([255, 255], value: "\u{1b}[2J".utf8)
        }
        let rows = [
            #"{"type":"row","key":"config/name","value":"Pica"}"#,
            #"{"type":"row","key":"job/2","valueHex":"c0"}"#,
            #"{"type":"row","keyHex":"ffff","value":"\u001b[2J"}"#,
        ]
        #expect(try export(disk) == rows)
        #expect(try export(disk, "--prefix", "job/") == [rows[1]])
        #expect(try export(disk, "--prefix", "0xff") == [rows[2]])
        #expect(throws: UsageMistake.self) { try export(disk, "--user", "anna") }
    }

    @Test("A store that has no table yet is exported from its log")
    func exportsLog() throws {
        let disk = SimulatedFileSystem(seed: 1)
        let store = try Store(directory: "/a", setup: StoreSetup(memoryBudget: 0), files: disk)
        defer { store.close() }
        try store.put("a".utf8, value: "b".utf8)
        #expect(try export(disk.copy()) == [#"{"type":"row","key":"a","value":"b"}"#])
    }

    @Test("Values need --text or --hex", arguments: [false, true])
    func hidesValues(json: Bool) throws {
        let disk = try makeStore { try $0.put("config/other".utf8, value: "Pica".utf8) }
        func shown(_ keys: KeyText) throws -> Int {
            try disk.inspect(json: json) {
                let inspector = ManifestInspector(places: $0, report: $1, keys: keys)
                try inspector.tables.scan("/a")
                try inspector.tables.raw("/a")
                try inspector.find(Array("config/".utf8), "/a")
            }.lines.count { $0.contains("Pica") || $0.contains("50696361") }
        }
        #expect(try shown(KeyText()) == 0)
        #expect(try shown(KeyText(isHex: true)) == 4)
        #expect(try shown(KeyText(text: ChatText(around: "/a", places: Places(disk)))) == 4)
    }

    @Test(
        "A prefix ends with a separator, or else after as many bytes as it has parts",
        arguments: [
            ("job/1", 1, "job/"), ("app:job/1", 1, "app:"), ("app:job/1", 2, "app:job/"),
            ("job/1", 3, "job/"), ("counter", 1, "c"), ("counter", 3, "cou"), ("", 1, ""),
            ("\0\0/1", 1, "\0"), ("job/\0/", 2, "job/"),
        ])
    func prefixes(key: String, depth: Int, prefix: String) {
        let found = Array(key.utf8).withUnsafeBytes {
            Array(StoreText.prefix(of: $0, depth: depth))
        }
        #expect(found == Array(prefix.utf8))
    }

    @Test("A batch in the log is shown change by change")
    func batch() throws {
        var batch = Store.Batch()
        batch.put("a".utf8, value: [255])
        batch.delete("b".utf8)
        let lines = try batch.encoded().withUnsafeBytes(StoreText.describe(command:))
        #expect(lines == ["put \"a\" = 0xff", "delete \"b\""])
    }
}
