import BlobStore
import Bytes
import ChatEngine
import ChatModel
import LSMTree
import NodeDirectory
import Platform
import RaftCore
import Replication
import ShardStore
import SortedTable

/// `db repair`: says what a repair would do, and does it when it is told to. It mends the manifest
/// first, and then hands over to a ``LossRepair``.
struct RepairInspector {
    /// Where the list of tables comes from.
    enum Source: String, CaseIterable {
        case automatic = "auto"
        case manifest, tables
    }

    /// What becomes of rows and entries that lost ones may have overtaken.
    enum Doubtful: String, CaseIterable {
        case keep, drop
    }

    /// What the caller wants.
    struct Wishes {
        var source = Source.automatic
        /// False: only say what would be done.
        var writes = false
        /// File ids of tables to leave out.
        var leftOut: Set<UInt64> = []
        /// Make positions of what the log says when the manifest's are lost or do not join on.
        var takesPositionsFromLog = false
        var doubtful: Doubtful?
        /// The node's peers are lost for good.
        var isAlone: Bool = false
    }

    let places: Places
    let report: Report
    var keys = KeyText()

    /// The whole of it, for one data directory.
    func repair(_ path: String, _ wishes: Wishes) throws {
        let (tree, data) = try directories(path)
        let lock = try places.lock(data, mustMake: wishes.writes)
        defer { lock?.release() }
        var judgement = Judgement(of: data, places)
        if judgement.owner == nil, let fault = judgement.faults.last {
            return report.add(fault: fault, in: data)
        }
        let repair = try TreeRepair(fileSystem: places.fileSystem, directory: tree) {
            ProgressLine.show("reading tables", $0, of: $1)
        }
        let isEmpty =
            repair.history.records == 0 && repair.sound.isEmpty && repair.unreadable.isEmpty
            && repair.history.unreadable.isEmpty && !places.has(tree + "/CURRENT")
        if isEmpty, judgement.owner == nil {
            throw UsageMistake("\(tree) has neither a manifest nor tables: there is nothing")
        }
        let newer = judgement.newerTables
        let mayBeShort =
            newer != nil || judgement.blamesManifest
            || !repair.history.isFromCopy && repair.hasStrayLoss
        let rewrites =
            !isEmpty
            && (repair.history.isDamaged || mayBeShort || wishes.source == .tables
                || !wishes.leftOut.isEmpty)
        var (damaged, isInconsistent) = (repair.damaged, false)
        if rewrites {
            guard let plan = try rewriteManifest(repair, (tree, data), wishes, newer) else {
                return
            }
            damaged.formIntersection(plan.tables.map(\.summary.fileID))
            judgement = Judgement(of: data, places)
            // Without positions, the log's entries would be applied to tables that have them.
            if plan.isFromTables, judgement.outcome == .refuses, let fault = judgement.faults.last,
                places.names(data + "/log")?.isEmpty == false
            {
                return report.add(fault: fault, in: data)
            }
            if plan.isFromTables, judgement.outcome == .starts, let node = judgement.node,
                node.isOnlyCopy
            {
                isInconsistent = try NodeRepair.isInconsistent(node)
            }
        }
        let hasLostEntries = newer != nil && judgement.node != nil
        if !damaged.isEmpty || isInconsistent || hasLostEntries || judgement.outcome != .starts {
            for loss in repair.losses() where damaged.contains(loss.summary.fileID) {
                addCorruption(tree + "/" + TableName.make(loss.summary.fileID), loss.why)
            }
            try LossRepair(
                inspector: self, wishes: wishes, judgement: judgement, treePath: tree,
                damaged: damaged, followsManifest: rewrites, isInconsistent: isInconsistent,
                hasLostEntries: hasLostEntries
            )
            .run { lock?.release() }
        } else if !judgement.faults.isEmpty {
            for fault in judgement.faults { report.add(fault: fault, in: data) }
        } else if !rewrites {
            report.add(
                "sound", "\(tree) needs no repair: its manifest and all tables are whole",
                ["directory": tree])
        }
    }

