import Backup
import Bytes
import ChatEngine
import Platform
import Simulation
import Testing

/// A place so large that each backup rereads only the share that is due.
@Suite struct ScrubTests {
    private let disk = SimulatedFileSystem(seed: 1)

    private var paths: [String] { disk.paths.sorted().map { "/" + $0 } }

    private func night(_ source: inout Source) throws -> (outcome: Scrub.Outcome, reread: Int) {
        let repository = try Repository.on(disk)
        defer { repository.close() }
        let scrub = try Scrub(repository, bytesMin: 0)
        var reread = 0
        while try scrub.step() != nil { reread += 1 }
        source.origin.atMs += 86_400_000
        return (try scrub.finish(after: source.backUp(to: repository, after: scrub)), reread)
    }

    private func findings() throws -> [String] {
        let found = try Verification(of: Repository.on(disk, isWriting: false)) { _ in }
        return found.spareFaults + found.verdicts.flatMap(\.faults)
    }

    @Test(
        arguments: ["FORMAT", "backups/", "copies/", "erasures/000002", "rows/", "files/"],
        1...4 as ClosedRange<UInt64>)
    func anObjectIsMendedWithinSevenBackups(kind: String, seed: UInt64) throws {
        var generator = SplitMix64(seed: seed)
        var source = Source(messages: 3, fileSizes: Array(1...20))
        for _ in 0..<2 { _ = try night(&source) }
        let objects = paths.filter { $0.hasPrefix("/b/" + kind) }
        let victim = objects[Int(generator.next() % UInt64(objects.count))]
        if seed % 2 == 0 {
            try disk.unlink(victim)
        } else {
            let size = try #require(disk.contents(victim)).count
            disk.flipBit(victim, offset: Int(generator.next() % UInt64(size)), bit: 4)
        }
        let nights = try (0..<Scrub.shares).map { _ in try night(&source) }
        #expect(try findings() == [] && disk.contents(victim) != nil)
        #expect(nights.allSatisfy { $0.outcome.faults.isEmpty && $0.reread < 12 })
        // A place of 0.3.0 lacks these copies, too.
        if kind == "copies/", seed % 2 == 0 { return }
        #expect(nights.flatMap(\.outcome.mended).map { $0.hasPrefix(victim) } == [true])
    }

    @Test func damageThatCannotBeMendedIsToldEachNightOnceItIsFound() throws {
        var source = Source(messages: 3)
        _ = try night(&source)
        let victim = try #require(paths.first { $0.hasPrefix("/b/rows/") })
        source.texts.append("new")
        disk.flipBit(victim, offset: 3, bit: 0)
        let nights = try (0..<2 * Scrub.shares).map { _ in try night(&source).outcome }
        for outcome in nights.dropFirst(Scrub.shares - 1) {
            #expect(
                outcome.faults == ["\(victim) is damaged"] && outcome.harmed.map(\.number) == [1])
        }
        // It was the cable, not the disk.
        disk.flipBit(victim, offset: 3, bit: 0)
        #expect(try night(&source).outcome.faults == [] && findings() == [])
    }

    @Test func aLostListOfErasuresIsWrittenAnew() throws {
        var source = Source(messages: 3)
        _ = try night(&source)
        source.texts[0] = nil
        for _ in 0..<2 { _ = try night(&source) }
        func later() throws -> LaterErasures {
            let repository = try Repository.on(disk, isWriting: false)
            let first = try #require(try repository.backups().first)
            return try repository.erasures(after: first, repository.manifest(first))
        }
        let known = try later().erasures
        try disk.unlink("/b/erasures/000002")
        #expect(
            try later().erasures != known && later().faults == ["/b/erasures/000002 is missing"])
        _ = try night(&source)
        #expect(try later().erasures == known && later().knownUntilMs == source.origin.atMs)
    }
}
