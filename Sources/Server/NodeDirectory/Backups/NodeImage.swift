import ChatEngine
import ChatModel
import LSMTree
import NodeCore
import Platform
import RecordLog
import Replication
import ShardStore
import SortedTable

/// The rows of a stopped node with all that its log holds applied, in a copy: opening tables
/// writes to them, and the original must stay as it is. Everything blocks.
final class NodeImage {
    let superblock: Superblock
    let formation: Formation
    let seed: Seed
    let replay: Seed.Replay
    /// Messages that were ever sent, as far as the node knows.
    let messageCount: UInt64
    /// The time of the newest entry in a conversation; 0 without any.
    let lastMs: Milliseconds
    private let source: String
    private let tables: [String]
    /// Set if the log has lost its end, or is missing.
    let logDamage: String?
    private let files: any FileSystem

    /// Copies the data directory `source` to `path`, and reads it.
    init(of source: String, at path: String, seams: NodeSeams) throws {
        (self.source, files) = (source, seams.fileSystem)
        superblock = try Superblock.read(source + "/SUPERBLOCK", files)
        let check = try StartCheck(source, superblock, isOnlyCopy: true, seams: seams)
        formation = check.formation
        do {
            try FolderImage.make(of: ["tree"], in: source, at: path, files)
        } catch {
            if error.reason == .noSpace { throw NoRoom(directory: source) }
            throw error
        }
        try files.makeDirectory(path + "/tree")
        tables = try files.list(path + "/tree")
        do {
            let seed = try Seed(path, dataShards: formation.dataShards, seams: seams)
            do {
                let (log, known) = try check.reader.salvageLog(above: seed.tree.installedState)
                // Going on would drop entries or tables that a repair can use.
                let isMissing = try files.listIfPresent(source + "/log").isEmpty
                let hasOrphans = seed.tree.foundUnlistedTables
                if let damage = log.damage, !log.doubtful.isEmpty || hasOrphans && !isMissing {
                    throw damage
                }
                let wasUsed = log.damage != nil || hasOrphans && seed.tree.installedState == nil
                logDamage =
                    isMissing && wasUsed ? "\(source)/log is missing" : log.damage?.description
                replay = try seed.replay(log, above: known)
                (messageCount, lastMs) = try seed.rows.messages()
            } catch {
                seed.close()
                throw error
            }
            self.seed = seed
        } catch {
            throw StartFailure("\(error)".replacing(path, with: source))
        }
    }

    /// The disk is too full to look at a directory, which says nothing about its data.
    struct NoRoom: Error, CustomStringConvertible {
        let directory: String

        var description: String {
            "the disk of \(directory) has no room for a copy of its manifest: make room, as by "
                + "deleting the file ballast, and run this again"
        }
    }

    func close() { seed.close() }

    /// Whether the cluster spreads its files, and some belong on other nodes only.
    var hasPartOfFiles: Bool {
        guard let map = try? seed.rows.queries.cluster.clusterMap() else { return false }
        return map.replicaSets.contains { !map.isHolder(superblock.number, of: $0.firstSlot) }
    }

    /// The nodes of the cluster, ascending.
    func members() throws -> [NodeNumber] {
        if let map = try seed.rows.queries.cluster.clusterMap() {
            return map.nodes.map(\.number).sorted()
        }
        return replay.members.union(formation.founders.map(\.number)).sorted()
    }

    /// Reads every table whole, and returns a sentence for each fault. `progress` is told the bytes
    /// of each table.
    func damage(progress: (UInt64) -> Void) throws -> [String] {
        var faults = logDamage.map { [$0] } ?? []
        for shard in replay.emptyShards where seed.shards.founder(of: shard) != shard {
            faults.append(
                "\(source) missed the split that made shard \(shard), "
                    + "and has only a part of its rows"
            )
        }
        let cache = BlockCache(budgetBytes: 1 << 20)
        for name in tables {
            // A table that is gone was an orphan, or a merge has read it.
            guard let id = TableName.fileID(name),
                try files.exists("\(seed.directory)/tree/\(name)")
            else { continue }
            let file = try files.open("\(source)/tree/\(name)", .read)
            defer { file.close() }
            progress(try file.size())
            do {
                try TableReader.open(file: file, fileID: id, cache: cache).verify()
            } catch {
                faults.append("\(error)")
            }
        }
        return faults
    }
}