    /// Names the command with which the caller goes on.
    func addNext(_ words: String, _ data: String, _ options: String) {
        let command = "magpie-dump db repair \(data.shellWord) \(options)"
        report.count(problems: 1)
        report.add("next", "\(words):\n    \(command)", ["text": words, "command": command])
    }

    /// Returns the plan if it was written.
    private func rewriteManifest(
        _ repair: TreeRepair, _ paths: (tree: String, data: String), _ wishes: Wishes,
        _ newer: NewerTables?
    ) throws -> RepairPlan? {
        let (tree, data) = paths
        addCorruption(repair, tree)
        let known = (try? CutStateFormat.decode(repair.history.state ?? [])) ?? []
        let coverage = try logCoverage(data)?.filter { shard, log in
            !known.contains { $0.shard == shard && $0.hasDropped(log) }
        }
        let plan =
            try newer != nil && wishes.source == .automatic
            ? repair.planFromTables(leavingOut: wishes.leftOut) : choose(repair, wishes, coverage)
        let isGuess =
            plan.isFromTables || repair.history.corruption != nil && !repair.history.isFromCopy
        if isGuess || wishes.takesPositionsFromLog {
            let rows = TableRows(plan.tables.map(\.summary), in: tree, places: places)
            let map = try? rows.queries.cluster.clusterMap()
            try requireAllShards(known, coverage ?? [:], map, in: data)
        }
        addPlan(plan, repair, tree)
        if !plan.conflicts.isEmpty {
            addConflicts(plan, tree)
            return nil
        }
        let positions = RepairPositions(
            repair: repair, plan: plan, coverage: coverage,
            takesFromLog: wishes.takesPositionsFromLog,
            logEnds: plan.isFromTables ? newer?.positions : nil)
        positions.add(to: report, file: tree)
        if plan.isFromTables {
            report.note(
                "no manifest says which tables there were. If one is missing, older rows show in "
                    + "its place, and `magpie admin new-key` ends the tokens among them")
        }
        // Nothing hides the older rows under a table that is dropped, or that was to be removed.
        let isDoubtful =
            plan.isFromTables
            && (!repair.unreadable.isEmpty || !plan.losses.isEmpty
                || plan.tables.contains { $0.repeatedRows > 0 })
        guard wishes.writes, !isDoubtful || wishes.doubtful == .keep else {
            let options =
                (wishes.source == .automatic ? [] : ["--from \(wishes.source.rawValue)"])
                + wishes.leftOut.sorted().map { "--leave-out \(TableName.make($0))" }
                + (wishes.takesPositionsFromLog || isGuess && positions.hasGap
                    ? ["--positions-from-log"] : [])
                + ["--write"] + (isDoubtful ? ["--doubtful keep"] : [])
            addNext(
                "Nothing was changed. To repair it"
                    + (isDoubtful ? ", although erased or replaced rows may come back" : ""),
                data, options.joined(separator: " "))
            return nil
        }
        if isGuess { try keepFiles(data) }
        let outcome = try repair.write(plan, state: positions.state)
        let isSpare =
            !isGuess && plan.losses.isEmpty && repair.unreadable.isEmpty
            && plan.unused.allSatisfy { $0.why == .removed }
        report.add(
            "written",
            "written: \(outcome.manifest), and CURRENT names it. What was there before has second "
                + "names in \(outcome.aside); \(end(outcome.aside, of: data, isSpare: isSpare))",
            ["manifest": outcome.manifest, "aside": outcome.aside])
        return plan
    }

    /// Has a node delete a folder in time if it `isSpare`. Returns the words for how it ends.
    func end(_ aside: String, of data: String, isSpare: Bool) -> String {
        let files = places.fileSystem
        guard let superblock = try? Superblock.read("\(data)/\(Superblock.name)", files) else {
            return "remove that when all is well"
        }
        guard isSpare else { return "the Server page asks you to delete that" }
        SideFolder(aside, files).markSpare(for: superblock)
        return "the node deletes that in a few days"
    }

