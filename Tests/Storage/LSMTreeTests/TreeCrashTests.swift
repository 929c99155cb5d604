import Bytes
import Platform
import SimulatedPlatform
import SortedTable
import Synchronization
import TestSupport
import Testing

@testable import LSMTree

/// Power cuts and errors at every operation of the disk.
@Suite struct TreeCrashTests {
    /// Every operation in the long run, a sample in the short one.
    private static let stride = isLong ? 1 : 29

    @Test(
        "after a crash at any operation the tree is a cut, no older than the last announced",
        arguments: 0..<2)
    func crashEverywhere(script: Int) throws {
        let clean = try CrashScript(seed: UInt64(script)).run(plan: nil)
        let count = clean.operations
        #expect(count > 200, "the script is long enough to mean something")
        let plans = CrashPlan.sweep(count, from: script, step: Self.stride) { $0 * 31 + script }
        for plan in plans { try CrashScript(seed: UInt64(script)).check(plan) }
        Trust.report(plans.count, "simulated crashes")
    }

    @Test("an error at any operation surfaces, and what was announced stays")
    func errorsEverywhere() throws {
        let count = try CrashScript(seed: 77).run(plan: nil).operations
        let surfaced = try Swift.stride(from: 0, to: count, by: Self.stride).count { index in
            try CrashScript(seed: 77).checkError(at: index, .inputOutput)
        }
        #expect(surfaced > 0)
    }

    @Test("too many open files at any one operation that opens one are waited out")
    func noDescriptorEverywhere() throws {
        let script = CrashScript(seed: 79)
        let creations = Mutex<[Int]>([])
        script.fileSystem.onOperation { event in
            if event.operation == .create { creations.withLock { $0.append(event.index) } }
        }
        _ = try script.run(plan: nil)
        var waits = 0
        for index in creations.withLock({ $0 })
        where try CrashScript(seed: 79).checkNoDescriptor(at: index) {
            waits += 1
        }
        #expect(waits > 10)
    }

    @Test("a disk without room for any one operation is waited out, a failed sync never")
    func noSpaceEverywhere() throws {
        let count = try CrashScript(seed: 78).run(plan: nil).operations
        let waits = try Swift.stride(from: 0, to: count, by: Self.stride).count { index in
            try CrashScript(seed: 78).checkNoSpace(at: index)
        }
        #expect(waits > 0)
    }

    @Test(
        "a shortage is waited out, and nothing is lost",
        arguments: [
            (DiskOperation.write, DiskError.Reason.noSpace, DiskError.Shortage.room),
            (.create, .tooManyFiles, .openFiles),
        ])
    func shortage(
        operation: DiskOperation, reason: DiskError.Reason, shortage: DiskError.Shortage
    ) throws {
        var generator = SplitMix64(seed: 5)
        let stage = try TreeStage(seed: 1, Harness.options(&generator))
        for _ in 0..<50 { stage.write(Harness.batch(&generator)) }
        stage.files.inject(DiskFault([operation], reason, on: ".sst", .always))
        stage.cut([7])
        stage.scheduler.advance(by: .seconds(5))
        #expect(stage.installed.all.isEmpty)
        #expect(stage.tree.statistics.shortage == shortage)
        #expect(try stage.difference() == nil)
        stage.files.clearFaults()
        stage.scheduler.advance(by: .seconds(5))
        #expect(stage.installed.all == [[7]])
        #expect(stage.tree.statistics.shortage == nil)
        #expect(stage.failures.all == [])
        #expect(try stage.difference() == nil)
    }

    @Test("corruption in a table is reported by reads, never served")
    func corruption() throws {
        var generator = SplitMix64(seed: 9)
        let options = Harness.options(&generator)
        let stage = try TreeStage(seed: 3, options)
        for _ in 0..<30 { stage.write(Harness.batch(&generator)) }
        stage.flush([1])
        stage.tree.close()
        let (fileSystem, model) = (stage.files, stage.model)
        let tables = fileSystem.paths(ending: ".sst")
        #expect(!tables.isEmpty)
        var refused = 0
        for path in tables {
            let count = fileSystem.contents(path)?.count ?? 0
            for offset in Swift.stride(from: 0, to: count, by: isLong ? 1 : 97) {
                let copy = fileSystem.copy()
                copy.flipBit(path, offset: offset, bit: offset & 7)
                do {
                    let tree = try Harness.open(copy, options, SimulatedScheduler(seed: 1))
                    // A flip in a filter may stay unseen by a scan, but it changes no answer.
                    #expect(try Harness.difference(tree.snapshot(), model) == nil)
                } catch let error as TreeError {
                    guard case .corrupt = error else {
                        Issue.record("offset \(offset) of \(path): \(error)")
                        continue
                    }
                    refused += 1
                }
            }
        }
        #expect(refused > 0)
        // A table that is gone is damage as well: the manifest lists it.
        try fileSystem.unlink(tables[0])
        let error = #expect(throws: TreeError.self) {
            try Harness.open(fileSystem, options, SimulatedScheduler(seed: 1))
        }
        guard error?.corruption?.found == "no file" else {
            Issue.record("\(String(describing: error))")
            return
        }
    }
}

/// A fixed workload: batches, cuts, background steps; all from one seed.
private struct CrashScript {
    let seed: UInt64
    let fileSystem: SimulatedFileSystem
    let failures = Recorded<TreeError>()
    let installed = Recorded<[UInt8]>()

    init(seed: UInt64) {
        self.seed = seed
        fileSystem = SimulatedFileSystem(seed: seed)
    }

    struct Outcome {
        var operations: Int
        var cutModels: [TreeModel]
        var openError: TreeError?
    }

