import BlobStore
import Bytes
import LSMTree
import NodeDirectory
import Platform
import SearchIndex
import SortedTable

/// `magpie-dump DIR`: what each store of a data directory holds. Figures that damage hides are left
/// out, and the verdict names that damage.
struct DirectorySummary {
    let data: String
    let places: Places
    let screen: Screen

    func write() {
        let isLibrary = places.isLibrary(data)
        let state = LockState(of: data, places.fileSystem)
        let node = try? Superblock.read(data + "/SUPERBLOCK", places.fileSystem).number
        let what = isLibrary ? "a MagpieStore" : node.map { "node \($0)" } ?? "a node"
        screen.addTitle(data, "\(what), \(state.words)", ["state": state.name])
        addLog()
        addTree()
        if !isLibrary {
            addIndexes()
            let volumes = files(in: "blobs") { VolumeInspection.id(ofName: $0) != nil }
            screen.add("uploads", bytes: bytes(volumes), volumes.count, "volumes")
        }
        let verdict = Verdict.of(directory: data, places)
        screen.add(
            verdict, next: suggestions(isSound: verdict.faults.isEmpty, isLibrary: isLibrary))
    }

    private func suggestions(isSound: Bool, isLibrary: Bool) -> [(String, String)] {
        let path = data.shellWord
        let check = ("db check \(path)", "read and check everything")
        if !isSound { return [check, ("db repair \(path)", "what a repair would do")] }
        if isLibrary {
            return [
                check, ("db space \(path) --by prefix --text", "what takes the room"),
                ("db export \(path)", "the live rows"),
            ]
        }
        return [
            check, ("db space \(path) --by conversation", "what takes the room"),
            ("trace CONVERSATION/SEQ \(path)", "follow one message"),
            ("report \(path) --out report.html", "all of it as a page"),
        ]
    }

    private func addLog() {
        let segments = files(in: "log") { Places.id($0, ending: ".log") != nil }
        guard let tail = try? LogTail(of: data, places: places, report: .silent) else {
            return screen.add("log", bytes: bytes(segments), segments.count, "segments")
        }
        var unsure = 0
        try? tail.forEach { if !$1.isCommitted { unsure += 1 } }
        screen.add(
            "log", bytes: bytes(segments), segments.count, "segments",
            counted(tail.count, "entry", "entries") + " in no table yet"
                + (unsure > 0 ? "; \(counted(unsure, "may", "may")) not be committed" : ""),
            fields: ["logOnlyEntries": tail.count, "unsureEntries": unsure])
    }

    private func addTree() {
        let all = files(in: "tree") { TableName.fileID($0) != nil }
        let dead = places.garbage(ofTree: data + "/tree")?.deadBytes
        var remark = dead.map { "about \($0.sizeInWords) dead" } ?? ""
        if all.isEmpty { remark = places.isLibrary(data) ? "" : "`magpie admin flush` writes some" }
        screen.add(
            "tree", bytes: bytes(all), all.count, "tables", remark, fields: ["deadBytes": dead])
        guard let shape = try? places.currentManifest(in: data + "/tree")?.uncheckedShape() else {
            return
        }
        screen.addKeyspaces(of: shape)
    }

    private func addIndexes() {
        let segments = files(in: "search") { IndexInspection.segmentID($0) != nil }
        var documents = 0
        for manifest in files(in: "search", { $0 == IndexInspection.manifestName }) {
            let index = try? IndexInspection.read(
                files: places.fileSystem, directory: Places.directory(manifest))
            for segment in index?.segments ?? [] {
                documents += Int(segment.summary.documents) - segment.dead
            }
        }
        screen.add(
            "search index", bytes: bytes(segments), segments.count, "segments",
            counted(documents, "message", "messages"), fields: ["documents": documents])
    }

    private func files(in folder: String, _ isWanted: (String) -> Bool) -> [String] {
        (try? places.files(data + "/" + folder, isWanted)) ?? []
    }

    private func bytes(_ paths: [String]) -> UInt64 {
        paths.reduce(0) { $0 + ((try? places.fileSystem.open($1, .read).size()) ?? 0) }
    }
}

extension Screen {
    /// Adds a line for each keyspace that has tables.
    func addKeyspaces(of shape: TreeShape) {
        let keyspaces = Dictionary(grouping: shape.tables, by: \.summary.keyspace)
        for (keyspace, tables) in keyspaces.sorted(by: { $0.key < $1.key }) {
            let rows = Int(clamping: tables.reduce(UInt64(0)) { $0 &+ $1.summary.properties.rows })
            let levels = Set(tables.map(\.level)).sorted()
            let place =
                (levels.count == 1 ? "level " : "levels ")
                + levels.map(String.init).joined(separator: ", ")
            add(
                "  " + KeyText.keyspaceName(keyspace),
                bytes: tables.reduce(0) { $0 &+ $1.summary.bytes },
                tables.count, "tables", "\(counted(rows, "row", "rows")) on \(place)",
                fields: ["rows": rows, "levels": levels])
        }
    }
}
