package import LSMTree
package import Platform
import RaftCore
import RecordLog
import Replication
package import ShardStore

/// What `magpie-dump` needs to judge and to repair the directory of a closed store.
package struct StoreRepair {
    private let path: String
    private let files: any FileSystem
    private let setup: StoreSetup = StoreSetup(memoryBudget: 128 << 20)

    package init(_ path: String, _ files: any FileSystem) {
        self.path = path
        self.files = files
    }

    /// Throws what opening the store would throw, and changes no file.
    package func judge() throws {
        _ = try StoreDirectory.hasLog(path, files)
        let found = try reader(despiteDamage: true).read()
        defer { found.tree.close() }
        try setup.accept(found)
    }

    /// Reads the files as opening the store does.
    package func reader(despiteDamage: Bool) -> StoreReader {
        let hasLog = (try? StoreDirectory.hasLog(path, files)) ?? false
        var setup = setup
        setup.options.tree.opensDespiteDamage = despiteDamage
        return setup.reader(path, files, hasLog: hasLog)
    }

    /// Puts what is left of the log into the tree, which has been resumed, and makes the directory
    /// a checkpoint. After a crash, this can be done again.
    package func absorbLog(into tree: Tree, withDoubtful: Bool, aside: String) throws {
        let (log, positions) = try reader(despiteDamage: true).salvageLog(
            above: tree.installedState)
        var position = positions[0]
        for entry in log.entries(of: position.shard, withDoubtful: withDoubtful) {
            (position.index, position.term) = (entry.index, entry.term)
            tree.apply(try setup.rows(of: entry))
            if tree.shouldCut { try tree.cutAndWait(state: CutStateFormat.encode([position])) }
        }
        try tree.cutAndWait(state: CutStateFormat.encode([position]))
        if try files.exists(path + "/log") { try files.setAside(path + "/log", in: aside + "/log") }
        try files.removeAll("\(path)/\(StoreReader.logEndName)")
        try StoreDirectory.markAsCheckpoint(path, files)
    }
}