    /// Runs the workload; a crash or error ends it early.
    func run(plan: CrashPlan?) throws -> Outcome {
        var generator = SplitMix64(seed: seed &* 77 &+ 5)
        let scheduler = SimulatedScheduler(seed: seed)
        let machine = scheduler.group()
        defer { machine.kill() }
        let options = Harness.smallOptions(&generator)
        fileSystem.plan(plan)
        var outcome = Outcome(operations: 0, cutModels: [])
        let tree: Tree
        do {
            tree = try Harness.open(fileSystem, options, machine, failures: failures)
        } catch {
            outcome.openError = error
            return outcome
        }
        var model = TreeModel(3)
        for _ in 0..<110 where !fileSystem.isDown {
            let batch = Harness.batch(&generator)
            tree.apply(batch)
            model.apply(batch)
            if tree.shouldCut && tree.canCut {
                tree.cut(state: Harness.state(outcome.cutModels.count)) { [installed] in
                    installed.add($0)
                }
                outcome.cutModels.append(model)
            }
            for _ in 0..<(generator.next() % 4) { scheduler.step() }
        }
        // What waits for room gets its second try.
        scheduler.advance(by: .seconds(3))
        outcome.operations = fileSystem.operationCount
        return outcome
    }

    /// Crashes at the plan, restarts, and compares with the cut that the tree says it is at.
    func check(_ plan: CrashPlan) throws {
        let outcome = try run(plan: plan)
        fileSystem.powerCycle(seed: plan.seed)
        try checkContent(outcome, "seed \(seed), \(plan)")
    }

    private func checkContent(_ outcome: Outcome, _ comment: String) throws {
        var generator = SplitMix64(seed: seed &* 77 &+ 5)
        let options = Harness.options(&generator)
        let scheduler = SimulatedScheduler(seed: seed)
        let failures = Recorded<TreeError>()
        let tree: Tree
        do {
            tree = try Harness.open(fileSystem, options, scheduler, failures: failures)
        } catch {
            Issue.record("\(comment): \(error)")
            return
        }
        let cut = tree.installedState.map { Harness.number($0) }
        let announced = installed.all.last.map { Harness.number($0) }
        #expect((cut ?? -1) >= (announced ?? -1), "\(comment)")
        var model = cut.map { outcome.cutModels[$0] } ?? TreeModel(3)
        let difference = try Harness.difference(tree.snapshot(), model)
        #expect(difference == nil, "\(comment)")
        // It must also go on from there.
        let batch = Harness.batch(&generator)
        tree.apply(batch)
        model.apply(batch)
        tree.cut(state: Harness.state(1000)) { _ in }
        scheduler.runUntilIdle()
        #expect(failures.all == [], "\(comment)")
        #expect(tree.installedState == Harness.state(1000), "\(comment)")
        tree.close()
        let again = try Harness.open(fileSystem, options, SimulatedScheduler(seed: seed))
        let later = try Harness.difference(again.snapshot(), model)
        #expect(later == nil, "\(comment), second life")
        again.close()
    }

    /// Fails one operation; true when the tree reported it.
    func checkError(at index: Int, _ reason: DiskError.Reason) throws -> Bool {
        let (outcome, struck) = try fileSystem.failing(at: index, reason) { try run(plan: nil) }
        let comment = "seed \(seed), error at \(index) (\(struck?.rawValue ?? "-"))"
        #expect(failures.all.count <= 1, "\(comment)")
        let isReported = outcome.openError != nil || !failures.all.isEmpty
        // A removal that fails leaves an orphan, which the next open removes; all else surfaces.
        if struck != nil, struck != .unlink {
            #expect(isReported, "\(comment)")
        }
        try checkContent(outcome, comment)
        return isReported
    }

    /// Has no descriptor for one operation; false when that one needs none, or comes while the tree
    /// is opened.
    func checkNoDescriptor(at index: Int) throws -> Bool {
        let (outcome, struck) = try fileSystem.failing(at: index, .tooManyFiles, only: .create) {
            try run(plan: nil)
        }
        if struck == nil || outcome.openError != nil { return false }
        let comment = "seed \(seed), no descriptor at \(index)"
        #expect(failures.all.isEmpty, "\(comment)")
        #expect(installed.all.count == outcome.cutModels.count, "\(comment)")
        try checkContent(outcome, comment)
        return true
    }

    /// Has no room for one operation; true when it was waited out.
    func checkNoSpace(at index: Int) throws -> Bool {
        let (outcome, struck) = try fileSystem.failing(at: index, .noSpace) { try run(plan: nil) }
        let comment = "seed \(seed), no room at \(index) (\(struck?.rawValue ?? "-"))"
        let isSync = struck == .sync || struck == .syncDirectory
        if outcome.openError == nil {
            #expect(failures.all.isEmpty == !isSync, "\(comment)")
            if !isSync { #expect(installed.all.count == outcome.cutModels.count, "\(comment)") }
        }
        try checkContent(outcome, comment)
        return outcome.openError == nil && !isSync
    }
}

extension SimulatedFileSystem {
    /// Runs `body` while the change at `index` fails, then ends the process and restarts with the
    /// page cache kept. `struck` is nil when there was no such change, or none of the kind `only`.
    func failing<Outcome>(
        at index: Int, _ reason: DiskError.Reason, only: DiskOperation? = nil,
        _ body: () throws -> Outcome
    ) rethrows -> (outcome: Outcome, struck: DiskOperation?) {
        let struck = Recorded<DiskOperation>()
        onOperation { [self] event in
            guard event.index == index, event.operation.isChange else { return }
            if let only, event.operation != only { return }
            struck.add(event.operation)
            inject(DiskFault([event.operation], reason, on: event.path, .once))
        }
        let outcome = try body()
        kill()
        restart()
        return (outcome, struck.last)
    }
}
