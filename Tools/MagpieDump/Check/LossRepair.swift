import BlobStore
import Bytes
import ChatEngine
import LSMTree
import MagpieStore
import NodeDirectory
import Platform
import RaftCore
import Replication
import ShardStore
import SortedTable

/// The second half of `db repair`, once the manifest is sound: it goes on without what damaged
/// tables and a damaged log have lost.
struct LossRepair {
    let inspector: RepairInspector
    let wishes: RepairInspector.Wishes
    let judgement: Judgement
    let treePath: String
    /// The listed tables that have failed a full check.
    let damaged: Set<UInt64>
    /// This run has written the manifest, so no dry run has shown these losses.
    let followsManifest: Bool
    /// The rows show that a table is missing, although the new manifest does not list it.
    let isInconsistent: Bool
    /// An older log has replaced the node's own, so clients have seen entries that it lacks.
    let hasLostEntries: Bool

    private var report: Report { inspector.report }
    private var files: any FileSystem { inspector.places.fileSystem }
    private var data: String { judgement.data }
    private var keepsDoubtful: Bool { wishes.doubtful == .keep }

    /// - Parameter unlock: gives up the directory's lock, for a repair that takes its own.
    func run(unlock: () -> Void) throws {
        if try rewindsTree() { return }
        let tree = try readTree()
        defer { tree.close() }
        let tables = try TableRepair(tree, damaged: damaged)
        let log = try reader?.salvageLog(above: tree.installedState).0
        let doubtfulCount =
            try addHoles(of: tables) + (log.map(add) ?? 0) + addSends(in: log, behind: tables)
        let isLossless =
            tables.holes.isEmpty && log?.damage == nil && !isInconsistent && !hasLostEntries
        if isInconsistent {
            report.addCorrupt(
                file: treePath, expected: "rows that fit together", found: "that a table is missing"
            )
        }
        if let node = judgement.node, !isLossless, !node.isOnlyCopy, !wishes.isAlone {
            return inspector.addNext(
                "This node has peers, which have everything: start it, or start it with an empty "
                    + "directory. Only if they are all lost for good", data, "--alone")
        }
        if judgement.node != nil, damaged.isEmpty, isLossless, let fault = judgement.faults.last {
            return report.add(fault: fault, in: data)
        }
        guard hasConsent(doubtfulCount: doubtfulCount, isLossless: isLossless) else { return }
        if let node = judgement.node, !isLossless {
            try inspector.keepFiles(data)
            tree.close()
            unlock()
            return add(try NodeRepair(node, damaged: damaged, keepsDoubtful: keepsDoubtful))
        }
        let aside = try linkDamagedTables()
        try tables.write(keepsDoubtful: keepsDoubtful)
        if case .library(let library) = judgement.owner {
            try library.absorbLog(into: tree, withDoubtful: keepsDoubtful, aside: aside)
        }
        let end = inspector.end(aside, of: data, isSpare: isLossless)
        addRepaired("The damaged files are in \(aside); \(end)")
    }

    private var reader: StoreReader? {
        switch judgement.owner {
        case .node(let check): check.reader
        case .library(let library): library.reader(despiteDamage: true)
        case nil: nil
        }
    }

    private func readTree() throws -> Tree {
        if let reader { return try reader.readTree(despiteDamage: true) }
        var options = TreeOptions(keyspaces: KeySchema.all + [.store])
        options.opensDespiteDamage = true
        return try Tree.read(
            fileSystem: files, directory: treePath, options: options, scheduler: ThreadScheduler(),
            onFailure: { _ in })
    }

    /// Takes the tree back to a cut without the damaged tables, if the log has all their rows.
    private func rewindsTree() throws -> Bool {
        guard !damaged.isEmpty, let found = try? reader?.read(damaged: damaged) else {
            return false
        }
        defer { found.tree.close() }
        guard found.replayedDamage != nil else { return false }
        if hasConsent(doubtfulCount: 0, isLossless: true) {
            try found.tree.resume()
            addRepaired("The next start takes the rows of the damaged tables from the log")
        }
        return true
    }

    private func linkDamagedTables() throws -> String {
        let aside = try files.unusedRepairPath(in: treePath)
        try files.makeDirectory(aside)
        for name in damaged.map(TableName.make) where try files.exists("\(treePath)/\(name)") {
            try files.link("\(treePath)/\(name)", as: "\(aside)/\(name)")
        }
        try files.syncDirectory(aside)
        return aside
    }

