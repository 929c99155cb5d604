import Platform
package import SortedTable

/// What can still be read of a tree's manifests.
///
/// A manifest is read up to the first record that can't be, or that does not follow on those
/// before: records before the corruption are as good as ever. Of several manifests (a crash while
/// one was replaced leaves two) the one that `CURRENT` names counts, else the newest whose opening
/// is whole. The manifest's copy counts instead, unless it is behind.
package struct RepairHistory {

    /// What is wrong with `CURRENT`; nil when it names a manifest.
    package private(set) var currentCorruption: String?
    /// The manifest that was read; nil when none has a whole opening.
    package private(set) var manifest: UInt64?
    /// Why its records end before the file does; nil when it is whole.
    package private(set) var corruption: TreeError?
    /// Manifests that count before the one that was read, but whose opening is not whole, and why.
    package private(set) var unreadable: [(name: String, why: TreeError)] = []
    /// Whether the records are those of the manifest's copy, which has lost none.
    package private(set) var isFromCopy: Bool = false
    /// Tables that a record removed for good.
    package private(set) var removed: Set<UInt64> = []
    private var contents: ManifestContents = ManifestContents()

    /// Records taken.
    package var records: Int { contents.progress.records }
    /// The tables after the last of them, by file id.
    package var listed: [ListedTable] { contents.listed }
    /// The owner's bytes after the last record.
    package var state: [UInt8]? { contents.state }
    /// The last sequence in tables after the last record.
    package var lastSequence: SequenceNumber { contents.lastSequence }
    /// Ids from here on were free after the last record.
    package var nextFileID: UInt64 { contents.nextFileID }
    /// Whether `CURRENT` or the manifest is damaged.
    package var isDamaged: Bool {
        currentCorruption != nil || corruption != nil || !unreadable.isEmpty
    }

    /// Reads what there is in `directory`.
    init(fileSystem: any FileSystem, directory: String) throws {
        let names = try fileSystem.listIfPresent(directory)
        var ids = names.compactMap(ManifestFormat.id).sorted(by: >)
        do throws(TreeError) {
            let current = try ManifestReader.currentID(
                fileSystem: fileSystem, directory: directory)
            if let current, let place = ids.firstIndex(of: current) {
                ids.remove(at: place)
                ids.insert(current, at: 0)
            } else if let current {
                currentCorruption = "it names \(ManifestFormat.name(current)), which is not there"
            } else {
                currentCorruption = "it is not there"
            }
        } catch {
            guard error.isDamage else { throw error }
            currentCorruption = "\(error)"
        }
        for id in ids where manifest == nil {
            try read(fileSystem, directory, id)
        }
        guard let copy = ManifestCopy(fileSystem, directory: directory).contents,
            copy.progress >= contents.progress
        else { return }
        if let manifest, corruption == nil {
            corruption = contents.loss(
                comparedWith: copy, path: directory + "/" + ManifestFormat.name(manifest))
        }
        (contents, isFromCopy) = (copy, true)
    }

    /// Takes the manifest `id` when its opening is whole.
    private mutating func read(
        _ fileSystem: any FileSystem, _ directory: String, _ id: UInt64
    ) throws {
        let path = directory + "/" + ManifestFormat.name(id)
        var contents = ManifestContents()
        var gone: Set<UInt64> = []
        var end: TreeError?
        do throws(TreeError) {
            try ManifestReader.read(fileSystem: fileSystem, directory: directory, id: id) {
                (offset, edit) throws(TreeError) in
                var next = contents
                if let problem = next.apply(edit) {
                    throw .corrupt(
                        file: path, offset: offset, expected: "a record that fits", found: problem)
                }
                contents = next
                gone.formUnion(edit.removals.map(\.fileID))
                gone.subtract(edit.additions.map(\.summary.fileID))
            }
        } catch {
            guard error.isDamage else { throw error }
            end = error
        }
        guard contents.isOpened else {
            let why = TreeError.corrupt(
                file: path, expected: "the opening records", found: "the end")
            unreadable.append((ManifestFormat.name(id), end ?? why))
            return
        }
        manifest = id
        corruption = end
        removed = gone
        self.contents = contents
    }
}
