package import Platform
import RecordLog
package import SortedTable

/// Reads manifests: for the tree when it opens, and for tools.
package enum ManifestReader {
    /// The manifest id in `CURRENT`; nil when the directory has no `CURRENT`.
    package static func currentID(
        fileSystem: any FileSystem, directory: String
    ) throws(TreeError) -> UInt64? {
        let path = directory + "/" + ManifestFormat.currentName
        let bytes = try asTreeError(disk: { () throws(DiskError) -> [UInt8]? in
            guard try fileSystem.exists(path) else { return nil }
            let file = try fileSystem.open(path, .read)
            defer { file.close() }
            return try file.read(64, at: 0)
        })
        guard let bytes else { return nil }
        guard let id = ManifestFormat.currentID(bytes) else {
            throw .corrupt(
                file: path, expected: "a manifest id and its checksum",
                found: "\(bytes.count) other bytes")
        }
        return id
    }

    /// Visits the records of the manifest `id` in order, with their offsets. Marks are left out.
    package static func read(
        fileSystem: any FileSystem, directory: String, id: UInt64,
        _ visit: (_ offset: UInt64, ManifestEdit) throws(TreeError) -> Void
    ) throws(TreeError) {
        try read(fileSystem, path: directory + "/" + ManifestFormat.name(id), id: id, visit)
    }

    static func read(
        _ fileSystem: any FileSystem, path: String, id: UInt64,
        _ visit: (_ offset: UInt64, ManifestEdit) throws(TreeError) -> Void
    ) throws(TreeError) {
        let file: any File
        do {
            file = try fileSystem.open(path, .read)
        } catch {
            guard error.reason == .notFound else { throw .disk(error) }
            throw .corrupt(file: path, expected: "a manifest", found: "no file")
        }
        defer { file.close() }
        var refusal: TreeError?
        do throws(LogError) {
            _ = try RecordFileReader.readAll(file, id: id) {
                (position, type, payload) throws(LogError) in
                let edit: ManifestEdit
                do {
                    edit = try ManifestEdit.decode(type: type, payload)
                } catch {
                    throw .rejected(position, "\(error)")
                }
                if edit.isMark { return }
                do throws(TreeError) {
                    try visit(position.offset, edit)
                } catch {
                    refusal = error
                    throw .rejected(position, "\(error)")
                }
            }
        } catch {
            throw refusal ?? TreeError(error, file: path)
        }
    }
}

/// The tree that a manifest's records add up to.
struct ManifestContents {

    private(set) var nextFileID: UInt64 = 1
    private(set) var lastSequence: SequenceNumber = 0
    private(set) var state: [UInt8]?
    private(set) var isOpened = false
    /// Grows with every record that a tree writes, also from one manifest to the next.
    private(set) var progress: (opening: UInt64, records: Int) = (0, 0)
    private var tables: [UInt64: ListedTable] = [:]

    /// The listed tables, by file id.
    var listed: [ListedTable] {
        tables.values.sorted { $0.summary.fileID < $1.summary.fileID }
    }

    /// Takes the next record. Answers what is wrong with it, or nil.
    mutating func apply(_ edit: ManifestEdit) -> String? {
        guard edit.isOpening != isOpened else {
            return isOpened ? "an opening record in the middle" : "an edit before the opening"
        }
        if edit.nextFileID < nextFileID { return "a file id that goes back" }
        if edit.lastSequence < lastSequence { return "a sequence that goes back" }
        for removal in edit.removals {
            guard let old = tables.removeValue(forKey: removal.fileID),
                old.summary.keyspace == removal.keyspace, old.level == Int(removal.level)
            else { return "table \(removal.fileID) removed where it is not" }
        }
        for addition in edit.additions {
            let id = addition.summary.fileID
            guard tables[id] == nil else { return "table \(id) added twice" }
            guard !addition.summary.isEmpty, id < edit.nextFileID else {
                return "table \(id) is empty or from the future"
            }
            tables[id] = ListedTable(level: Int(addition.level), summary: addition.summary)
        }
        nextFileID = edit.nextFileID
        lastSequence = edit.lastSequence
        if let state = edit.state { self.state = state }
        if edit.endsOpening { isOpened = true }
        progress = (edit.isOpening ? edit.nextFileID : progress.opening, progress.records + 1)
        return nil
    }
}

extension ManifestContents {
    /// Reads a manifest up to its end, or up to the record that first lists one of `tables`.
    init(_ fileSystem: any FileSystem, path: String, id: UInt64, before tables: Set<UInt64> = [])
        throws(TreeError)
    {
        var contents = ManifestContents()
        var isOver = false
        try ManifestReader.read(fileSystem, path: path, id: id) {
            (offset, edit) throws(TreeError) in
            if edit.additions.contains(where: { tables.contains($0.summary.fileID) }) {
                isOver = true
            }
            if !isOver, let problem = contents.apply(edit) {
                throw .corrupt(
                    file: path, offset: offset, expected: "a record that fits", found: problem)
            }
        }
        guard contents.isOpened else {
            throw .corrupt(file: path, expected: "the opening records", found: "the end")
        }
        self = contents
    }

    /// The damage that shows when the manifest at `path` has fewer records than its copy.
    func loss(comparedWith copy: ManifestContents?, path: String) -> TreeError? {
        guard let copy, progress < copy.progress else { return nil }
        return .corrupt(
            file: path, expected: "all records that \(ManifestCopy.name) has",
            found: "a manifest that ends earlier")
    }
}

/// A table as the records list it.
package struct ListedTable: Sendable {
    /// Its level.
    package let level: Int
    /// What the manifest says of it.
    package let summary: TableSummary
}
