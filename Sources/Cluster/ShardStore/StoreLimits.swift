package import ClusterModel

/// Every limit of a store's own queues, and of what nodes do for each other, in one place. When a
/// queue is full the caller is refused with a time to come back. Times in ticks of the consensus
/// lane (50 ms) where they say so.
package enum StoreLimits {
    /// Commands that wait for the consensus lane.
    static let commandsMax = 32_768
    /// Bytes of commands that are given in and not yet applied.
    static let commandBytesMax = 64 << 20
    /// Bytes of commands in one log entry.
    package static let entryBytesMax = 512 << 10
    /// Bytes of a shard's commands that go at once, whatever is under way.
    static let gatheredBytesMax = 64 << 10
    /// How long the shards that a node leads wait for each other's followers: 15 ms. An overloaded
    /// node needs several for a round, and gains most from rounds.
    static let roundNsMax: UInt64 = 15_000_000
    /// How long anything else waits in the hope of sharing a sync or a write: 5 ms.
    static let holdNs: UInt64 = 5_000_000
    /// In the long run, at most one in so many commit notices for a peer is held in vain.
    static let holdPenalty: Int = 64
    /// Small batches that go to a leader before it answers. It answers when it makes an entry, so
    /// with only one, commands that come a moment later would miss that entry.
    static let forwardedBatchesMax = 4
    /// Bytes of a shard's log entries that are proposed and not yet applied.
    package static let unappliedBytesMax = 8 << 20
    /// Inputs that wait for the apply lane, completions apart.
    static let applyInputsMax = 65_536
    /// Inputs of the apply lane that an event loop takes in one turn.
    static let briefInputsMax: Int = 4
    /// Bytes of frames of other nodes that wait for the consensus lane; more is dropped, as by a
    /// network that loses frames.
    static let peerBytesMax = 64 << 20
    /// What a frame counts beside its bytes.
    static let peerFrameOverhead = 256
    /// When an overloaded store wants to be asked again.
    package static let retryMs: Milliseconds = 500
    /// How soon a store that refuses commands looks whether it still has to.
    static let pressureCheck = Duration.milliseconds(10)

    // MARK: What was erased

    /// From an erasure until older tables are merged: well above the 10 minutes of a cut.
    static let erasedMsMax: Milliseconds = 6 * 3_600_000
    /// So long after a start, a purge that is overdue begins.
    static let purgeAfterStartMs: Milliseconds = 10_000

    // MARK: Snapshots of shards

    /// The rate at which a node fetches a shard, so that its disk stays free for those who chat.
    package static let snapshotBytesPerSecond: UInt64 = 64 << 20
    /// States of shards that are pinned for other nodes, those being pinned included.
    static let exportsMax = 4
    /// Such a state is let go of when nobody has asked for it for so long.
    static let exportIdleMs: Milliseconds = 60_000
    /// And so long after its last rows were sent: they may be asked for again.
    static let exportGraceMs: Milliseconds = 15_000
    /// So long a first question is taken for a repeated one, and answered from the same state.
    static let exportFreshMs: Milliseconds = 10_000
    /// How often it is looked for states whose time is over.
    static let exportCheck = Duration.seconds(10)

    // MARK: Clusters

    /// The shortest election timeout, in round trips between voters.
    static let electionRoundTrips: UInt64 = 10
    /// Ticks that a command waits for a leader or a decision: 5 s, then its outcome is unknown.
    static let commandTicks: UInt64 = 100
    /// Ticks that a batch may be under way to a node that no longer leads its shard: 300 ms.
    static let strayTicks: UInt64 = 6
    /// Ticks without a leader of some shard within reach, after which a node is not ready: 5 s.
    static let outOfTouchTicks: UInt64 = 100
    /// Ticks without a leader, after which a node goes on without a shard of conversations: 3 s.
    static let downTicks: UInt64 = 60
    /// Ticks that a read waits for its shards: 5 s.
    static let readTicks: UInt64 = 100
    /// Ticks that a question to a leader may stay without an answer before it is put again: 1 s.
    static let askTicks: UInt64 = 20
    /// Reads that wait at once.
    static let readsMax = 65_536
    /// Ticks between looks at who should be in a group and who should lead it: 1 s.
    static let membershipTicks: UInt64 = 20
    /// A node whose clock is further from the majority's does not lead: 10 s.
    static let clockOffsetMsMax: Milliseconds = 10_000
    /// Ticks between reports for `/status`: half a second.
    static let reportTicks: UInt64 = 10
    /// Leaderships that a node hands over in one look.
    static let movesMax = 8
    /// Entries that a learner may lack when it becomes a voter.
    static let promotionLag: UInt64 = 256
    /// Ticks after which the replicas of a node that leaves are put out, whatever it says: 30 s.
    static let leavingTicksMax: UInt64 = 600
    /// Seconds for which a refusal is shown; while its reason lasts it is told again each minute.
    static let refusalAgeMax = 130
    /// Seconds after which a peer that has disowned this node, and is dialed each second, is gone.
    static let disowningAgeMax = 10
}
