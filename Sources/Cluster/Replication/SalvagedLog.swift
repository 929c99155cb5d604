package import Platform
package import RaftCore
package import RecordLog

/// The entries of a stopped node above its tables, decided or not, as far as they can be read. For
/// a node that is to go on without its cluster, or without its log.
package struct SalvagedLog {
    /// Why a start refuses the log; nil if it is whole.
    package private(set) var damage: LogError?
    /// The entries of each group that follow on its tables without a gap.
    package private(set) var entries: [GroupID: [Entry]] = [:]
    /// The entries behind a gap. They may mean something else without the lost ones.
    package private(set) var doubtful: [GroupID: [Entry]] = [:]

    /// Reads the log in `directory`, and changes no file.
    package init(
        _ fileSystem: any FileSystem, _ directory: String, groups starts: [GroupStart],
        options: ReplicatorOptions
    ) throws(LogError) {
        do {
            entries = try RecoveredLog(fileSystem, directory, groups: starts, options: options)
                .entries
            return
        } catch {
            guard error.isDamage else { throw error }
            damage = error
        }
        var tails = starts.map(GroupTail.init)
        try LogSalvage.read(fileSystem, directory) { (position, type, payload) throws(LogError) in
            let whole = try RaftLogFormat.decode(type: type, payload, at: position)
            for (group, replica, record) in whole.byGroup {
                let own = starts.firstIndex { $0.group == group }
                if let own, starts[own].replica == replica {
                    Self.apply(record, at: position, to: &tails[own])
                } else if own == nil, !record.run.isEmpty,
                    starts.contains(where: { $0.replica == replica })
                {
                    // The child of a split has the replica id of its parent.
                    throw .rejected(position, "the manifest has no position of group \(group)")
                }
            }
        }
        for tail in tails {
            let detached = tail.detached
            entries[tail.start.group] = tail.joined
            if !detached.isEmpty { doubtful[tail.start.group] = detached }
        }
    }

    /// Applies a record, but lets it remove no entries whose successors may be lost.
    private static func apply(
        _ record: RaftLogFormat.Record, at position: LogPosition, to tail: inout GroupTail
    ) {
        switch record {
        case .entries(let group, let replica, let run)
        where tail.coverage.term(at: run[0].index) == run[0].term:
            // A start has carried this record over, and the copies of the next may be damaged.
            tail.apply(.copies(group, replica, run), at: position)
        case .reset(_, _, let base) where base.index > tail.tables.index:
            // The tables have lost that snapshot.
            break
        default: tail.apply(record, at: position)
        }
    }

    /// The entries of a group in their order, with or without the doubtful ones.
    package func entries(of group: GroupID, withDoubtful: Bool) -> [Entry] {
        entries[group, default: []] + (withDoubtful ? doubtful[group, default: []] : [])
    }
}
