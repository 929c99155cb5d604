import SimulatedPlatform
import TestSupport

@testable import LSMTree

/// A tree on a simulated disk, beside its model and all that it reported.
final class TreeStage {
    let files: SimulatedFileSystem
    let scheduler: SimulatedScheduler
    let tree: Tree
    let failures = Recorded<TreeError>()
    let damages = Recorded<TreeError>()
    let installed = Recorded<[UInt8]>()
    private(set) var model = TreeModel(3)
    private(set) var cuts = 0

    init(seed: UInt64, _ options: TreeOptions, on disk: SimulatedFileSystem? = nil) throws {
        files = disk ?? SimulatedFileSystem(seed: seed)
        scheduler = SimulatedScheduler(seed: seed)
        tree = try Harness.open(files, options, scheduler, failures: failures, damages: damages)
    }

    var tables: [String] { files.paths(ending: ".sst") }

    func write(_ batch: WriteBatch) {
        tree.apply(batch)
        model.apply(batch)
    }

    /// Begins a cut; no background work runs.
    func cut(_ state: [UInt8]) {
        cuts += 1
        tree.cut(state: state, installed: installed.add)
    }

    /// Cuts and finishes all background work.
    func flush(_ state: [UInt8] = []) {
        cut(state)
        scheduler.runUntilIdle()
    }

    /// Writes a batch and flushes it.
    func flush(_ fill: (inout WriteBatch) -> Void) {
        var batch = WriteBatch()
        fill(&batch)
        write(batch)
        flush()
    }

    /// Merges keyspaces to the last level.
    func sink(_ keyspaces: Keyspace...) {
        for keyspace in keyspaces { tree.requestCompaction(keyspace) }
        scheduler.runUntilIdle()
    }

    /// Nil when the tree holds exactly the model's rows.
    func difference() throws -> String? { try Harness.difference(tree.snapshot(), model) }
}
