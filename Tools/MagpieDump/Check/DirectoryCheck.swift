import BlobStore
import Bytes
import ChatEngine
import ChatMedia
import ChatModel
import LSMTree
import NodeDirectory
import Platform
import SearchIndex
import ShardStore

/// `db check`: makes the judgement of a start, reads every file, and ends with a verdict.
struct DirectoryCheck {
    private static let uploadsPerBatch: Int = 250_000

    let inspector: ManifestInspector

    private var places: Places { inspector.places }
    private var report: Report { inspector.report }

    /// Checks a data directory, all those under a folder, or a tree by itself.
    func check(_ path: String) throws {
        try places.expectAccess(path)
        let marks = [Superblock.name, Superblock.copyName, "STORE"]
        let directories =
            if Judgement.isDataDirectory(path, places) {
                [path]
            } else if places.names(path) != nil {
                Set(try places.files(path, marks.contains).map(Places.directory)).sorted()
            } else {
                [String]()
            }
        for data in directories { try checkDirectory(data) }
        if !directories.isEmpty { return }
        let isDamaged = try finds { try inspector.checkDatabase(path) }
        addVerdict(path, isDamaged ? [repairAdvice(path)] : [], nil)
    }

    private func checkDirectory(_ data: String) throws {
        let judgement = Judgement(of: data, places)
        let hasPeers = judgement.node?.isOnlyCopy == false
        var advice: [String] = []
        if try finds({ try checkRows(data, judgement) }) {
            advice.append(
                hasPeers && judgement.outcome != .refuses
                    ? "Its peers have its rows. To fetch them at once, start it with an empty "
                        + "directory" : repairAdvice(data))
            if judgement.outcome == .rebuilds { advice = ["Start it"] }
            if judgement.owner == nil
                || judgement.faults.last is StartFailure && judgement.outcome == .refuses,
                let fault = judgement.faults.last
            {
                advice = ["\(fault)"]
            }
        }
        if try finds({ try checkSearch(data) }) {
            advice.append("Stop the node and delete \(data)/search, which it then makes anew")
        }
        if try finds({ try checkUploads(data, judgement) }) {
            advice.append(
                hasPeers
                    ? "The node fetches damaged uploads from its peers"
                    : "`magpie-dump blob restore \(data.shellWord) --from COPY` "
                        + "brings uploads back"
            )
        }
        addVerdict(data, advice, judgement)
    }

    private func repairAdvice(_ data: String) -> String {
        "`magpie-dump db repair \(data.shellWord)` shows how to go on"
    }

    private func finds(_ check: () throws -> Void) throws -> Bool {
        let before = report.problems
        try check()
        return report.problems > before
    }

    private func checkRows(_ data: String, _ judgement: Judgement) throws {
        if places.has(data + "/tree/CURRENT") {
            try inspector.checkDatabase(data + "/tree")
        }
        if (try? places.segments(data + "/log").isEmpty) == false {
            try LogInspector(places: places, report: report).verify(data + "/log")
        }
        for fault in judgement.faults { report.add(fault: fault, in: data) }
    }

    private func checkSearch(_ data: String) throws {
        let indexes = try? places.files(data + "/search") { $0 == IndexInspection.manifestName }
        if indexes?.isEmpty == false {
            try IndexInspector(places: places, report: report).check(data + "/search")
        }
    }

    private func checkUploads(_ data: String, _ judgement: Judgement) throws {
        let folder = data + "/blobs"
        if places.names(folder)?.contains(where: { VolumeInspection.id(ofName: $0) != nil }) == true
        {
            try BlobInspector(places: places, report: report).check(folder)
        }
        guard let node = judgement.node else { return }
        var elsewhere = 0
        do {
            try visitMissingUploads(of: node, in: folder) { blob in
                // A node of a cluster copies files after their messages, and may keep only a part.
                guard node.isOnlyCopy else { return elsewhere += 1 }
                report.addCorrupt(
                    file: folder, expected: "upload \(blob), which is in use", found: "none")
            }
        } catch {
            report.note("damage hides which uploads the messages show: \(error)")
        }
        if elsewhere > 0 { report.note("\(elsewhere) uploads are only on other nodes") }
    }

    /// Reads the volumes' headers once for each batch of uploads, which bounds the memory.
    private func visitMissingUploads(
        of node: StartCheck, in folder: String, _ visit: (BlobID) -> Void
    ) throws {
        let found = try node.reader.read()
        defer { found.tree.close() }
        found.tree.hold(nil)
        try found.replay(into: found.tree)
        let queries = ChatQueries(found.rows, shards: found.owners.map)
        var batch: [BlobID: [BlobHash]] = [:]
        func checkBatch() throws {
            var absent = Set(batch.values.joined())
            if places.has(folder) {
                try BlobInspector(places: places, report: .silent).eachVolume(folder) {
                    absent.subtract($1.blobs.map(\.hash))
                }
            }
            for blob in batch.filter({ absent.isSuperset(of: $1) }).keys.sorted() { visit(blob) }
            batch = [:]
        }
        try queries.blobs.visitShownBlobs { blob in
            batch[blob] = try queries.blobs.blob(blob).map { [$0.name] + $0.formerNames }
            if batch.count == Self.uploadsPerBatch { try checkBatch() }
        }
        try checkBatch()
    }

    private func addVerdict(_ path: String, _ advice: [String], _ judgement: Judgement?) {
        let state = advice.isEmpty ? "sound" : "DAMAGED"
        let sentences = ["\(path) is \(state)"] + [judgement?.forecast].compactMap(\.self) + advice
        let fields: JSONObject = [
            "directory": path, "isSound": advice.isEmpty, "advice": advice,
            "start": judgement?.outcome.rawValue,
        ]
        report.add("verdict", "verdict: " + sentences.joined(separator: ". ") + ".", fields)
    }
}

extension Report {
    /// Reports what a start has found, with its file and offset if it has them.
    func add(fault: any Error, in data: String) {
        if let newer = fault as? NewerTables {
            for path in newer.paths {
                addCorrupt(
                    file: path, expected: "a table whose rows the manifest or the log knows",
                    found: "newer rows, as when an older copy has been unpacked over the directory")
            }
            return
        }
        switch fault as? ShardStoreError {
        case .tree(let cause): add(failure: cause, reading: data)
        case .log(let cause): add(failure: cause, reading: data)
        default: add(failure: fault, reading: data)
        }
    }
}