    private func hasConsent(doubtfulCount: Int, isLossless: Bool) -> Bool {
        let state = followsManifest ? "Only the manifest was changed" : "Nothing was changed"
        let options = wishes.isAlone ? "--alone --write" : "--write"
        if doubtfulCount > 0, wishes.doubtful == nil {
            inspector.addNext(
                "\(state), and a recent backup may lose less. To keep what is doubtful, "
                    + "although erased text, old passwords or ended rights may come back with it",
                data, options + " --doubtful keep")
            inspector.addNext("To do without it", data, options + " --doubtful drop")
            return false
        }
        let isAnnounced =
            isLossless || isInconsistent || hasLostEntries || !followsManifest
            || wishes.doubtful != nil
        if wishes.writes, isAnnounced { return true }
        let choice = wishes.doubtful.map { " --doubtful \($0.rawValue)" } ?? ""
        inspector.addNext(
            isLossless
                ? "Nothing was changed, and no row is lost. To repair it"
                : "\(state), and a recent backup may lose less. To go on with the rest",
            data, options + choice)
        return false
    }

    // MARK: Lines

    /// Returns the number of doubtful rows.
    private func addHoles(of tables: TableRepair) throws -> Int {
        try tables.holes.reduce(0) { sum, hole in
            var count = 0
            try tables.visitDoubtfulRows(in: hole) { _ in count += 1 }
            let number = hole.keyspace.rawValue
            let bounds = [hole.lower, hole.upper].map { describe(bound: $0, in: hole.keyspace) }
            report.addCorrupt(
                file: hole.file,
                expected:
                    "its \(KeyText.keyspaceName(number)) rows from \(bounds[0]) to \(bounds[1])",
                found: "them lost")
            addDoubtful(count, "older rows there, which the lost ones may have replaced")
            return sum + count
        }
    }

    /// Returns the number of doubtful entries.
    private func add(_ log: SalvagedLog) -> Int {
        guard let damage = log.damage else { return 0 }
        guard inspector.places.has(treePath + "/CURRENT") else {
            report.addCorrupt(
                file: treePath, expected: "the tables",
                found: "none. ALL DATA IS LOST but for the log's rest: mount their disk, "
                    + "or restore a backup")
            return log.doubtful.values.joined().count
        }
        report.add(fault: damage, in: data)
        let (sound, doubtful) = (
            log.entries.values.joined().count, log.doubtful.values.joined().count
        )
        report.add(
            "log",
            "  The tables stay, and \(sound) entries of the log follow on them. Later changes that "
                + "only the damaged part held are lost, erasures too.",
            ["entries": sound])
        addDoubtful(
            doubtful, "entries behind a gap, whose edits and erasures may miss their message")
        return doubtful
    }

    /// Returns the number of doubtful messages.
    private func addSends(in log: SalvagedLog?, behind tables: TableRepair) throws -> Int {
        guard judgement.node != nil, let log else { return 0 }
        let count = try log.entries.values.reduce(0) {
            try $0 + DoubtfulSends(in: $1.commands, gaps: RowGaps(tables)).count
        }
        addDoubtful(count, "messages in the log, which later edits and erasures may now miss")
        return count
    }

    private func describe(bound: [UInt8], in keyspace: Keyspace) -> String {
        // A bound may be the successor of a key. One that does not decode may hold a secret.
        let key = [bound, bound.dropLast()].first {
            keyspace == .store || DecodedKey(keyspace, $0) != nil
        }
        return inspector.keys.describe(
            key ?? Array(bound.prefix(KeySchema.partitionBytes + 1)), keyspace: keyspace.rawValue)
    }

    private func addDoubtful(_ count: Int, _ what: String) {
        if count == 0 { return }
        report.add("doubtful", "  doubtful: \(count) \(what)", ["count": count, "what": what])
    }

    private func add(_ repair: NodeRepair) {
        for line in repair.denials { report.add("denied", "  lost: \(line)", ["what": line]) }
        let list =
            repair.losses.isEmpty
            ? "" : "\(repair.aside)/LOSSES lists what is lost, and what to do. "
        addRepaired(
            list + (repair.hasNewKey ? "Everybody must sign in again. " : "")
                + "The old files are in \(repair.aside); "
                + inspector.end(repair.aside, of: data, isSpare: false))
    }

    private func addRepaired(_ words: String) {
        report.add("repaired", "repaired: \(data). \(words)", ["directory": data, "text": words])
    }
}
