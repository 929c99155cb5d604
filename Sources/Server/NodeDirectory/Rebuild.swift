import LSMTree
package import NodeCore
import Platform
import ShardStore
import SortedTable

/// What a damaged node of a cluster gives up, to fetch it from its peers.
///
/// Such a node has forgotten promises: votes, and entries that it acknowledged. So it also takes a
/// new incarnation, whose replicas are let into their groups as learners.
package enum Rebuild {
    /// The tables are sound, and stay.
    case log
    case everything

    /// A node that finds damage while it runs leaves this file for its next start. It holds `log`,
    /// the name of a table, or nothing.
    static let mark: String = "REBUILD"

    /// Notes a failure that a rebuild cures.
    package static func note(_ failure: NodeFailure, in directory: String, seams: NodeSeams) {
        guard case .store(let failure) = failure else { return }
        var text = "log"
        if let file = failure.corruption?.file {
            text = String(file.split(separator: "/").last ?? "")
        } else {
            guard case .forgot = failure else { return }
        }
        let path = "\(directory)/\(mark)"
        // A table may turn out to be sound, so its name must not replace another finding.
        guard text == "log" || (try? seams.fileSystem.exists(path)) == false else { return }
        if (try? seams.fileSystem.replace(path, with: Array(text.utf8))) == nil, text == "log" {
            // Lost entries may not show again, and an empty mark fits on a full disk.
            try? seams.fileSystem.open(path, .create).close()
        }
        try? seams.fileSystem.syncDirectory(directory)
    }

    /// What the last run has asked for, and why. A table is read again first: the error may have
    /// passed, and one that strikes all nodes at once must not make them all give up their data.
    package static func noted(in directory: String, seams: NodeSeams) throws -> (
        Rebuild, why: String
    )? {
        let (files, path) = (seams.fileSystem, "\(directory)/\(mark)")
        guard try files.exists(path) else { return nil }
        let name = String(
            decoding: (try? files.contents(of: path, bytesMax: 64)) ?? [], as: UTF8.self)
        if name == "log" { return (.log, "it was found to lack entries that it had acknowledged") }
        guard let id = TableName.fileID(name) else {
            return (.everything, "its tables were found damaged")
        }
        // The start itself judges a table that does not open.
        guard let file = try? files.open("\(directory)/tree/\(name)", .read) else { return nil }
        defer { file.close() }
        func damage() -> TableError? {
            do {
                try TableReader.open(
                    file: file, fileID: id, cache: BlockCache(budgetBytes: 1 << 20)
                ).verify()
                return nil
            } catch {
                return error
            }
        }
        for _ in 0..<3 {
            guard damage()?.corruption?.found == TableError.readError else { break }
            files.waitForDevice()
        }
        guard let found = damage() else { return nil }
        guard case .corrupt = found else { throw found }
        return (.everything, "\(found)")
    }

    /// Removes the note of the last run.
    package static func forget(in directory: String, seams: NodeSeams) throws {
        guard try seams.fileSystem.exists("\(directory)/\(mark)") else { return }
        try seams.fileSystem.unlink("\(directory)/\(mark)")
        try seams.fileSystem.syncDirectory(directory)
    }

    /// The name of the folder that the files of an incarnation go to.
    package static func folder(of superblock: Superblock) -> String {
        "damaged-" + String(superblock.incarnation, radix: 16)
    }

    /// Takes a new incarnation, and puts the files where only people read them.
    package func begin(in directory: DataDirectory, seams: NodeSeams) throws {
        let (files, aside) = (seams.fileSystem, Self.folder(of: directory.superblock))
        var block = directory.superblock
        block.incarnation = seams.random.word() | 1
        // This comes first: a start that finds only a part of the files must not vote as before.
        try directory.rewrite(block)
        let apart = FolderLayout(of: directory.path, files).apart
        for folder in self == .log ? ["log"] : ["log", "tree"] {
            let source = "\(directory.path)/\(folder)"
            guard try files.exists(source) else { continue }
            let isApart = apart.contains(folder)
            let home = "\(isApart ? source : directory.path)/\(aside)"
            try files.setAside(source, in: isApart ? home : "\(home)/\(folder)")
            SideFolder(home, files).markSpare(for: block)
        }
        try Self.forget(in: directory.path, seams: seams)
    }
}