    /// Only the manifest's last record tells a shard that is elsewhere from one without rows.
    private func requireAllShards(
        _ known: [ShardPosition], _ coverage: [GroupID: LogCoverage], _ map: ClusterMap?,
        in data: String
    ) throws {
        let hasPeers = coverage.values.contains { $0.voters?.count ?? 0 > 1 }
        let isOutsideGroup = coverage.values.contains {
            $0.voters?.isEmpty != false && $0.entries == nil && $0.base.index == 0
        }
        let isSpread = map?.hasLearners == false || known.contains(where: \.wasVacant)
        guard isSpread || hasPeers && isOutsideGroup else { return }
        throw UsageMistake(
            "\(data) may hold only some shards, and this repair cannot tell which. Move it away "
                + "and start the node with an empty directory, or restore a backup")
    }

    /// A node deletes the files that no row shows, and a repair may lose such rows.
    func keepFiles(_ data: String) throws {
        let blobs = data + "/blobs"
        guard places.names(blobs)?.isEmpty == false else { return }
        let mark = blobs + "/" + KeepMark.name
        try KeepMark.protectAll(in: blobs, places.fileSystem)
        report.add(
            "keep",
            "written: \(mark). Uploaded files whose messages are lost stay, and the Server page "
                + "asks about them",
            ["file": mark])
    }

    // MARK: Places

    /// The tree's directory and the data directory that a path stands for.
    private func directories(_ path: String) throws -> (tree: String, data: String) {
        guard places.names(path) != nil else { throw UsageMistake("\(path) is no directory") }
        let inner = path.hasSuffix("/") ? path + "tree" : path + "/tree"
        if places.names(inner) != nil || Judgement.isDataDirectory(path, places) {
            return (inner, path)
        }
        return (path, Places.name(path) == "tree" ? Places.directory(path) : path)
    }

    private func logCoverage(_ data: String) throws -> [GroupID: LogCoverage]? {
        let path = data + "/log"
        guard places.names(path) != nil, try !places.segments(path).isEmpty else { return nil }
        return try LogInspector(places: places, report: report).coverage(path)
    }

    // MARK: The plan

    /// The manifest is followed while it leads to a tree that the log joins on to, and the tables
    /// are asked otherwise.
    private func choose(
        _ repair: TreeRepair, _ wishes: Wishes, _ coverage: [GroupID: LogCoverage]?
    ) throws -> RepairPlan {
        let followed = repair.planFromManifest()
        switch wishes.source {
        case .tables: return try repair.planFromTables(leavingOut: wishes.leftOut)
        case .manifest:
            guard let followed else {
                throw UsageMistake("no manifest can be read as far as the end of its opening")
            }
            if !wishes.leftOut.isEmpty {
                throw UsageMistake("tables are left out of a list from tables, not of a manifest's")
            }
            return followed
        case .automatic: break
        }
        guard let followed, wishes.leftOut.isEmpty else {
            return try repair.planFromTables(leavingOut: wishes.leftOut)
        }
        let hasUnlisted = followed.unused.contains { $0.why == .unlisted }
        let isReplaced = !repair.history.isFromCopy && followed.losses.contains(where: \.isMissing)
        let joins = Self.joins(repair.history.state, coverage)
        if hasUnlisted,
            isReplaced
                || !joins
                    && (repair.history.corruption != nil && !repair.history.isFromCopy
                        || coverage != nil)
        {
            return try repair.planFromTables()
        }
        return followed
    }

    /// Whether the log holds everything above the positions of `state`, and no later split.
    private static func joins(_ state: [UInt8]?, _ coverage: [GroupID: LogCoverage]?) -> Bool {
        guard let coverage, let positions = try? CutStateFormat.decode(state ?? []) else {
            return false
        }
        return positions.allSatisfy { coverage[$0.shard]?.missing(behind: $0) == nil }
            && LogCoverage.children(in: coverage, missingFrom: positions).isEmpty
    }

    // MARK: Lines

    private func addCorruption(_ repair: TreeRepair, _ tree: String) {
        let history = repair.history
        if let corruption = history.currentCorruption {
            addCorruption(tree + "/CURRENT", corruption)
        }
        for (name, why) in history.unreadable { addCorruption(tree + "/" + name, "\(why)") }
        if let corruption = history.corruption {
            addCorruption(
                tree + "/" + (history.manifest ?? 0).hex + ".manifest",
                "\(corruption); "
                    + (history.isFromCopy
                        ? "its copy is taken" : "the \(history.records) records before are taken"))
        }
    }

