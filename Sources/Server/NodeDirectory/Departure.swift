import Backup
import NodeCore
package import Platform
import ShardStore

/// Clears the data directory of a node that has left its cluster in good order, since its machine
/// may go to strangers next. It deletes only what it knows by name, so backups, side copies and the
/// operator's own files stay.
package struct Departure {
    /// The file that keeps the emptied directory from starting a new server at the node's address.
    private static let mark: String = "REMOVED"
    /// The folders, each with the names that Magpie makes in it. A folder may be a link or a mount
    /// whose disk has other things too, even the backups.
    private static let secrets: [String: [String]] = [
        "keys": ["node.pem", "former-#.pem", "invitations", "generation", "oidc-secret"],
        "certificates": ["certificate.json", "attempts.json"],
    ]
    private static let data: [String: [String]] = [
        "log": ["#.log"],
        "tree": ["#.sst", "#.manifest", "CURRENT", "HISTORY", "MANIFEST-COPY", "SCRUB"],
        "blobs": ["#.volume", "#.upload", "#.index", "KEEP", "STRAYS", "VERIFIED"],
        "search": ["#"],
    ]
    private static let records: [String] = [
        Superblock.name, Superblock.copyName, Roster.file, StoreReader.logEndName,
        StoreReader.unpurgedName, SoleVoter.file, UpgradeCheckpoint.releaseFile, Rebuild.mark,
        DataDirectory.urlFile, "last-backup",
    ]

    private let directory: String
    private let files: any FileSystem

    package init(from directory: String, _ files: any FileSystem) {
        self.directory = directory
        self.files = files
    }

    /// Throws if the directory was cleared.
    package func requireNone() throws {
        guard (try? files.exists(path(Self.mark))) == true else { return }
        throw StartFailure(
            "the node of \(directory) was removed from its cluster, and has deleted its data. To "
                + "use this machine again, move the directory away")
    }

    /// Deletes the secrets, and the data if the other nodes have it. The node must be closed.
    /// Returns the paths of all else that may hold people's data.
    package func clear(isDataSafe: Bool) throws -> [String] {
        let lock = try DataDirectory.lock(directory, files)
        defer { lock.release() }
        try files.removeAll(path("operator-token"))
        var kept = try clear(Self.secrets)
        if isDataSafe {
            // The ballast goes first, to make room for the mark.
            for name in try files.list(directory) where name.hasPrefix("ballast") {
                try files.removeAll(path(name))
            }
            try files.replace(path(Self.mark), with: [])
            try files.syncDirectory(directory)
            for name in Self.records { try files.removeAll(path(name)) }
            kept += try clear(Self.data)
        }
        try files.syncDirectory(directory)
        let harmless =
            Self.records + Self.data.keys + Self.secrets.keys
            + [Self.mark, "LOCK", "lost+found", PlaceLedger.file, PlaceLedger.madeFile]
        return try (kept + files.list(directory).filter { !harmless.contains($0) }).sorted().map(
            path)
    }

    /// Returns what it has left in the folders.
    private func clear(_ folders: [String: [String]]) throws -> [String] {
        var kept: [String] = []
        for (folder, own) in folders where try files.exists(path(folder)) {
            for name in try files.list(path(folder)) where name != "lost+found" {
                if own.contains(Self.pattern(of: name)) {
                    try files.removeAll(path("\(folder)/\(name)"))
                } else {
                    kept.append("\(folder)/\(name)")
                }
            }
            try files.syncDirectory(path(folder))
            try? files.removeDirectory(path(folder))
        }
        return kept
    }

    /// A name without the ending of an unfinished file, and with `#` for the number that it has: an
    /// id of 16 hexadecimal digits, or one of up to three decimal digits.
    private static func pattern(of name: String) -> String {
        let whole = name.hasSuffix(".new") ? name.dropLast(4) : name[...]
        let (stem, start) = (
            whole.prefix { $0 != "." }, whole.hasPrefix("former-") ? "former-" : ""
        )
        let number = stem.dropFirst(start.count)
        let isNumber =
            number.count == 16 && number.allSatisfy(\.isHexDigit)
            || (1...3).contains(number.count) && number.allSatisfy(\.isNumber)
        return isNumber ? start + "#" + whole.dropFirst(stem.count) : String(whole)
    }

    private func path(_ name: String) -> String { "\(directory)/\(name)" }
}
