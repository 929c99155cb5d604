package import RaftCore
package import RecordLog

/// Limits of the replicator; times in ticks of its owner.
package struct ReplicatorOptions: Sendable {
    /// Limits and times of each group.
    package var raft = RaftOptions()
    /// The shared log.
    package var log = SegmentLogOptions()
    /// Entry bytes in one turn of the log; what is above waits for the next.
    package var turnBytesMax = 8 << 20
    /// Quiet ticks after which the log says how far it is durable (50 ms in production).
    let quietTicks = 1
    /// How many segments a group may hold back: for a peer that lags (then it gets a snapshot), or
    /// because it is idle (then its live entries are copied forward).
    package var pinnedSegmentsMax: UInt64 = 8
    /// How long what was erased may stay in the log for a peer that lags or fetches a snapshot,
    /// counted from the cut that holds the erasure. 30 minutes in production, of the day that an
    /// erasure has: many times what a snapshot takes.
    package var erasureTicksMax: UInt64 = 36_000
    /// Ticks after which a log turn that does not end makes the node hand its leaderships over.
    package static let slowTurnTicks: Int = 20
    /// Ticks between looks at what peers that have caught up no longer need.
    package var releaseTicks = 20
    /// Entries may be asked for again by peers; false for a node that stays alone.
    package var hasPeers = false
    /// The most live entry bytes of a group that are copied forward.
    let copyBytesMax = 64 << 20
    /// Seed of the generators that draw election timeouts.
    package var seed: UInt64 = 0

    package init() {}
}

/// One group as its owner starts it: who it is, and how far its state machine has come for good.
package struct GroupStart: Sendable {
    /// The group.
    package let group: GroupID
    /// Its placement on this node; never 0, never reused.
    package let replica: ReplicaID
    /// What the tree's manifest says is applied; replay starts strictly above it.
    package let appliedIndex: LogIndex
    /// The term of that entry; 0 for index 0.
    package let appliedTerm: Term
    /// Who is in the group as of that entry.
    package let configuration: Configuration

    /// A group whose state machine holds everything up to an applied entry.
    ///
    /// - Parameter configuration: nil: the replica is alone.
    package init(
        group: GroupID, replica: ReplicaID, appliedIndex: LogIndex = 0, appliedTerm: Term = 0,
        configuration: Configuration? = nil
    ) {
        precondition(replica != 0, "replica ids start at 1")
        self.group = group
        self.replica = replica
        self.appliedIndex = appliedIndex
        self.appliedTerm = appliedTerm
        self.configuration = configuration ?? Configuration(voters: [replica])
    }
}
