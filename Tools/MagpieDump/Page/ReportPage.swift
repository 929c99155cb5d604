import Bytes
import ChatModel
import LSMTree
import MagpieStore
import Platform
import SortedTable

/// `report` and `db lsm --html`: reads one tree, table by table, and writes the page about it.
struct ReportPage {
    /// What bounds the size of the page. Totals always cover everything.
    struct Limits {
        var tables: Int = 4_000
        var tablesOfEdits: Int = 1_000
        /// Runs of blocks, which the tables share equally.
        var runs: Int = 24_000
        var conversations: Int = 50
    }

    private let inspector: ManifestInspector
    private let limits: Limits
    private var places: Places { inspector.places }
    private var report: Report { inspector.report }

    init(_ inspector: ManifestInspector, limits: Limits = Limits()) {
        (self.inspector, self.limits) = (inspector, limits)
    }

    /// Writes the page of the one tree under `path` to a new file.
    ///
    /// - Parameter judgesDirectory: whether damage outside the tree is looked for, too.
    func write(_ path: String, to target: String, judgesDirectory: Bool = false) throws {
        try places.expectAccess(path)
        let (tree, named) = try findTree(path)
        if places.has(target) { throw UsageMistake("\(target) is there already; name a new file") }
        try places.expectExists(FilePath.parent(of: target))
        let data = places.dataDirectory(around: tree)
        var notes = notes(data)
        var timeline = Timeline(tree: tree, places.fileSystem, tablesMax: limits.tablesOfEdits)
        var listed: [TreeShape.Listed]?
        try report.guarding(tree) {
            guard let manifest = try named ?? places.currentManifest(in: tree) else {
                throw DiskError(.notFound, "open", tree + "/CURRENT")
            }
            guard let shape = try inspector.shape(manifest) else { return }
            guard shape.records > 0 else {
                return report.addCorrupt(
                    file: manifest.path, expected: "the opening records", found: "the end")
            }
            try timeline.read(manifest)
            listed = shape.tables
        }
        if listed == nil { notes.append("Without a sound manifest, all tables appear in level 0.") }
        let tables = try listed ?? unlistedTables(in: tree)
        if tables.count > limits.tables {
            notes.append("Only the \(limits.tables) largest tables are drawn.")
        }
        // A manifest that the path names may be older than the log.
        let log = data.flatMap {
            named == nil ? try? Replay(of: $0, places: places, report: .silent) : nil
        }
        let content = try read(tables, past: timeline.removed, log: log, in: tree)
        let stores = data.map { StoreSizes(of: $0, places) } ?? StoreSizes(tree: tree, places)
        let header: JSONObject = [
            "title": path, "notes": notes, "stores": stores.list,
            "problems": problems(judging: judgesDirectory ? data : nil),
        ]
        let file = try places.fileSystem.open(target, .create)
        defer { file.close() }
        do {
            try file.write(Array(PageTemplate.html(header + content + timeline.fields).utf8), at: 0)
        } catch {
            try? places.fileSystem.unlink(target)
            throw error
        }
        report.add("page", "\(path): written to \(target)", ["file": target])
    }

    /// Returns the tree's directory, and the manifest if the path names one.
    private func findTree(_ path: String) throws -> (String, ManifestFile?) {
        if path.hasSuffix(".manifest"), let manifest = try places.manifests(path).first {
            return (manifest.directory, manifest)
        }
        let trees = try places.files(path) { $0 == "CURRENT" }.map(Places.directory)
        if trees.count == 1, places.has(trees[0] + "/CURRENT") { return (trees[0], nil) }
        if let data = places.dataDirectory(around: path) { return (data + "/tree", nil) }
        throw UsageMistake(
            "a page shows one tree, and under \(path) there are \(trees.count)"
        )
    }

