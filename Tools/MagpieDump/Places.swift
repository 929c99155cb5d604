import Bytes
import LSMTree
import Platform
import SortedTable

/// Finds the files that a path stands for: a file itself, or what lies anywhere under a directory.
struct Places {
    let fileSystem: any FileSystem

    init(_ fileSystem: any FileSystem = LinuxFileSystem()) {
        self.fileSystem = fileSystem
    }

    /// For commands that write into a data directory, perhaps as root.
    static var asOwner: Places { Places(LinuxFileSystem(inheritsOwner: true)) }

    /// Table files: the path itself when it is a file, or all `*.sst` under it.
    func tables(_ path: String) throws -> [String] {
        try files(path) { $0.hasSuffix(TableName.ending) }
    }

    /// Log segments: the path itself, or all `NNNNNNNNNNNNNNNN.log` under it.
    func segments(_ path: String) throws -> [String] {
        try files(path) { Self.id($0, ending: ".log") != nil }
    }

    /// The manifest at the path, or those that `CURRENT` files under it name.
    func manifests(_ path: String) throws -> [ManifestFile] {
        if let id = Self.id(Self.name(path), ending: ".manifest") {
            try expectExists(path)
            return [ManifestFile(fileSystem: fileSystem, directory: Self.directory(path), id: id)]
        }
        let trees = try files(path) { $0 == "CURRENT" }.map(Self.directory)
        return try trees.compactMap(currentManifest)
    }

    func currentManifest(in directory: String) throws -> ManifestFile? {
        try ManifestReader.currentID(fileSystem: fileSystem, directory: directory)
            .map { ManifestFile(fileSystem: fileSystem, directory: directory, id: $0) }
    }

    /// The last part of a path.
    static func name(_ path: String) -> String {
        path.split(separator: "/").last.map(String.init) ?? path
    }

    /// A path without its last part.
    static func directory(_ path: String) -> String {
        let parts = path.split(separator: "/", omittingEmptySubsequences: false).dropLast()
        return parts.isEmpty ? "." : parts.joined(separator: "/")
    }

    /// The number in a name of 16 hexadecimal digits and an ending.
    static func id(_ name: String, ending: String) -> UInt64? {
        name.hasSuffix(ending) ? Hex.decodeWord(name.dropLast(ending.count)) : nil
    }

    func has(_ path: String) -> Bool { (try? fileSystem.exists(path)) == true }

    /// Whether a data directory belongs to the library, and not to a node.
    func isLibrary(_ data: String) -> Bool { has(data + "/STORE") }

    /// Keeps a lack of rights from being taken for damage.
    func expectAccess(_ path: String) throws {
        for path in [path, path + "/SUPERBLOCK", path + "/STORE"] {
            do throws(DiskError) {
                try fileSystem.open(path, .read).close()
            } catch {
                guard error.reason == .denied else { continue }
                throw UsageMistake("you may not read \(path): run this as its owner")
            }
        }
    }

    func expectExists(_ path: String) throws {
        guard try fileSystem.exists(path) else { throw UsageMistake("there is no \(path)") }
    }

    /// The path itself when it is a file, or the files under it that are wanted by name.
    func files(_ path: String, _ isWanted: (String) -> Bool) throws -> [String] {
        try expectExists(path)
        guard let names = names(path) else { return [path] }
        return walk(path, names, isWanted)
    }

    private func walk(_ folder: String, _ names: [String], _ isWanted: (String) -> Bool) -> [String]
    {
        names.flatMap { name -> [String] in
            let path = folder.hasSuffix("/") ? folder + name : folder + "/" + name
            if isWanted(name) { return [path] }
            // What a node set aside is corrupt for certain; name it to look at it.
            if name.hasPrefix("damaged-") { return [] }
            // Nor are the checkpoint and the backups a part of what the node has now.
            if name.hasPrefix("before-upgrade") || name == "backups" { return [] }
            return walk(path, self.names(path) ?? [], isWanted)
        }
    }

    /// The names in a directory; nil when the path is not one.
    func names(_ path: String) -> [String]? {
        try? fileSystem.list(path)
    }

    /// Takes the lock that a node holds while it runs. A look alone makes no lock file.
    func lock(_ data: String, mustMake: Bool) throws -> (any DirectoryLock)? {
        let path = data + "/LOCK"
        guard try mustMake || fileSystem.exists(path) else { return nil }
        do {
            return try fileSystem.lock(path, note: "magpie-dump")
        } catch {
            if case .locked(let holder) = error.reason {
                throw UsageMistake("\(data) is in use by \(holder): stop it first")
            }
            // No node runs on a read-only mount.
            if error.reason == .readOnly, !mustMake { return nil }
            throw error
        }
    }
}
