import Backup
import ChatEngine
import ChatModel
import NodeCore
import Platform
import Replication
import ShardStore

/// What the later copies of a server's data know, for a restore, a rollback or a repair that goes
/// back to older rows. Whatever they have erased, withdrawn or protected stays so.
///
/// Within a line of history, the copy that has come furthest speaks for each shard, and earlier
/// ones fill its gaps. Later lines are followed after that, since they may have begun before the
/// older rows and lack some of them. Everything blocks.
struct Hindsight {
    /// The older rows' server and line of history.
    struct Line {
        let key: [UInt8]
        let epoch: UInt64
    }

    /// What the copies of one line know.
    struct Knowledge {
        var closures: Closures
        /// What earlier copies knew, if the one that has come furthest may lack any of it.
        var earlier: [Closures] = []
        var erasures = Erasures()
        /// Why directories or backups cannot tell everything.
        var faults: [String] = []
        /// Whether whole directories have shown every shard.
        var isComplete = false
        /// The shards that only other nodes have.
        var lacking: [ShardID] = []
        /// Nothing that was withdrawn up to then is missing.
        var knownUntilMs: Milliseconds = 0
    }

    private struct Backup {
        let manifest: BackupManifest
        let repository: Repository
    }

    /// The backup from which the older rows came, if they did.
    var origin: BackupManifest?
    /// False if the older rows have lost their stamps, so that no backup can be placed after them.
    var knowsProgress = true
    /// False if the caller has a remedy of its own for the changes that a directory has lost.
    var deniesInDoubt = true
    /// The highest epoch that clients have seen.
    private(set) var newestEpoch: UInt64
    private let rows: OfflineRows
    private let line: Line
    private let seams: NodeSeams
    /// By epoch, and newest first.
    private var backups: [UInt64: [Backup]] = [:]
    private var directories: [UInt64: [StartCheck]] = [:]
    /// Why directories of this server cannot even tell their line.
    private var unreadable: [String] = []

    init(on rows: OfflineRows, of line: Line, seams: NodeSeams) {
        (self.rows, self.line, self.seams, newestEpoch) = (rows, line, seams, line.epoch)
    }

    // MARK: Finding copies

    /// Adds the backups of a place that were made after `first`.
    mutating func add(_ repository: Repository, after first: BackupName? = nil) throws {
        for name in try repository.backups() where first.map({ name > $0 }) ?? true {
            guard let found = try repository.origin(of: name), isLater(found.key, found.epoch)
            else { continue }
            let backup = Backup(manifest: try repository.manifest(name), repository: repository)
            backups[found.epoch, default: []].insert(backup, at: 0)
        }
    }

    /// Adds the backups that a node has made on its own machine, unless they need a passphrase.
    mutating func addBackups(of directory: String) {
        let noted = PlaceLedger(in: directory, files: seams.fileSystem).records.map(\.address)
        for path in Set(noted.filter { $0.hasPrefix("/") } + [directory + "/backups"]).sorted() {
            let store = DirectoryStore(path, files: seams.fileSystem)
            try? add(Repository(store, passphrase: nil, isWriting: false, random: seams.random))
        }
        backups = backups.mapValues {
            $0.sorted { $0.manifest.origin.atMs > $1.manifest.origin.atMs }
        }
    }

    /// Adds a data directory. False if it is none of this server, or is from an earlier line.
    mutating func add(directory: String) throws -> Bool {
        guard let superblock = try Superblock.find(in: directory, seams.fileSystem),
            let formation = superblock.formation, isLater(formation.key, formation.epoch)
        else { return false }
        let check = try StartCheck(directory, superblock, isOnlyCopy: true, seams: seams)
        directories[formation.epoch, default: []].append(check)
        return true
    }

    /// Notes a directory that is known to be later, although nothing in it can be read.
    mutating func add(unreadable reason: String) { unreadable.append(reason) }

    private mutating func isLater(_ key: [UInt8], _ epoch: UInt64) -> Bool {
        guard key == line.key, epoch >= line.epoch else { return false }
        newestEpoch = max(newestEpoch, epoch)
        return true
    }

    // MARK: Reading them

    /// What each line knows, oldest first. The rows must not be compacted while that is kept.
    func read() throws -> [Knowledge] {
        let epochs = Set(backups.keys).union(directories.keys).union([newestEpoch])
        return try epochs.sorted().map(read)
    }

