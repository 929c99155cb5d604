import LSMTree
import MagpieStore
import NodeCore
import NodeDirectory
import Platform
import ShardStore
import SortedTable

/// What a start would make of a data directory. It runs the start's own code, and changes no file.
struct Judgement {
    /// What keeps its data in the directory.
    enum Owner {
        case node(StartCheck)
        case library(StoreRepair)
    }

    /// What a start does.
    enum Outcome: String {
        case starts, startsWithQuarantine, rebuilds, refuses
    }

    let data: String
    /// Nil for a tree by itself, a node without data, and a node without a readable superblock.
    private(set) var owner: Owner?
    private(set) var outcome: Outcome = .starts
    /// What a start finds wrong.
    private(set) var faults: [any Error] = []

    /// Whether a folder is the data directory of a node or of the library, however damaged.
    static func isDataDirectory(_ path: String, _ places: Places) -> Bool {
        (nodeMarks + ["STORE", StoreReader.logEndName]).contains { places.has("\(path)/\($0)") }
    }

    private static let nodeMarks: [String] = [
        Superblock.name, Superblock.copyName, "RELEASE", "operator-token",
    ]

    init(of data: String, _ places: Places) {
        self.data = data
        var seams = NodeSeams.linux
        seams.fileSystem = places.fileSystem
        do {
            if Self.nodeMarks.contains(where: { places.has("\(data)/\($0)") }) {
                if let check = try StartCheck(data, seams: seams) { try judge(check, seams) }
            } else if Self.isDataDirectory(data, places) {
                let library = StoreRepair(data, places.fileSystem)
                owner = .library(library)
                try library.judge()
                let found = try library.reader(despiteDamage: true).read()
                defer { found.tree.close() }
                noteDamagedTables(found)
            }
        } catch {
            faults.append(error)
            // No repair may touch the store of a later version.
            if (error as? StoreError)?.code == .wrongDirectory { owner = nil }
            outcome = node?.rebuild(after: error) == nil ? .refuses : .rebuilds
        }
    }

    private mutating func judge(_ check: StartCheck, _ seams: NodeSeams) throws {
        owner = .node(check)
        if !check.isSuperblockWhole {
            faults.append(
                TreeError.corrupt(
                    file: "\(data)/\(Superblock.name)", expected: "the node's identity",
                    found: "damage that a start mends from a copy"))
        }
        if !check.isOnlyCopy, let (_, why) = try Rebuild.noted(in: data, seams: seams) {
            outcome = .rebuilds
            return faults.append(StartFailure(why))
        }
        let found = try check.reader.read()
        defer { found.tree.close() }
        try check.accept(found)
        noteDamagedTables(found)
    }

    private mutating func noteDamagedTables(_ found: RecoveredStore) {
        let quarantined = found.tree.damagedTables.map(\.error)
        if !quarantined.isEmpty { outcome = .startsWithQuarantine }
        faults += quarantined + (found.replayedDamage ?? [])
    }

    var node: StartCheck? { if case .node(let check) = owner { check } else { nil } }

    /// Whether the manifest ends before the log begins, although no record of it is damaged.
    var blamesManifest: Bool {
        guard case .tree(let error) = faults.last as? ShardStoreError else { return false }
        return error.corruption?.file == data + "/tree"
    }

    /// Set if the start refuses because tables are ahead of both the manifest and the log.
    var newerTables: NewerTables? { faults.last as? NewerTables }

    /// The outcome as a sentence.
    var forecast: String {
        let isLibrary = if case .library = owner { true } else { false }
        let start = isLibrary ? "The store opens" : "The node starts"
        return switch outcome {
        case .starts: start
        case .startsWithQuarantine: start + ", but what needs the damaged tables fails"
        case .rebuilds: "The next start rebuilds the node from its peers"
        case .refuses: isLibrary ? "The store does not open" : "The node does not start"
        }
    }
}
