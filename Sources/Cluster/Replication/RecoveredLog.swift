package import Platform
package import RaftCore
package import RecordLog

/// A log that has been read and found to join on to its owner's tables. No file changes before
/// ``resume(lane:readLane:complete:)``, so the owner can still refuse to start.
package struct RecoveredLog {
    let groups: [GroupRecovery.Group]
    private let options: ReplicatorOptions
    private let writer: LogWriter
    private let start: LogStart
    private let extents: LogExtents

    /// Reads the log in `directory`, with the parameters of `Replicator.open`.
    package init(
        _ fileSystem: any FileSystem, _ directory: String, groups starts: [GroupStart],
        options: ReplicatorOptions = ReplicatorOptions(), fileLane: (any Lane)? = nil
    ) throws(LogError) {
        precondition(
            options.raft.entryBytesMax <= 8 << 20, "an entry must fit into a record of 16 MiB")
        let starts = starts.sorted { $0.group < $1.group }
        var positions: [GroupID: Int] = [:]
        for (position, start) in starts.enumerated() {
            precondition(positions[start.group] == nil, "a group is here once")
            positions[start.group] = position
        }
        var recovery = GroupRecovery(
            starts, positions: positions, directory: directory, isExact: options.hasPeers)
        let writer = LogWriter(states: recovery.states)
        start = try LogStart(
            fileSystem: fileSystem, directory: directory, options: options.log, lane: fileLane,
            segmentHeader: { writer.segmentHeader() },
            visit: { (position, type, payload) throws(LogError) in
                try recovery.apply(position, type: type, payload)
                if type == RaftLogFormat.hardStateType || type == RecordFormat.segmentHeaderType {
                    writer.restate(recovery.states)
                }
            })
        groups = try recovery.finish()
        extents = recovery.extents
        self.options = options
        self.writer = writer
    }

    /// Whether there was no log.
    package var isNew: Bool { start.isNew }

    /// The entries of each group above its start, decided or not.
    package var entries: [GroupID: [Entry]] {
        Dictionary(
            uniqueKeysWithValues: groups.map { group in
                let indexes = group.log.baseIndex..<group.log.lastIndex
                return (group.start.group, indexes.map { group.log.entry(at: $0 + 1) })
            })
    }

    /// Whether there is a log, and only other replicas than these have written it.
    package var isForeign: Bool { !isNew && !groups.contains(where: \.isNamed) }

    /// The members of each group according to its newest entry, in the order of the groups.
    package var configurations: [Configuration] { groups.map { $0.replica(options).configuration } }

    /// Makes what was read durable, and starts the groups. Blocks on the disk.
    package consuming func resume(
        lane: any Lane, readLane: any Lane, complete: @escaping @Sendable (LogCompletion) -> Void
    ) throws(LogError) -> Replicator {
        let log = try start.resume()
        var extents = extents
        extents.note(segment: log.end.segment)
        writer.restate(groups.map(\.state))
        writer.attach(log)
        return Replicator(
            options: options,
            replicas: groups.map { [options] in (id: $0.start.group, replica: $0.replica(options))
            },
            extents: extents, writer: writer, lane: lane, readLane: readLane,
            complete: complete)
    }
}