    private func addCorruption(_ file: String, _ what: String) {
        report.add(
            "damage", "damaged: \(file): \(what)", ["file": file, "what": what])
    }

    private func addPlan(_ plan: RepairPlan, _ repair: TreeRepair, _ tree: String) {
        let how =
            plan.isExact
            ? "exactly as after the last readable record"
            : "as far as their rows can be read"
        report.add(
            "plan",
            "\(tree): a manifest with \(plan.tables.count) tables, \(how), last sequence "
                + "\(plan.lastSequence):",
            [
                "directory": tree, "tables": plan.tables.count, "isExact": plan.isExact,
                "lastSequence": plan.lastSequence,
            ])
        let lines = ManifestInspector(places: places, report: report, keys: keys)
        for table in plan.tables {
            lines.add(TreeShape.Listed(level: table.level, summary: table.summary, offset: 0))
            if table.repeatedRows > 0 { addRepeated(table) }
        }
        addUnused(plan, tree)
        for loss in plan.losses where plan.isFromTables { addLoss(loss, repair, tree) }
        let listed = Set(repair.history.listed.map(\.summary.fileID))
        for (id, why) in repair.unreadable where !listed.contains(id) && !repair.history.isFromCopy
        {
            report.addCorrupt(
                file: tree + "/" + TableName.make(id), expected: "a table that can be read",
                found: "\(why)")
        }
        if plan.isFromTables {
            report.add(
                "note",
                "  The levels are found from the rows. If a table of these was waiting to "
                    + "be removed, "
                    + "rows of it that were deleted are back.", [:])
        }
    }

    private func addRepeated(_ table: RepairPlan.Table) {
        let name = TableName.make(table.summary.fileID)
        report.add(
            "repeated",
            "      \(table.repeatedRows) of its rows stand in a later table too: it was "
                + "about to be "
                + "replaced, and what was deleted since may be back. --leave-out \(name) does "
                + "without it",
            ["table": name, "rows": table.repeatedRows])
    }

    private func addUnused(_ plan: RepairPlan, _ tree: String) {
        for (summary, why) in plan.unused {
            let name = TableName.make(summary.fileID)
            let words =
                switch why {
                case .unlisted: "the manifest does not list it"
                case .removed: "a record of the manifest removed it"
                case .redundant: "all its rows are in other tables, or hidden by them"
                case .leftOut: "as you wish"
                }
            report.add(
                "unused",
                "  left out: \(tree)/\(name), \(summary.properties.rows) rows, sequences "
                    + "\(summary.properties.minSequence)…\(summary.properties.maxSequence): "
                    + words,
                [
                    "file": "\(tree)/\(name)", "why": "\(why)", "rows": summary.properties.rows,
                    "minSequence": summary.properties.minSequence,
                    "maxSequence": summary.properties.maxSequence,
                ])
        }
    }

    private func addLoss(_ loss: RepairPlan.Loss, _ repair: TreeRepair, _ tree: String) {
        let summary = loss.summary
        let first = keys.describe([UInt8](summary.smallestUserKey), keyspace: summary.keyspace)
        let last = keys.describe([UInt8](summary.largestUserKey), keyspace: summary.keyspace)
        let isReplaced = loss.isMissing && repair.history.corruption != nil
        report.addCorrupt(
            file: tree + "/" + TableName.make(summary.fileID),
            expected: "\(KeyText.keyspaceName(summary.keyspace)) level \(loss.level): "
                + "\(summary.properties.rows) rows from \(first) to \(last), sequences "
                + "\(summary.properties.minSequence)…\(summary.properties.maxSequence)",
            found: loss.why
                + (isReplaced ? "; a merge whose record is lost may have replaced it" : ""))
    }

    private func addConflicts(_ plan: RepairPlan, _ tree: String) {
        for summary in plan.conflicts {
            report.addCorrupt(
                file: tree + "/" + TableName.make(summary.fileID),
                expected: "a place among the levels where its rows come before older ones only",
                found: "none while the others of this list are there too: they are of different "
                    + "times; --leave-out one that was to be removed (mostly the lowest number)")
        }
    }
}
