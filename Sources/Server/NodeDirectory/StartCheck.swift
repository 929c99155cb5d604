import ChatEngine
package import ChatModel
package import LSMTree
package import NodeCore
import Platform
package import RaftCore
import RecordLog
import Replication
package import ShardStore
import SortedTable

/// What a node demands of its tables and its log before it changes any file, and what follows when
/// they fail. The start, `db check` and `db repair` all ask here. Everything blocks.
package struct StartCheck {
    /// The shards of the cluster's founding, as they are placed on this node.
    package let placements: [ShardPlacement]
    /// Whether no other node is known to have this node's data, so that it cannot be rebuilt.
    package let isOnlyCopy: Bool
    /// What the cluster's nodes agreed on when it began.
    package let formation: Formation
    let directory: String
    let superblock: Superblock
    let seams: NodeSeams

    /// For a node that belongs to a cluster.
    package init(_ directory: String, _ superblock: Superblock, isOnlyCopy: Bool, seams: NodeSeams)
        throws(StartFailure)
    {
        guard let formation = superblock.formation else {
            throw StartFailure("\(directory) never belonged to a cluster, and holds nothing")
        }
        self.directory = directory
        self.superblock = superblock
        self.formation = formation
        self.isOnlyCopy = isOnlyCopy
        self.seams = seams
        // Founders begin with all founders as voters. A later node begins outside, and is let in.
        let own = Formation.Founder(number: superblock.number, incarnation: superblock.incarnation)
        let voters = formation.founders.contains(own) ? formation.founders : []
        placements = ShardMap(dataShards: formation.dataShards).all.map { shard in
            func replica(_ node: Formation.Founder) -> ReplicaID {
                ReplicaName.replica(of: shard, node: node.number, incarnation: node.incarnation)
            }
            return ShardPlacement(
                shard: shard, replica: replica(own),
                configuration: Configuration(voters: voters.map(replica)),
                isTimed: shard != ShardMap.meta)
        }
    }

    /// For a tool, which knows only the directory. Nil if the node has never stored anything.
    package init?(_ directory: String, seams: NodeSeams) throws {
        try FolderLayout.requireMounted(directory, seams.fileSystem)
        try UpgradeCheckpoint.requireNoInterruption(in: directory, seams.fileSystem)
        guard let superblock = try Superblock.find(in: directory, seams.fileSystem),
            superblock.formation != nil
        else { return nil }
        let isSole = SoleVoter(directory, superblock, seams.fileSystem).isTrue
        try self.init(directory, superblock, isOnlyCopy: isSole, seams: seams)
    }

    /// Whether `SUPERBLOCK` is sound. If not, a start writes it again.
    package var isSuperblockWhole: Bool { superblock.isWhole(in: directory, seams.fileSystem) }

    /// Whether a replica is one that this node has or once had.
    package func isOwn(_ replica: ReplicaID) -> Bool {
        ReplicaName.node(of: replica) == superblock.number
    }

    /// The options that bear on the judgement. A node adds its sizes.
    package var options: ShardStoreOptions {
        var options = ShardStoreOptions(tree: TreeOptions(keyspaces: KeySchema.all))
        let founding = ShardMap(dataShards: formation.dataShards)
        options.scheme = ShardScheme(
            read: { try founding.read(in: $0) }, ranges: { $0.ranges(of: $1) })
        options.scheme.stub = { ShardMap.stub(of: $0, with: $1) }
        options.tree.opensDespiteDamage = isOnlyCopy
        return options
    }

    /// Reads the files as a start does.
    package var reader: StoreReader {
        StoreReader(
            fileSystem: seams.fileSystem, directory: directory, scheduler: seams.scheduler,
            options: options, shards: placements, isOwn: isOwn)
    }

    /// Throws unless the node can work with what was read. Returns the highest level of its shards.
    @discardableResult
    package func accept(_ found: RecoveredStore, newest: ShardLevel = .newest) throws -> ShardLevel
    {
        if found.log.isForeign, found.positions.first?.generation == 0 {
            throw ShardStoreError.log(
                .corrupt(
                    file: directory + "/log",
                    expected: "the log of the node that SUPERBLOCK names", found: "another's"))
        }
        let quarantined = found.tree.statistics.quarantined
        // Every command and every token needs these rows.
        if let table = quarantined.first(where: { $0.keyspace == "meta" }) {
            throw table.corruption
        }
        let held = found.owners.map.all.filter { !found.owners.vacant.contains($0) }
        let level =
            try held.map { try ChatQueries(found.rows).cluster.level(of: UInt16($0)) }.max()
            ?? .first
        // An older program must not go on with rows that it takes for something else.
        guard level <= newest else { throw StartFailure("\(directory): \(LaterRelease())") }
        // An entry that needs a damaged table would stop the node after it had begun to write.
        if !quarantined.isEmpty { _ = try tryReplay(found) }
        try found.requireNoNewerTables { try tryReplay(found) }
        return level
    }

    /// Keeps the tables with rows that the log lacks, and returns their folder if there are any.
    ///
    /// A node with other voters cannot refuse such tables: it applies entries that a majority has
    /// synced before it has synced them itself, so a crash may leave them.
    package func keepNewerTables(of found: RecoveredStore) throws -> String? {
        if found.isOnlyVoter { return nil }
        let tables = try found.tablesBeyondLog { (try? tryReplay(found)) ?? 0 }
        return tables.isEmpty ? nil : try found.tree.keep(tables)
    }

    /// Replays the log in memory, and returns the number of rows that it writes.
    private func tryReplay(_ found: RecoveredStore) throws -> UInt64 {
        let trial = try reader.readTree(despiteDamage: true, before: found.lostTables)
        defer { trial.close() }
        let before = trial.lastSequence
        try found.replay(into: trial)
        return trial.lastSequence - before
    }

    /// What the node fetches from its peers after this error; nil if that is no remedy.
    package func rebuild(after error: any Error) -> Rebuild? {
        if isOnlyCopy { return nil }
        switch ShardStoreError.wrapping(error) as? ShardStoreError {
        case .log(let cause) where cause.isDamage: return .log
        case .tree(let cause) where cause.isDamage: return .everything
        default: return nil
        }
    }

    /// The message of a start that fails: what is wrong, and what helps.
    package static func explain(_ error: any Error, in directory: String) -> StartFailure {
        if let failure = error as? StartFailure { return failure }
        if let disk = DiskError.behind(error), !disk.isUnreadable {
            switch disk.reason {
            case .denied:
                return StartFailure(
                    "\(error). The files of \(directory) must belong to the user who runs the "
                        + "server, also after it was started by root: chown -R USER: \(directory)")
            case .noSpace:
                return StartFailure(
                    "\(error). The disk of \(directory) is full; nothing was lost: "
                        + "\(DiskError.remedy(for: disk)) and start again")
            default:
                return StartFailure(
                    "\(error). Nothing was lost: \(DiskError.remedy(for: disk)) and start again")
            }
        }
        let folder = directory.shellWord
        var remedy = "`magpie-dump db repair \(folder)` shows what is left, and how to go on"
        if case .log = error as? ShardStoreError {
            remedy +=
                ". So does `magpie recover --data \(folder)`, if only the log's end is lost"
        }
        return StartFailure("\(error). Nothing that holds data was removed or repaired: \(remedy)")
    }
}

extension RecoveredStore {
    /// Applies the log's entries, decided or not, to the memory of a tree that is not resumed.
    package func replay(into tree: Tree) throws {
        let (rows, entries) = (OfflineRows(tree, shards: owners.map), log.entries)
        for position in positions where !position.isVacant {
            try rows.replay(entries[position.shard, default: []].commands, of: position.shard)
        }
    }
}

extension [RaftCore.Entry] {
    /// The payloads of those entries that are batches of commands.
    package var commands: [[UInt8]] { filter { $0.kind == .command }.map(\.payload) }
}
