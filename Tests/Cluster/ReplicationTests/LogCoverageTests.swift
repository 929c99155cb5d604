import Platform
import RaftCore
import RecordLog
import SimulatedPlatform
import Testing

@testable import Replication

private typealias Record = RaftLogFormat.Record

private func run(_ indexes: ClosedRange<LogIndex>, _ term: Term) -> [Entry] {
    indexes.map { Entry(index: $0, term: term, kind: .command, payload: [UInt8(term)]) }
}

private func entries(_ indexes: ClosedRange<LogIndex>, term: Term) -> Record {
    .entries(1, 7, run(indexes, term))
}

private func copies(_ indexes: ClosedRange<LogIndex>, term: Term) -> Record {
    .copies(1, 7, run(indexes, term))
}

private func tables(_ index: LogIndex, term: Term) -> LogBase { LogBase(index: index, term: term) }

@Suite("LogCoverage")
struct LogCoverageTests {
    private func fold(_ records: Record...) -> LogCoverage {
        var coverage = LogCoverage(replica: 7)
        for (offset, record) in records.enumerated() {
            coverage.apply(record, at: LogPosition(segment: 1, offset: UInt64(offset)))
        }
        return coverage
    }

    private func header(base: LogIndex, _ hardState: HardState = HardState(term: 1)) -> Record {
        .states([
            GroupState(
                group: 1, replica: 7, hardState: hardState, baseIndex: base, baseTerm: 1,
                voters: [7])
        ])
    }

    private func runs(_ coverage: LogCoverage) -> [String] {
        coverage.runs.map { "\($0.first)-\($0.last) of term \($0.term)" }
    }

    @Test("Entries replace everything from their first index on")
    func replacing() {
        let log = fold(entries(1...5, term: 1), entries(6...9, term: 2), entries(8...8, term: 3))
        #expect(runs(log) == ["1-5 of term 1", "6-7 of term 2", "8-8 of term 3"])
        #expect(log.entries == 1...8 && log.holes.isEmpty && log.replacedCount == 2)
        #expect(log.term(at: 7) == 2 && log.term(at: 9) == nil)
    }

    @Test("Entries of the tables' own term follow them, although an overwrite below is lost")
    func lostOverwrite() {
        let applied = tables(8, term: 2)
        let log = fold(entries(1...10, term: 1), entries(9...12, term: 2))
        #expect(log.lastIndex(after: applied) == 12 && log.missing(after: applied) == nil)
        #expect(fold(entries(1...10, term: 1), entries(9...12, term: 3)).isStale(after: applied))
    }

    @Test("Copies remove only what contradicts them")
    func copying() {
        let repeated = fold(entries(1...9, term: 1), copies(3...5, term: 1))
        #expect(runs(repeated) == ["1-9 of term 1"] && repeated.replacedCount == 3)
        let earlier = fold(entries(5...9, term: 1), copies(3...6, term: 1))
        #expect(runs(earlier) == ["3-9 of term 1"])
        let differing = fold(entries(1...9, term: 1), copies(3...5, term: 2))
        #expect(runs(differing) == ["1-2 of term 1", "3-5 of term 2"])
    }

    @Test("A hole is missing unless the tables or later copies have its entries")
    func holes() {
        let log = fold(entries(1...5, term: 1), entries(9...9, term: 1))
        #expect(log.holes.map(\.indexes) == [6...8] && log.entries == 9...9)
        #expect(log.lastIndex(after: tables(2, term: 1)) == 5)
        #expect(log.missing(after: tables(2, term: 1)) == 6...8)
        #expect(log.lastIndex(after: tables(8, term: 1)) == 9)
        #expect(log.missing(after: tables(8, term: 1)) == nil)
        #expect(log.missing(after: tables(.max, term: 1)) == nil)
        let filled = fold(entries(4...6, term: 1), copies(1...6, term: 1))
        #expect(filled.lastIndex(after: tables(0, term: 0)) == 6)
        let shortened = fold(entries(8...9, term: 1), copies(1...5, term: 1))
        #expect(shortened.lastIndex(after: tables(0, term: 0)) == 5)
        #expect(shortened.missing(after: tables(0, term: 0)) == nil)
    }