    private func notes(_ data: String?) -> [String] {
        var notes = ["Made \(UTCTime(ms: LinuxClock().wallMilliseconds()))."]
        if let data {
            notes.append("State: \(LockState(of: data, places.fileSystem).words).")
            if let note = places.logTailNote(around: data) { notes.append(note + ".") }
        }
        return notes + [
            inspector.keys.text == nil
                ? "Titles, names and prefixes need --text."
                : "This page holds titles, names or keys."
        ]
    }

    private func unlistedTables(in tree: String) throws -> [TreeShape.Listed] {
        var tables: [TreeShape.Listed] = []
        for name in places.names(tree) ?? [] where TableName.fileID(name) != nil {
            try report.guarding(tree + "/" + name) {
                let reader = try inspector.tables.open(tree + "/" + name)
                let summary = TableSummary(
                    bytes: reader.bytes, digest: 0, properties: reader.properties)
                tables.append(TreeShape.Listed(level: 0, summary: summary, offset: 0))
            }
        }
        return tables
    }

    private func read(
        _ listed: [TreeShape.Listed], past: [TableSummary], log: Replay?, in tree: String
    ) throws -> JSONObject {
        let drawn = Array(
            listed.sorted { $0.summary.bytes > $1.summary.bytes }.prefix(limits.tables))
        var tables = PageTables(drawn.map(\.summary) + past, keys: inspector.keys)
        let isLibrary = listed.first?.summary.keyspace == Keyspace.store.rawValue
        var space = SpaceTally(isLibrary ? .prefix : .conversation, top: limits.conversations)
        let finder = DeadRowFinder(listed, log: log) { try inspector.tables.open($0, in: tree) }
        for table in listed.byFirstKey.showingProgress("reading tables") {
            try tables.read(
                table.summary, in: tree, runsMax: max(1, limits.runs / drawn.count),
                inspector.tables)
            // The line above has reported any damage.
            try? space.add(
                inspector.tables.open(table.summary, in: tree), listed: table, finder: finder,
                keys: KeyText())
        }
        space.complete { $0.partition != nil }
        return [
            "tables": tables.fields, "present": Timeline.places(drawn),
            "keyspaces": PageTables.keyspaces(of: listed.map(\.summary)),
            isLibrary ? "prefixes" : "conversations": lines(of: space),
            "deadBytes": space.total.deadBytes.rounded(),
        ]
    }

    /// The largest conversations or prefixes, and a line for all others.
    private func lines(of tally: SpaceTally) -> [JSONObject] {
        func line(_ name: String, _ share: SpaceTally.Share) -> JSONObject {
            [
                "name": name, "bytes": share.tableBytes.rounded(), "count": share.rows,
                "deadBytes": share.deadBytes.rounded(),
            ]
        }
        let keys = inspector.keys
        let largest = tally.lines.enumerated().map { rank, tallied -> JSONObject in
            let (name, share) = tallied
            guard name.isOfLibrary, let prefix = name.partition else {
                let title = UserID(name.text).flatMap { keys.text?.name($0) }
                return line(title ?? name.text, share) + ["id": name.text]
            }
            // Hexadecimal digits would not hide the library's keys.
            let words =
                keys.text == nil && !keys.isHex
                ? "prefix \(rank + 1)" : keys.describe(prefix, keyspace: Keyspace.store.rawValue)
            return line(words, share) + ["id": words]
        }
        let rest = line(counted(tally.rest.count, "other", "others"), tally.rest.share)
        return tally.rest.count > 0 ? largest + [rest] : largest
    }

    /// The damage found so far, and what the summary would say of the directory.
    private func problems(judging data: String?) -> [String] {
        var problems = report.firstProblems
        for fault in data.map({ Verdict.of(directory: $0, places).faults }) ?? []
        where !problems.contains(fault) {
            report.add("fault", "corrupt: " + fault, ["text": fault])
            report.count(problems: 1)
            if problems.count < Report.problemsKept { problems.append(fault) }
        }
        return problems.count < Report.problemsKept ? problems : problems + ["and maybe more"]
    }
}
