package import RaftCore
package import RecordLog

/// Which entries of one replica a log holds. This fold over the replica's records, in the order of
/// the log, is the only code that decides which entries count: a start refuses what is
/// ``missing(after:)``, a repair calls the entries behind it doubtful, and the dump tool prints it.
///
/// It does no I/O and keeps no payloads, so its size grows only with the number of terms and holes.
/// The payload that counts at an index is that of any record with this index and ``term(at:)``.
package struct LogCoverage {
    /// Consecutive entries of one term.
    package struct TermRun: Equatable {
        package let term: Term
        package let first: LogIndex
        package fileprivate(set) var last: LogIndex
    }

    /// Entries that the record at `position` has skipped. Later records may have filled the hole.
    package struct Hole: Equatable {
        package let indexes: ClosedRange<LogIndex>
        package let position: LogPosition
    }

    package let replica: ReplicaID
    package private(set) var hardState = HardState()
    /// The highest base in a segment header or a reset. The tables once had all entries up to it.
    package private(set) var base = LogBase(index: 0, term: 0)
    /// The voters in the last segment header; nil if no header names the replica.
    package private(set) var voters: [ReplicaID]?
    /// The entries that count. Indexes and terms ascend, and there may be holes between runs.
    package private(set) var runs: [TermRun] = []
    package private(set) var holes: [Hole] = []
    /// How many entries a later record has replaced or repeated.
    package private(set) var replacedCount = 0
    /// The last entry of the latest record that had any.
    private var lastWritten: LogIndex = 0

    package init(replica: ReplicaID) { self.replica = replica }

    // MARK: The fold

    /// Applies the replica's next record, as ``RaftLogFormat/Record/byGroup`` returns it.
    package mutating func apply(_ record: RaftLogFormat.Record, at position: LogPosition) {
        switch record {
        case .entries(_, _, let entries): insert(entries, keepsLater: false, at: position)
        case .copies(_, _, let entries):
            let agrees = entries.allSatisfy { (term(at: $0.index) ?? $0.term) == $0.term }
            insert(entries, keepsLater: agrees, at: position)
        case .hardState(_, _, let state): hardState.advance(to: state)
        case .reset(_, _, let stated):
            runs = []
            if stated.index >= base.index { base = stated }
        case .states(let states):
            for state in states {
                hardState.advance(to: state.hardState)
                voters = state.voters
                guard state.baseIndex >= base.index else { continue }
                base = LogBase(index: state.baseIndex, term: state.baseTerm)
            }
        }
    }

    private mutating func insert(_ entries: [Entry], keepsLater: Bool, at position: LogPosition) {
        guard let first = entries.first, let last = entries.last else { return }
        if let end = runs.last?.last, first.index > end + 1 {
            holes.append(Hole(indexes: (end + 1)...(first.index - 1), position: position))
        }
        let countBefore = count
        // Terms never fall along a log, so a run that breaks this order was overwritten.
        let later = keepsLater ? runs.filter { $0.last > last.index && $0.term >= last.term } : []
        runs.removeAll { $0.first >= first.index || $0.term > first.term }
        if let end = runs.indices.last { runs[end].last = min(runs[end].last, first.index - 1) }
        for entry in entries { append(entry.index...entry.index, term: entry.term) }
        for run in later { append(max(run.first, last.index + 1)...run.last, term: run.term) }
        replacedCount += countBefore + entries.count - count
        lastWritten = last.index
    }

    private mutating func append(_ indexes: ClosedRange<LogIndex>, term: Term) {
        if let run = runs.last, run.term == term, run.last + 1 == indexes.lowerBound {
            runs[runs.count - 1].last = indexes.upperBound
        } else {
            runs.append(TermRun(term: term, first: indexes.lowerBound, last: indexes.upperBound))
        }
    }

    private var count: Int { runs.reduce(0) { $0 + Int($1.last - $1.first) + 1 } }

    // MARK: What the log holds

    /// The term of an entry; nil if the log does not hold it.
    package func term(at index: LogIndex) -> Term? {
        runs.last { $0.first <= index }.flatMap { index <= $0.last ? $0.term : nil }
    }

    /// The entries behind the last hole.
    package var entries: ClosedRange<LogIndex>? {
        guard let last = runs.last?.last else { return nil }
        var first = last + 1
        for run in runs.reversed() where run.last + 1 == first { first = run.first }
        return first...last
    }

    // MARK: How the log joins tables whose last applied entry is `tables`

    /// Whether the entries contradict the tables, so that none of them counts. A snapshot has
    /// replaced this log, and the power failed before the reset was written.
    package func isStale(after tables: LogBase) -> Bool {
        // The leader of the tables' last entry wrote the next one too. So a repair keeps it even if
        // the record that overwrote an older entry at the tables' index is lost.
        if term(at: tables.index &+ 1) == tables.term { return false }
        if let term = term(at: tables.index), term != tables.term { return true }
        return runs.contains { $0.last > tables.index && $0.term < tables.term }
    }

    /// The last entry that follows on the tables without a hole, or else the tables' own.
    package func lastIndex(after tables: LogBase) -> LogIndex {
        if isStale(after: tables) { return tables.index }
        return runs.reduce(tables.index) { $1.first - 1 <= $0 ? max($0, $1.last) : $0 }
    }

    /// From the first to the last entry that neither the tables nor the log have, although a later
    /// entry or the ``base`` proves that they existed.
    package func missing(after tables: LogBase) -> ClosedRange<LogIndex>? {
        let end = lastIndex(after: tables)
        // Copies reach the end of the log, so what lies beyond the latest of them proves nothing: a
        // leader was about to overwrite it.
        let held = isStale(after: tables) || lastWritten <= end ? nil : entries
        if base.index > max(end, held?.upperBound ?? 0) { return (end + 1)...base.index }
        guard let held, held.upperBound > end else { return nil }
        return (end + 1)...(held.lowerBound - 1)
    }
}

extension RaftLogFormat.Record {
    /// The record with the replica that it is about. A segment header is split into one for each.
    package var byGroup: [(group: GroupID, replica: ReplicaID, record: Self)] {
        switch self {
        case .entries(let group, let replica, _), .copies(let group, let replica, _),
            .hardState(let group, let replica, _), .reset(let group, let replica, _):
            [(group, replica, self)]
        case .states(let states): states.map { ($0.group, $0.replica, .states([$0])) }
        }
    }

    /// The entries or copies in the record.
    package var run: [Entry] {
        switch self {
        case .entries(_, _, let entries), .copies(_, _, let entries): entries
        case .hardState, .states, .reset: []
        }
    }
}