    @Test("A base beyond both tables and entries proves that entries are missing")
    func bases() {
        let log = fold(header(base: 8), entries(1...5, term: 1))
        #expect(log.missing(after: tables(2, term: 1)) == 6...8)
        #expect(log.missing(after: tables(8, term: 1)) == nil)
        let reset = fold(entries(1...5, term: 1), .reset(1, 7, tables(40, term: 3)))
        #expect(reset.entries == nil && reset.missing(after: tables(2, term: 1)) == 3...40)
    }

    @Test("A log that contradicts the tables neither continues them nor lacks anything")
    func stale() {
        let snapshot = tables(15, term: 4)
        for log in [fold(entries(1...20, term: 5)), fold(entries(21...25, term: 3))] {
            #expect(log.isStale(after: snapshot) && log.lastIndex(after: snapshot) == 15)
            #expect(log.missing(after: snapshot) == nil)
        }
        let continued = fold(entries(21...25, term: 3), entries(16...18, term: 4))
        #expect(continued.lastIndex(after: snapshot) == 18)
    }

    @Test("A hard state never goes back, and a vote stays")
    func hardStates() {
        let voted = HardState(term: 3, vote: 7)
        let log = fold(
            header(base: 0, voted), .hardState(1, 7, HardState(term: 2, vote: 9)),
            .hardState(1, 7, HardState(term: 3)))
        #expect(log.hardState == voted && log.voters == [7])
    }
}

@Suite("SalvagedLog")
struct SalvagedLogTests {
    /// Salvages a log whose last entry, number 90, lies behind a hole.
    private func salvage(
        above tables: LogBase, _ records: Record...
    ) throws -> (sound: [LogIndex], doubtful: [LogIndex]) {
        let disk = SimulatedFileSystem(seed: 1)
        let log = try SegmentLog.recover(
            fileSystem: disk, directory: "/log", segmentHeader: { RaftLogFormat.encode([]) },
            visit: { (_, _, _) throws(LogError) in })
        for record in records + [entries(90...90, term: 9)] {
            var stored = RaftLogFormat.encode(record.run, group: 1, replica: 7).map {
                LogRecord(type: RaftLogFormat.entriesType, payload: $0.bytes)
            }
            if case .reset(_, _, let base) = record {
                let bytes = RaftLogFormat.encode(base, group: 1, replica: 7)
                stored = [LogRecord(type: RaftLogFormat.resetType, payload: bytes)]
            }
            _ = try log.append(stored)
        }
        try log.sync()
        log.close()
        let start = GroupStart(
            group: 1, replica: 7, appliedIndex: tables.index, appliedTerm: tables.term)
        let found = try SalvagedLog(disk, "/log", groups: [start], options: ReplicatorOptions())
        #expect(found.damage != nil)
        return (
            found.entries[1, default: []].map(\.index), found.doubtful[1, default: []].map(\.index)
        )
    }

    @Test("Entries that a later leader has cut off stay away, whatever their term")
    func cutOff() throws {
        let found = try salvage(
            above: tables(2, term: 1), entries(1...4, term: 1), entries(5...6, term: 3),
            entries(4...4, term: 2))
        #expect(found.sound == [3, 4] && found.doubtful == [90])
    }

    @Test("Entries that a snapshot has replaced stay away, unless the tables have lost it")
    func resets() throws {
        let (old, reset) = (entries(1...6, term: 2), Record.reset(1, 7, tables(4, term: 2)))
        #expect(try salvage(above: tables(4, term: 2), old, reset).sound == [])
        #expect(try salvage(above: tables(3, term: 2), old, reset).sound == [4, 5, 6])
    }

    @Test("A record that a start has carried over does not remove its successors")
    func carriedOver() throws {
        let first = entries(1...2, term: 1)
        let found = try salvage(above: tables(0, term: 0), first, entries(3...4, term: 1), first)
        #expect(found.sound == [1, 2, 3, 4])
    }
}
