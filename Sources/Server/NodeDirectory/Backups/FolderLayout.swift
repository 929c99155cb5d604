package import Platform

/// The folders of a data directory that are on other mounts. A node runs with them, but the ways
/// back rest on hard links and renames, which do not cross mounts.
package struct FolderLayout {
    /// EXDEV on Linux.
    private static let crossesMounts: DiskError.Reason = .system(18)

    /// New data begins without these folders, so they may be anywhere.
    static let emptiedInPlace: [String] = ["log", "search"]

    private let directory: String
    let apart: [String]

    package init(of directory: String, _ files: any FileSystem) {
        self.directory = directory
        apart = ["log", "tree", "blobs", "search"].filter { folder in
            do throws(DiskError) {
                let path = "\(directory)/\(folder)"
                if try files.device(path) != files.device(directory) { return true }
                // Two mounts may share a device, as a container's volumes do. Linux compares the
                // mounts before it looks for the file, so this asks without changing anything.
                try files.rename(path + "/.no-such-file", to: directory + "/.no-such-file")
                return false
            } catch {
                return error.reason == Self.crossesMounts
            }
        }
    }

    /// Throws if a folder with data is a link that leads nowhere, which is no loss yet.
    static func requireMounted(_ directory: String, _ files: any FileSystem) throws {
        for folder in try files.list(directory) where ["log", "tree", "blobs"].contains(folder) {
            do throws(DiskError) {
                _ = try files.device("\(directory)/\(folder)")
            } catch {
                guard error.reason == .notFound else { continue }
                throw StartFailure(
                    "\(directory)/\(folder) is a link that leads nowhere: mount its disk, or "
                        + "remove the link if that disk is lost")
            }
        }
    }

    /// What will not work, for the log of each start; nil if all will.
    package var warning: String? {
        let folders = apart.filter { !Self.emptiedInPlace.contains($0) }
        if folders.isEmpty { return nil }
        let commands =
            folders == ["blobs"]
            ? "'magpie rollback' refuses" : "repairs, 'magpie recover' and 'magpie rollback' refuse"
        return
            "\(finding(folders)). The node runs that way, but \(commands) to work across mounts. "
            + "Upgrades take no checkpoint, so make a backup before each. "
            + "See docs/operate/repairs.md"
    }

    /// Throws if a command would have to move one of these `names` from another mount.
    func requireTogether(_ names: [String]) throws {
        let folders = apart.filter { names.contains($0) && !Self.emptiedInPlace.contains($0) }
        if folders.isEmpty { return }
        throw StartFailure(
            "\(finding(folders)), and this command cannot replace data across mounts. Nothing "
                + "was changed. Copy all to one disk with 'cp -aL \(directory) NEW', and run this "
                + "on NEW; see docs/operate/repairs.md")
    }

    private func finding(_ folders: [String]) -> String {
        "\(directory) has \(folders.map { $0 + "/" }.joined(separator: ", ")) on another mount"
    }
}