    private func read(_ epoch: UInt64) throws -> Knowledge {
        var known = Knowledge(closures: Closures(against: rows))
        var reached = epoch == line.epoch ? try rows.progress() : [:]
        let copies = readDirectories(of: epoch, into: &known)
        // A rollback has no use for backups that are older than the present data.
        if origin != nil || !known.isComplete { try readBackups(of: epoch, &reached, into: &known) }
        // Among equals, one that knows more splits has the last word, and then a whole one.
        func rank(_ copy: LaterCopy) -> Int {
            2 * copy.map.all.count + (copy.damage == nil ? 1 : 0)
        }
        for copy in copies.sorted(by: { rank($0) < rank($1) }) {
            let shards = take(copy, copy.held, &reached) {
                copy.hasLostChanges ? $0 > $1 : $0 >= $1
            }
            if copy.hasLostChanges, !shards.isEmpty { known.earlier.append(known.closures) }
            known.closures.supersede(by: copy.closures, in: shards, of: copy.map)
            known.erasures.formUnion(copy.erasures)
            if known.isComplete {
                known.knownUntilMs = max(known.knownUntilMs, copy.closures.lastMs)
            }
        }
        let isUnreadable = copies.count < directories[epoch, default: []].count
        if epoch == newestEpoch { known.faults += unreadable }
        if !known.isComplete, deniesInDoubt,
            isUnreadable || copies.contains(where: \.hasLostChanges)
                || epoch == newestEpoch && !unreadable.isEmpty
        {
            try known.closures.doubtAll()
        }
        return known
    }

    private func readDirectories(of epoch: UInt64, into known: inout Knowledge) -> [LaterCopy] {
        var copies: [LaterCopy] = []
        for check in directories[epoch, default: []] {
            var fault: String?
            // A server that still runs may replace files while they are opened.
            for _ in 0..<3 {
                do {
                    copies.append(try LaterCopy(check, against: rows))
                    fault = copies.last?.damage
                    break
                } catch {
                    fault = "\(error)"
                }
            }
            if let fault { known.faults.append("\(check.directory): \(fault)") }
        }
        let all = Set(copies.flatMap(\.map.all))
        known.lacking = all.subtracting(copies.flatMap(\.held)).sorted()
        let whole = copies.filter { $0.damage == nil }.flatMap(\.held)
        known.isComplete = !all.isEmpty && all.isSubset(of: whole)
        return copies
    }

    /// Reads from the newest backup back to one that is whole.
    private func readBackups(
        of epoch: UInt64, _ reached: inout [ShardID: Closures.Progress],
        into known: inout Knowledge
    ) throws {
        var copies: [LaterCopy] = []
        for backup in backups[epoch, default: []] {
            let copy = try LaterCopy(
                backup.manifest, in: backup.repository, against: rows, from: origin)
            copies.insert(copy, at: 0)
            guard let damage = copy.damage else {
                known.knownUntilMs = backup.manifest.origin.atMs
                break
            }
            known.faults.append(damage)
        }
        for copy in copies {
            known.erasures.formUnion(copy.erasures)
            let ahead = take(copy, Array(copy.closures.progress.keys), &reached) { $0 > $1 }
            // A backup is known to be later than another by its number.
            let shards = origin != nil ? Set(rows.shards.all) : knowsProgress ? ahead : []
            known.closures.supersede(by: copy.closures, in: shards, of: copy.map)
        }
    }

    /// The shards in which a copy has come far enough. They have reached that point from now on.
    private func take(
        _ copy: LaterCopy, _ candidates: [ShardID], _ reached: inout [ShardID: Closures.Progress],
        if isEnough: (Closures.Progress, Closures.Progress) -> Bool
    ) -> Set<ShardID> {
        var shards: Set<ShardID> = []
        for shard in candidates {
            guard let progress = copy.closures.progress[shard],
                isEnough(progress, reached[shard] ?? (0, 0))
            else { continue }
            reached[shard] = progress
            shards.insert(shard)
        }
        return shards
    }
}

extension [Hindsight.Knowledge] {
    /// Carries all of it into the older rows, and returns how many messages it has erased.
    @discardableResult
    func enforce(in rows: OfflineRows, _ wishes: Closures.Wishes, _ report: inout Closures.Report)
        throws -> Int
    {
        var (count, wishes) = (0, wishes)
        for (place, known) in enumerated() {
            if wishes.isErasing, known.erasures != Erasures() {
                count += try rows.enforce(known.erasures)
                report.hasErased = true
            }
            wishes.isNewest = false
            for closures in known.earlier { try closures.enforce(in: rows, wishes, &report) }
            wishes.isNewest = place == indices.last
            try known.closures.enforce(in: rows, wishes, &report)
        }
        return count
    }
}
