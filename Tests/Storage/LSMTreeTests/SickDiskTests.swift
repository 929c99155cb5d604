import Platform
import SimulatedPlatform
import SortedTable
import TestSupport
import Testing

@testable import LSMTree

/// Tables and manifests that the disk cannot read, or that somebody has deleted.
@Suite struct SickDiskTests {
    private let stage: TreeStage
    /// It deletes row 1 of an older table, and replaces row 2. Row 9 lies outside it.
    private let newer: String

    init() throws {
        var options = Harness.manualOptions
        (options.copiesManifest, options.opensDespiteDamage) = (true, true)
        options.scrubBytesPerSecond = 1 << 20
        stage = try TreeStage(seed: 1, options)
        var batch = WriteBatch()
        for key in [1, 2, 9] as [UInt8] { batch.put(Harness.heads, key: [key], value: [0]) }
        stage.write(batch)
        stage.flush([1])
        batch = WriteBatch()
        batch.deleteRange(Harness.heads, from: [1], to: [2])
        batch.put(Harness.heads, key: [2], value: [1])
        stage.write(batch)
        stage.flush([2])
        newer = try #require(stage.tables.last)
    }

    private func reopen() throws -> TreeStage {
        stage.tree.close()
        return try TreeStage(seed: 2, stage.tree.options, on: stage.files)
    }

    private func row(_ key: UInt8, _ stage: TreeStage) throws -> [UInt8]? {
        try stage.tree.snapshot().get(Harness.heads, key: [key])
    }

    private func scrub(_ stage: TreeStage, atMs: UInt64) -> ScrubRound? {
        stage.tree.scrub(nowMs: atMs)
        stage.scheduler.runUntilIdle()
        return stage.tree.statistics.scrub.lastRound
    }

    @Test("a single read error goes unnoticed")
    func passingError() throws {
        defer { stage.tree.close() }
        stage.files.inject(DiskFault([.read], .inputOutput))
        #expect(try row(2, stage) == [1] && !stage.tree.hasCorruption)
    }

    @Test("a bad sector puts its table into quarantine for as long as it lasts")
    func badSector() throws {
        defer { stage.tree.close() }
        stage.files.makeUnreadable(newer, 0..<1)
        #expect(scrub(stage, atMs: 1_000)?.findings == 1)
        stage.tree.requestCompaction(Harness.heads)
        for isBad in [true, false] {
            if !isBad { stage.files.makeUnreadable(newer, 0..<0) }
            TreeRescue(stage.tree) { _ in }.retryUnreadableTables()
            stage.scheduler.runUntilIdle()
            #expect(stage.tree.hasCorruption == isBad && stage.failures.all == [])
        }
        #expect(try row(2, stage) == [1])
    }

    @Test("a table opens although a data block near its end is unreadable")
    func badSectorNearTheEnd() throws {
        stage.files.makeUnreadable(newer, 0..<1)
        let again = try reopen()
        defer { again.tree.close() }
        #expect(again.damages.all.isEmpty)
        #expect(throws: TreeError.self) { try row(2, again) }
        #expect(again.tree.hasCorruption)
    }

    @Test(
        "a table that does not open hides the older rows under it", arguments: FileMishap.allCases)
    func lostTable(mishap: FileMishap) throws {
        mishap.strike(newer, on: stage.files, earlier: SimulatedFileSystem())
        let again = try reopen()
        defer { again.tree.close() }
        again.tree.requestCompaction(Harness.heads)
        again.scheduler.runUntilIdle()
        #expect(again.damages.all.count == 1 && again.failures.all == [])
        for key in [1, 2] as [UInt8] { #expect(throws: TreeError.self) { try row(key, again) } }
        #expect(throws: TreeError.self) { try Harness.rows(again.tree.snapshot(), Harness.heads) }
        #expect(try row(9, again) == [0])
        let rest = try Salvage(again.tree.snapshot()).rows(
            Harness.heads, from: [1], to: [3], bytesMax: 100)
        #expect(rest.isDamaged && rest.packed.isEmpty)
    }

    @Test("files that are deleted under a running tree are written again")
    func deletedFiles() throws {
        for path in stage.files.paths { stage.files.lose(path) }
        TreeRescue(stage.tree) { _ in }.rewriteDeletedFiles()
        stage.scheduler.runUntilIdle()
        let again = try reopen()
        defer { again.tree.close() }
        #expect(try Harness.difference(again.tree.snapshot(), stage.model) == nil)
    }

    @Test("a manifest that has lost its end is told from an older one by its copy")
    func shortManifest() throws {
        FileMishap.halved.strike(
            try #require(stage.files.paths(ending: ".manifest").last), on: stage.files,
            earlier: stage.files)
        #expect(throws: TreeError.self) { try reopen() }
    }

    @Test("the scrub keeps its place and its time over a restart")
    func scrubGoesOn() throws {
        #expect(scrub(stage, atMs: 1_000)?.tables == 2)
        let again = try reopen()
        defer { again.tree.close() }
        let resumed = scrub(again, atMs: 9_000)
        #expect(resumed?.tables == 0 && resumed?.startedMs == 1_000)
        #expect(scrub(again, atMs: 1_000 + again.tree.options.scrubIntervalMs)?.tables == 2)
    }
}
