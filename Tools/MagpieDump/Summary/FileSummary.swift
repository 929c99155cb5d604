import BlobStore
import Bytes
import NodeDirectory
import Platform
import Replication
import SearchIndex
import SortedTable

/// `magpie-dump FILE`: what one file of a data directory is, and whether it is sound.
struct FileSummary {
    /// The files that this tool does not check. Some are secret, so no content is shown.
    private static let plainFiles: [String: String] = [
        "LOCK": "the lock that a running node holds",
        "STORE": "the mark of a MagpieStore directory",
        "RELEASE": "the version that last ran here",
        "HISTORY": "the shapes that the tree has had, which `report` draws",
        "LOG-END": "a bookmark of how far the log is durable",
        "UNPURGED": "a bookmark of the oldest erasure that is not purged",
        "SCRUB": "a bookmark of how far the tables have been checked",
        "VERIFIED": "a note of how far the uploads have been checked",
        "MANIFEST-COPY": "a copy of the manifest, which `db repair` uses",
        "VOTERS": "a note of whether other nodes vote",
        "KEEP": "a list of the uploads that a repair has left without their messages",
        "STRAYS": "a note of how long some uploaded bytes have belonged to no file",
        "AGE": "a note of how long a side copy has waited for its end",
        "SPARE": "a mark that lets a side copy end by itself",
        "REBUILD": "a mark that has the next start rebuild the node from its peers",
        "RESTORING": "the mark of an unfinished restore",
        "ballast": "reserved room, which is released when the disk is full",
        "operator-token": "the secret that proves an operator",
    ]

    let path: String
    let places: Places
    let screen: Screen

    func write() throws {
        let name = Places.name(path)
        if name.hasSuffix(TableName.ending) {
            write("a sorted table", ["sst scan": "its rows", "sst layout": "its blocks"], addTable)
        } else if Places.id(name, ending: ".log") != nil {
            write("a segment of the log", ["log dump": "its records"], addLogSegment)
        } else if Places.id(name, ending: ".manifest") != nil || name == "CURRENT" {
            let what = name == "CURRENT" ? "the name of the present manifest" : "a manifest"
            write(what, ["manifest dump": "the cuts and merges"], addManifest)
        } else if let id = VolumeInspection.id(ofName: name) {
            write("a volume of uploads", ["blob list": "its blobs"]) { try addVolume(id, $0) }
        } else if let id = IndexInspection.segmentID(name) {
            write(
                "a segment of the search index",
                ["index terms --by frequency": "its commonest words"]
            ) { _ in try addIndexSegment(id) }
        } else if let (segment, version) = IndexInspection.deadList(name) {
            write("the dead documents of a search segment", [:]) { _ in
                let dead = try IndexInspection.readDead(
                    files: places.fileSystem, path: path, segment: segment, version: version)
                screen.add("segment", dead.documents, "documents")
                screen.add("dead", dead.count, "documents")
            }
        } else if name == IndexInspection.manifestName {
            write("the manifest of a search index", ["index manifest": "its segments"]) { _ in
                try addIndex()
            }
        } else if name == Superblock.name || name == Superblock.copyName {
            write("the identity of a node", [:], scope: "the copy that a start uses") { _ in
                let block = try Superblock.read(path, places.fileSystem)
                screen.add("node", Int(block.number))
                screen.add("founded by", block.formation?.founders.count ?? 0, "nodes")
            }
        } else if let what = Self.plainFiles[name]
            ?? (name.hasSuffix(".upload") ? "an unfinished upload" : nil)
        {
            write(what, [:], scope: "sight, but this tool does not check such a file") { _ in }
        } else {
            throw UsageMistake("\(path) is not named as a file of Magpie's stores")
        }
    }

