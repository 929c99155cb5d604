import Bytes
package import Platform
import RaftCore
package import RecordLog

extension Replicator {
    /// Recovers the log in `directory` and starts the groups from it. Blocks on the disk; call it
    /// on any thread that may block.
    ///
    /// What recovery acted on is durable when this returns (see `SegmentLog`). Groups of one stand
    /// for election at once: after the first turns of the log they lead, and every entry above
    /// their applied index comes out of ``drain()`` as committed.
    ///
    /// - Parameters:
    ///   - groups: the groups on this node; records of other replicas are skipped.
    ///   - lane: where the log works from now on; only the replicator's jobs touch the log.
    ///   - fileLane: makes and recycles segment files in the background; nil: `lane` does when it
    ///     needs one.
    ///   - readLane: reads entries again for peers that lag; nil: `lane` does.
    ///   - complete: called on `lane` or `readLane` with what a turn came to; must hand it to
    ///     ``completed(_:)``
    ///     on the owner's lane.
    /// - Throws: corruption, a disk error, or records that make no sense. The node must not start.
    package static func open(
        _ fileSystem: any FileSystem, _ directory: String, groups starts: [GroupStart],
        options: ReplicatorOptions = ReplicatorOptions(), lane: any Lane,
        fileLane: (any Lane)? = nil, readLane: (any Lane)? = nil,
        complete: @escaping @Sendable (LogCompletion) -> Void
    ) throws(LogError) -> Replicator {
        try RecoveredLog(
            fileSystem, directory, groups: starts, options: options, fileLane: fileLane
        )
        .resume(lane: lane, readLane: readLane ?? lane, complete: complete)
    }

    /// Starts another group, with an empty log.
    ///
    /// - Precondition: the owner will name it at every later start. Recovery takes an unknown group
    ///   with the replica id of a known one for corruption.
    package func add(_ start: GroupStart) {
        precondition(!has(start.group), "a group is here once")
        let group = GroupRecovery.Group(
            start: start, hardState: HardState(term: start.appliedTerm),
            log: LogView(baseIndex: start.appliedIndex, baseTerm: start.appliedTerm))
        positions.set(groups.count, for: start.group)
        addedGroups.append((groups.count, group.state))
        extents.addGroup()
        groups.append(
            Group(id: start.group, replica: group.replica(options), releasable: start.appliedIndex))
    }

    /// Puts a new, empty replica in the place of a group's present one, whose entries are wiped.
    ///
    /// - Precondition: the owner will name the new one at every later start.
    package func replace(by start: GroupStart) {
        guard let position = positions[start.group] else { return add(start) }
        let group = GroupRecovery.Group(start: start, log: LogView(baseIndex: 0, baseTerm: 0))
        groups[position] = Group(
            id: start.group, replica: group.replica(options), isDirty: groups[position].isDirty)
        addedGroups.append((position, group.state))
        replacedGroups.append(position)
        extents.release(position, through: LogIndex.max)
        (isErasing, endsSegment, isReleaseDue) = (true, true, true)
    }
}

extension GroupRecovery.Group {
    func replica(_ options: ReplicatorOptions) -> Replica {
        var replica = Replica(
            id: start.replica, configuration: start.configuration, options: options.raft,
            hardState: hardState, log: log, applied: start.appliedIndex,
            seed: SplitMix64.mix(options.seed ^ UInt64(start.group)))
        if isStale { replica.resetStoredLog() }
        return replica
    }
}
