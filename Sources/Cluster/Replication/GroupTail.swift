import RaftCore
import RecordLog

/// A group's ``LogCoverage``, with the payloads of the entries that its tables lack.
struct GroupTail {
    let start: GroupStart
    private(set) var coverage: LogCoverage
    /// The entry that was written last at each index. The coverage says whether it counts.
    private var written: [LogIndex: Entry] = [:]

    init(_ start: GroupStart) {
        self.start = start
        coverage = LogCoverage(replica: start.replica)
    }

    var tables: LogBase { LogBase(index: start.appliedIndex, term: start.appliedTerm) }

    mutating func apply(_ record: RaftLogFormat.Record, at position: LogPosition) {
        coverage.apply(record, at: position)
        for entry in record.run where entry.index > tables.index { written[entry.index] = entry }
    }

    /// The entries that follow on the tables without a hole.
    var joined: [Entry] {
        (tables.index..<coverage.lastIndex(after: tables)).compactMap { written[$0 + 1] }
    }

    /// The later entries that may be the group's, but are not proved to follow on the tables.
    var detached: [Entry] {
        let end = coverage.lastIndex(after: tables)
        return coverage.runs.filter { $0.last > end && $0.term >= tables.term }
            .flatMap { max($0.first, end + 1)...$0.last }.compactMap { written[$0] }
    }
}
