import Bytes
import Platform
import RaftCore
import RecordLog

/// Reads the log for a start: it refuses a log that lacks entries, and notes where the others lie.
struct GroupRecovery {
    /// What a replica starts from.
    struct Group {
        let start: GroupStart
        var hardState = HardState()
        /// The log above what is applied.
        var log: LogView
        /// Whether a segment header has named the replica.
        var isNamed = false
        /// Whether the stored entries are those of a log that a snapshot has replaced.
        var isStale = false
    }

    private(set) var extents: LogExtents
    private var tails: [GroupTail]
    private let positions: [GroupID: Int]
    private let directory: String

    init(_ starts: [GroupStart], positions: [GroupID: Int], directory: String, isExact: Bool) {
        self.positions = positions
        self.directory = directory
        extents = LogExtents(groups: starts.count, isExact: isExact)
        tails = starts.map(GroupTail.init)
    }

    /// Applies the next record of the log.
    mutating func apply(
        _ position: LogPosition, type: UInt8, _ payload: UnsafeRawBufferPointer
    ) throws(LogError) {
        let whole = try RaftLogFormat.decode(type: type, payload, at: position)
        extents.note(segment: position.segment)
        for (group, replica, record) in whole.byGroup {
            guard let place = try place(of: group, replica) else { continue }
            let (applied, run) = (tails[place].tables.index, record.run)
            if let first = run.first, first.index - 1 > applied,
                let before = tails[place].coverage.term(at: first.index - 1), before > first.term
            {
                throw .rejected(
                    position,
                    "entry \(first.index) of group \(group) has term \(first.term) after term "
                        + "\(before)")
            }
            tails[place].apply(record, at: position)
            if case .reset = record { extents.release(place, through: .max) }
            guard let last = run.last?.index, last > applied else { continue }
            extents.note(
                place, first: max(run[0].index, applied + 1), last: last, at: position,
                replaces: type == RaftLogFormat.entriesType)
        }
    }

    /// What a segment header would say of every group at this point of the log.
    var states: [GroupState] {
        tails.map { tail in
            // The fresh header is made before the log's tail is read, and must keep a stated base
            // that neither the tables nor the entries so far reach.
            let coverage = tail.coverage
            let isShort = coverage.lastIndex(after: tail.tables) < coverage.base.index
            return GroupState(
                tail.start, coverage.hardState, base: isShort ? coverage.base : tail.tables)
        }
    }

    /// The groups at the end of the log. Throws if entries are missing.
    mutating func finish() throws(LogError) -> [Group] {
        var groups: [Group] = []
        for (place, tail) in tails.enumerated() {
            try requireAllEntries(of: tail)
            var log = LogView(baseIndex: tail.tables.index, baseTerm: tail.tables.term)
            for entry in tail.joined { log.append(entry) }
            if log.lastIndex == log.baseIndex { extents.release(place, through: .max) }
            // The tree may be ahead of the log: it applied what others had on disk. The term is
            // known, a vote in it never left.
            var hardState = tail.coverage.hardState
            if hardState.term < log.lastTerm { hardState = HardState(term: log.lastTerm) }
            #if PlantedBugs
                if PlantedBug.forgetVote.isOn { hardState.vote = nil }
            #endif
            groups.append(
                Group(
                    start: tail.start, hardState: hardState, log: log,
                    isNamed: tail.coverage.voters != nil,
                    isStale: tail.coverage.isStale(after: tail.tables)))
        }
        return groups
    }

    private func requireAllEntries(of tail: GroupTail) throws(LogError) {
        guard let missing = tail.coverage.missing(after: tail.tables) else { return }
        let entries = "entries of group \(tail.start.group)"
        guard missing.upperBound == tail.coverage.base.index else {
            throw .corrupt(
                file: directory, expected: "\(entries) from \(missing.lowerBound)",
                found: "only later ones")
        }
        throw .corrupt(
            file: directory,
            expected: "\(entries) up to \(missing.upperBound) here or in the tables",
            found: "a manifest that ends at \(tail.tables.index)")
    }

    /// The place of a group, when it is here under this replica id.
    private func place(of group: GroupID, _ replica: ReplicaID) throws(LogError) -> Int? {
        if let place = positions[group] {
            return tails[place].start.replica == replica ? place : nil
        }
        // The child of a split has its parent's replica id, and starts only when a cut names it.
        guard tails.contains(where: { $0.start.replica == replica }) else { return nil }
        throw .corrupt(
            file: directory, expected: "only groups that the tree's manifest names",
            found: "group \(group), so the manifest has lost its last records")
    }
}

extension GroupRecovery.Group {
    var state: GroupState {
        GroupState(start, hardState, base: LogBase(index: log.baseIndex, term: log.baseTerm))
    }
}

extension GroupState {
    fileprivate init(_ start: GroupStart, _ hardState: HardState, base: LogBase) {
        self.init(
            group: start.group, replica: start.replica, hardState: hardState,
            baseIndex: base.index, baseTerm: min(base.term, hardState.term),
            voters: start.configuration.voters)
    }
}
