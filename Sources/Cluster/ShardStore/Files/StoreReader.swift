import ClusterModel
package import LSMTree
package import Platform
package import RaftCore
import RecordLog
package import Replication
import SortedTable

/// Reads the tree in `DIR/tree` and the log in `DIR/log`, and changes no file. Everything blocks.
package struct StoreReader {
    /// The bookmark of the log's end. It lies outside `log`, so that it outlives that folder.
    package static let logEndName: String = "LOG-END"
    /// The bookmark of the oldest erasure that is not purged, in the store's directory.
    package static let unpurgedName: String = "UNPURGED"

    private let fileSystem: any FileSystem
    private let directory: String
    private let scheduler: any Scheduler
    private var options: ShardStoreOptions
    private let shards: [ShardPlacement]
    private let isOwn: (ReplicaID) -> Bool
    private let isCheckpoint: Bool
    /// These three matter only to a store that will run.
    var fileLane: (any Lane)?
    var onTreeFailure: @Sendable (TreeError) -> Void = { _ in }
    var onTreeCorruption: @Sendable (TreeError) -> Void = { _ in }

    /// - Parameters:
    ///   - shards: the shards placed here.
    ///   - isOwn: true for replica ids that this node ever had. Tables of a former incarnation,
    ///     whose log could not be trusted any more, are a start for the present one: rows are
    ///     decided.
    ///   - isCheckpoint: a tree alone is opened, whose log is elsewhere; else a log that is gone is
    ///     corruption.
    package init(
        fileSystem: any FileSystem, directory: String, scheduler: any Scheduler,
        options: ShardStoreOptions, shards: [ShardPlacement],
        isOwn: @escaping (ReplicaID) -> Bool = { _ in false }, isCheckpoint: Bool = false
    ) {
        self.fileSystem = fileSystem
        self.directory = directory
        self.scheduler = scheduler
        self.options = options
        self.shards = shards
        self.isOwn = isOwn
        self.isCheckpoint = isCheckpoint
        self.options.tree.copiesManifest = true
        self.options.replication.log.bookmark = Bookmark(
            fileSystem, "\(directory)/\(Self.logEndName)", owner: shards.map(\.replica).min() ?? 0)
    }

    /// Judges the files. A read error counts only if it lasts, since it may cost a node its data.
    ///
    /// - Parameter damaged: tables that open, and have failed a full check.
    /// - Throws: ``ShardStoreError``.
    package func read(damaged: Set<UInt64> = []) throws -> RecoveredStore {
        for _ in 0..<3 {
            do {
                let found = try readOnce(damaged)
                guard found.tree.statistics.quarantined.contains(where: \.corruption.isReadError)
                else { return found }
                found.tree.close()
            } catch let error as ShardStoreError where error.isReadError {
                // The last try throws it.
            }
            fileSystem.waitForDevice()
        }
        return try readOnce(damaged)
    }

    private func readOnce(_ damaged: Set<UInt64>) throws -> RecoveredStore {
        let tree = try readTree(despiteDamage: options.tree.opensDespiteDamage)
        let lost = damaged.union(tree.damagedTables.map(\.fileID))
        guard !lost.isEmpty, var earlier = try? readCut(of: tree, before: lost) else {
            return try joinLog(to: tree)
        }
        earlier.replayedDamage = tree.damagedTables.map(\.error)
        earlier.lostTables = lost
        tree.close()
        return earlier
    }

    /// The store as of the last cut without the lost tables, if the log has all entries since.
    private func readCut(of tree: Tree, before lost: Set<UInt64>) throws -> RecoveredStore? {
        let wanted = try CutStateFormat.decode(tree.installedState ?? [])
        let earlier = try joinLog(to: readTree(despiteDamage: false, before: lost))
        let entries = earlier.log.entries
        let reachesAll = wanted.allSatisfy { position in
            earlier.positions.contains(position)
                || entries[position.shard, default: []].contains {
                    $0.index == position.index && $0.term == position.term
                }
        }
        if reachesAll { return earlier }
        earlier.tree.close()
        return nil
    }

    /// The tree alone. The caller closes it.
    package func readTree(despiteDamage: Bool, before lost: Set<UInt64> = [])
        throws(ShardStoreError) -> Tree
    {
        var options = options.tree
        options.opensDespiteDamage = despiteDamage
        do {
            return try Tree.read(
                fileSystem: fileSystem, directory: directory + "/tree", options: options,
                scheduler: scheduler, before: lost, onFailure: onTreeFailure,
                onCorruption: onTreeCorruption)
        } catch {
            throw .tree(error)
        }
    }

    /// What is left of the log above the cut with this state, and the positions of that cut. It
    /// reads no rows, so it works whatever tables are damaged.
    package func salvageLog(above state: [UInt8]?) throws -> (SalvagedLog, [ShardPosition]) {
        let known = try state.map(CutStateFormat.decode) ?? []
        // A child has the replica id of its founder.
        let children = known.filter { child in !shards.contains { $0.shard == child.shard } }
            .compactMap { child in
                known.first { $0.replica == child.replica }.flatMap {
                    placement(of: child.shard, like: $0.shard)
                }
            }
        let (positions, options) = try positions(of: shards + children, in: state)
        let log = try SalvagedLog(
            fileSystem, directory + "/log", groups: positions.map(\.groupStart), options: options)
        return (log, positions)
    }

    /// Closes the tree if the two do not belong together.
    private func joinLog(to tree: Tree) throws -> RecoveredStore {
        do {
            let owners = try readOwners(tree)
            let children = owners.map.splits.filter(\.isFinished).compactMap {
                placement(of: $0.child, like: owners.map.founder(of: $0.child))
            }
            let (positions, options) = try positions(of: shards + children, in: tree.installedState)
            owners.vacate(positions.filter(\.isVacant).map(\.shard), under: owners.map)
            return RecoveredStore(
                tree: tree, owners: owners, positions: positions,
                log: try readLog(tree, positions, options))
        } catch {
            tree.close()
            throw ShardStoreError.wrapping(error)
        }
    }

    /// Reads the log, and refuses a tree whose unlisted tables may hold what the log lacks. The
    /// tree gets the blame, so that a node which is rebuilt sets these tables aside.
    private func readLog(_ tree: Tree, _ positions: [ShardPosition], _ options: ReplicatorOptions)
        throws -> RecoveredLog
    {
        let path = directory + "/log"
        do {
            let log = try RecoveredLog(
                fileSystem, path, groups: positions.map(\.groupStart), options: options,
                fileLane: fileLane)
            guard log.isNew, tree.installedState == nil, tree.foundUnlistedTables else {
                return log
            }
        } catch {
            // Damage inside a segment names that segment. A gap names the whole log.
            guard error.corruption?.file == path, try !fileSystem.listIfPresent(path).isEmpty
            else { throw error }
            let current = directory + "/tree/CURRENT"
            guard try fileSystem.exists(current) else {
                throw TreeError.corrupt(
                    file: current, expected: "the tree that the log continues",
                    found: "neither a manifest nor tables")
            }
            guard tree.foundUnlistedTables else { throw error }
        }
        throw TreeError.corrupt(
            file: directory + "/tree", expected: "a manifest that reaches up to the log",
            found: "one that ends earlier, and tables that it does not list")
    }

    private func readOwners(_ tree: Tree) throws(ShardStoreError)
        -> SlotOwners
    {
        do {
            return try SlotOwners(tree, options.scheme)
        } catch {
            throw (error as? TreeError).map(ShardStoreError.tree)
                ?? .foreign("the table of slots cannot be read: \(error)")
        }
    }

    /// A child without a position waits outside its group until it gets a snapshot.
    private func placement(of child: ShardID, like founder: ShardID) -> ShardPlacement? {
        shards.first { $0.shard == founder }.map {
            ShardPlacement(
                shard: child, replica: $0.replica, configuration: Configuration(voters: []))
        }
    }

    /// How far each shard is in the cut with this state, and what that demands of the log.
    private func positions(of shards: [ShardPlacement], in state: [UInt8]?)
        throws(ShardStoreError) -> ([ShardPosition], ReplicatorOptions)
    {
        var options = options.replication
        let shards = shards.sorted { $0.shard < $1.shard }
        var positions = shards.map {
            ShardPosition(
                shard: $0.shard, replica: $0.replica, configuration: $0.configuration)
        }
        guard let state else { return (positions, options) }
        guard let known = try? CutStateFormat.decode(state) else {
            throw .foreign("\(directory)/tree: the manifest's cut state does not decode")
        }
        for position in known {
            guard
                let place = shards.firstIndex(where: {
                    $0.shard == position.shard
                        && ($0.replica == position.replica || isOwn(position.replica))
                })
            else {
                throw .foreign(
                    "\(directory)/tree speaks of shard \(position.shard) as replica "
                        + "\(position.replica), which this node is not")
            }
            let replica = positions[place].replica
            // Before its first entry a group is as its placement says.
            if position.index > 0 {
                positions[place] = position
                // Every store that was open left a segment.
                if position.replica == replica { options.log.mayBeNew = isCheckpoint }
            }
            if position.isVacant { positions[place] = position }
            positions[place].generation = position.generation
            positions[place].replica = replica
        }
        return (positions, options)
    }
}