    private func write(
        _ what: String, _ commands: KeyValuePairs<String, String>, scope: String = "this file",
        _ addFacts: (Report) throws -> Void
    ) {
        screen.addTitle(path, what)
        let faults = Report.faults(of: path) { report in
            screen.add("file", bytes: try places.fileSystem.open(path, .read).size())
            try addFacts(report)
        }
        var next = commands.map { ("\($0) \(path.shellWord)", $1) }
        if let data = places.dataDirectory(around: path)?.shellWord {
            next.append(
                faults.isEmpty ? (data, "the whole directory") : ("db check \(data)", "what helps"))
        }
        screen.add(Verdict(scope: scope, faults: faults), next: next)
    }

    private func addTable(_ report: Report) throws {
        let reader = try TableInspector(places: places, report: report).open(path)
        let table = reader.properties
        let keyspace = KeyText.keyspaceName(table.keyspace)
        screen.add(
            "  data", bytes: table.dataBytes, Int(clamping: table.dataBlocks), "blocks",
            "\(table.compressedBlocks) compressed",
            fields: ["compressedBlocks": table.compressedBlocks])
        screen.add("  index", bytes: table.indexBytes)
        screen.add("  filters", bytes: table.filterBytes)
        screen.add(
            "uncompressed", bytes: table.rawKeyBytes &+ table.rawValueBytes,
            Int(clamping: table.rows), "rows",
            "of the keyspace \(keyspace)", fields: ["keyspace": keyspace])
        screen.add("deletes", Int(clamping: table.deletes), "rows")
        screen.add("range deletes", Int(clamping: table.rangeDeletes), "ranges")
        try reader.verify()
    }

    private func addLogSegment(_ report: Report) throws {
        let log = LogInspector(places: places, report: report)
        var living: LogInspector.Segment?
        let coverage = try log.coverage(path) {
            if $0.header != nil || !$0.isReadable { living = $0 }
        }
        guard let living else { return screen.add("spare", 0, "records", "kept for later use") }
        guard living.isReadable else { return }
        screen.add("written", bytes: living.end, living.records, "records")
        screen.add("proved durable", bytes: living.mark)
        let ranges = coverage.values.compactMap(\.entries)
        screen.add(
            "entries", ranges.reduce(0) { $0 + $1.count }, "",
            "of " + counted(ranges.count, "shard", "shards"))
    }

    private func addManifest(_ report: Report) throws {
        for manifest in try places.manifests(path) {
            guard let shape = try ManifestInspector(places: places, report: report).shape(manifest)
            else { continue }
            if shape.records == 0 {
                report.addCorrupt(file: manifest.path, expected: "records", found: "none")
            }
            screen.add("manifest", shape.records, "records", Places.name(manifest.path))
            screen.addKeyspaces(of: shape)
        }
    }

    private func addVolume(_ id: UInt64, _ report: Report) throws {
        let blobs = try VolumeInspection(places.fileSystem.open(path, .read), id: id).blobs
        screen.add(
            "contents", bytes: blobs.reduce(0) { $0 + $1.location.length }, blobs.count, "blobs")
        try BlobInspector(places: places, report: report).check(path)
    }

    private func addIndexSegment(_ id: UInt64) throws {
        let reader = try IndexInspection.openSegment(
            files: places.fileSystem, path: path, fileID: id)
        for (name, bytes) in reader.properties where name.hasSuffix("Bytes") {
            screen.add("  \(name.dropLast(5))", bytes: bytes)
        }
        screen.add("messages", Int(reader.summary.documents), "documents")
        screen.add("vocabulary", reader.termCount, "terms")
        try reader.verify()
    }

    private func addIndex() throws {
        let segments =
            try IndexInspection.read(files: places.fileSystem, directory: Places.directory(path))?
            .segments ?? []
        screen.add(
            "index", bytes: segments.reduce(0) { $0 &+ $1.summary.bytes }, segments.count,
            "segments")
        screen.add("messages", segments.reduce(0) { $0 + Int($1.summary.documents) }, "documents")
        screen.add("dead", segments.reduce(0) { $0 + $1.dead }, "documents")
    }
}
