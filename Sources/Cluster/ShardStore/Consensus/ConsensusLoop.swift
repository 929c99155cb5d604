import Bytes
import ClusterModel
import Platform
import RaftCore
import Replication

/// The consensus lane: commands in, committed entries out, and all that nodes say about them.
///
/// **Group commit.** The lane takes all inputs that wait, and handles them in one *step*:
///
/// 1. Gather the new commands by shard, this node's own and those that others have forwarded.
/// 2. Unless they should gather longer, append each shard's commands as one entry. If another node
///    leads the shard, forward them there (``Forwarding``).
/// 3. Drain the replicator. If the log is free, one turn writes and syncs the entries of all
///    shards. Followers get the entries at the same time, so their syncs overlap with this one.
/// 4. Give each peer all that the step has for it, in one write (``OutgoingFrames``).
/// 5. Pass the committed entries of all shards to ``ApplyLoop`` at once, each with the clients that
///    wait for it on this node (``PendingEntries``).
///
/// Reads pass through no log. ``PendingReads`` confirms them in the same steps.
///
/// **Invariants.**
///
/// - A client is answered only after its entry is applied on this node. So it reads its own write
///   here, and the answer has the right place among its events.
/// - This node's commands for a shard reach the log in the order in which they came, whoever leads.
/// - A command makes one hop at most, and its result never crosses the network.
/// - A command gathers only while something is in flight, and at most until the next tick or until
///   its shard has ``StoreLimits/gatheredBytesMax``. So an idle node adds no delay.
/// - The lane never waits for a disk or a peer.
///
/// **Why commands gather.** An entry costs a sync on every node, and several writes to sockets.
/// That is far more than a command costs. So while a shard's last entry awaits its followers, or a
/// node without peers awaits its disk or its ``LogPace``, new commands wait and share the next
/// entry. Batches thus grow with the load.
///
/// **Why by node.** With that rule alone, each shard would keep its own rhythm, and 16 shards would
/// ask for 16 times as many syncs and writes. So the shards that a node leads propose together, in
/// a *round*, and all of them gather until the round is committed. Commands for other leaders leave
/// with the next write to their node. A shard that is far from its quorum, or has none, must not
/// stop the others, so a round holds them up for ``StoreLimits/roundNsMax`` at most.
///
/// **Why a commit notice may wait.** A follower learns of a commit from the next append. It needs a
/// write of its own only if none follows. While the log's turns follow each other closely, a notice
/// that no client waits for is therefore held back, again for ``StoreLimits/holdNs`` at most.
// Confined to the consensus lane.
final class ConsensusLoop: @unchecked Sendable {
    enum Input: Sendable {
        case proposal(Proposal)
        case read(ReadBarrier)
        /// The apply lane has met a split.
        indirect case shards(ShardMap)
        /// These commands landed behind the split of their shard.
        case strays([Proposal])
        case peer(PeerEvent)
        indirect case logTurn(LogCompletion)
        indirect case installed(InstalledCut)
        case applied([(shard: GroupID, index: LogIndex)])
        /// A shard's state came as a snapshot and is in the tree for good.
        indirect case snapshotInstalled(ShardPosition)
        /// An empty batch, so that an idle shard's stamp moves on.
        case beat(GroupID)
        /// Leaderships go to other nodes, then `done` is called: a graceful stop begins.
        case handOver(done: @Sendable () -> Void)
        /// An operator wants a shard, led here, on another node.
        case transfer(GroupID, NodeNumber, Answer<Void>)
        /// The time given to ``Outlets/rest`` is over.
        case paced
        case tick
        /// The node stops: what is not decided by now is answered with that.
        case stop

        /// Part of a commit's usual course. Anything else, a tick for one, ends all gathering.
        var isRoutine: Bool {
            switch self {
            case .proposal, .read, .peer(.frame), .logTurn, .applied, .paced: true
            default: false
            }
        }
    }

    /// Who gets what the lane makes; all of it is called on the lane and returns at once.
    struct Outlets: Sendable {
        let decided: @Sendable ([DecidedEntry]) -> Void
        let failed: @Sendable (StoreFailure) -> Void
        /// A shard's state must be fetched from a node.
        let fetch: @Sendable (GroupID, NodeNumber, LogIndex) -> Void
        /// A frame that the store's other lanes take care of.
        let frame: @Sendable (NodeNumber, PeerFrame) -> Void
        /// See ``ApplyLoop/Input/vacate(_:_:epoch:)``.
        var vacate: @Sendable (ShardID, [Split], _ epoch: UInt64) -> Void = { _, _, _ in }
        var areProcessorsShort: @Sendable () -> Bool = { false }
        /// Sends ``Input/paced`` after a while.
        var rest: @Sendable (Duration) -> Void = { _ in }
    }

    private let files: StoreFiles
    let replicator: Replicator
    let clock: any Clock
    let tickLength: Duration
    let isReadable: @Sendable (CommandList) -> Bool
    let meters: StoreMeters
    private let leadership: Leadership
    private let reports: SharedReports
    let outlets: Outlets
    let events: ShardStore.Events
    let cluster: ClusterLinks
    var gathered: SortedMap<GroupID, Gathered> = SortedMap()
    var round: Round = Round()
    /// True from when ``Input/paced`` is ordered to end a hold until it comes.
    private var isTimerSet: Bool = false
    /// The time and level of all entries of this step.
    var stamp: (ms: Milliseconds, level: ShardLevel)?
    var pending: PendingEntries = PendingEntries()
    var isStopped = false
    var tickCount: UInt64 = 0
    var turns: Turns = Turns()
    var router: CommandRouter
    var detour = CommandDetour()
    private(set) lazy var holdings = Holdings(
        self, owners: files.owners, hasLacked: hasLacked)
    private let hasLacked: Bool
    var forwarding = Forwarding()
    var reads = PendingReads()
    var membership = MembershipState()
    var watch: HealthWatch = HealthWatch()
    var rest: Rest = Rest()
    var handOver: HandOver?
    var outgoing: OutgoingFrames = OutgoingFrames()
    /// Lists that are empty between steps, and kept for their room.
    var commandGroups: [CommandGroup] = []
    var forwardingActions: [Forwarding.Action] = []
    var readActions: [PendingReads.Action] = []

    init(
        files: StoreFiles, clock: any Clock, options: ShardStoreOptions, cluster: ClusterLinks,
        meters: StoreMeters,
        leadership: Leadership, reports: SharedReports, outlets: Outlets,
        events: ShardStore.Events
    ) {
        self.files = files
        replicator = files.replicator
        router = CommandRouter(files.owners.map)
        self.clock = clock
        tickLength = options.tick
        isReadable = options.isReadable
        self.cluster = cluster
        self.meters = meters
        self.leadership = leadership
        self.reports = reports
        self.outlets = outlets
        self.events = events
        // The positions belong to the apply lane once that runs.
        hasLacked = files.positions.contains { $0.generation > 0 }
    }

    /// Makes one step with a batch of inputs, in order.
    func take(_ inputs: [Input]) {
        stamp = nil
        var isRoutine = true
        for input in inputs {
            if !input.isRoutine { isRoutine = false }
            handle(input)
            performActions()
        }
        if router.isHolding { for proposal in releasedCommands() { gather(proposal) } }
        if case let commands = detour.takeOutgoing(), !commands.isEmpty {
            events.remoteCommands(commands)
        }
        let mayWait = isRoutine && !isStopped
        let nowNs = replicator.options.hasPeers ? clock.monotonicNanoseconds() : 0
        let holdEndNs = proposeGathered(at: nowNs, mayWait: mayWait)
        let entries = drain()
        beginTurn()
        if let holdEndNs {
            forwardWithOtherFrames()
            if !gathered.isEmpty { setTimer(for: holdEndNs, at: nowNs) }
        }
        if let endNs = outgoing.holdNotices(at: nowNs, mayHold: mayWait && turns.areFrequent) {
            setTimer(for: endNs, at: nowNs)
        }
        sendOutgoing()
        if !entries.isEmpty { outlets.decided(entries) }
        if isStopped { abandon() }
    }

    private func handle(_ input: Input) {
        switch input {
        case .proposal(let proposal): gather(proposal)
        case .shards(let map):
            router.adopt(map)
            holdings.followOwners()
        case .strays(let strays): router.takeBack(strays)
        case .read(var barrier):
            if detour.isInUse { barrier.shards.removeAll(where: holdings.isRemote) }
            open(barrier)
        case .peer(let event): handle(event)
        case .logTurn(let completion):
            replicator.completed(completion)
            endTurn()
        case .installed(let cut):
            startGroups(at: cut.positions)
            holdings.follow(cut: cut.positions)
            files.release(cut)
        case .applied(let points):
            for point in points {
                replicator.applied(group: point.shard, through: point.index)
                reads.handleApplied(point.shard, through: point.index)
            }
        case .snapshotInstalled(let position):
            _ = replicator.install(
                position.shard, index: position.index, term: position.term,
                configuration: position.configuration)
            reads.handleApplied(position.shard, through: position.index)
        case .beat(let shard): beat(shard)
        case .handOver(let done): handOver = HandOver(done: done)
        case .transfer(let shard, let node, let answer): answer(handOver(shard, to: node))
        case .paced: (turns.isResting, isTimerSet) = (false, false)
        case .tick: tick()
        case .stop: isStopped = true
        }
    }

    private func tick() {
        tickCount += 1
        replicator.tick()
        pending.expire(at: tickCount)
        forwarding.tick { leader(of: $0) }
        reads.tick()
        performActions()
        tickCampaigns()
        if !cluster.isAlone { holdings.tick() }
        for proposal in detour.release(hasLocalCommands: { !undecidedCommands(of: $0).isEmpty }) {
            gather(proposal)
        }
        tickHealth()
        tickMembership()
        if tickCount % StoreLimits.reportTicks == 0 { reports.set(shardReports) }
    }

    /// One timer serves all holds, and is never cancelled: most holds end long before their time,
    /// and setting a timer for each would cost as much as they save. It runs for
    /// ``StoreLimits/holdNs`` at most, so it is soon enough for a hold that begins later.
    private func setTimer(for endNs: UInt64, at nowNs: UInt64) {
        if exchange(&isTimerSet, with: true) { return }
        outlets.rest(.nanoseconds(min(endNs - nowNs, StoreLimits.holdNs)))
    }

    /// Does what the replicas ask for, and returns the entries that they have committed.
    private func drain() -> [DecidedEntry] {
        var entries: [DecidedEntry] = []
        while true {
            reads.ask(leader: { leader(of: $0) }, request: { requestRead($0) })
            performActions()
            if replicator.drainIfQuiet() { break }
            let output = replicator.drain()
            if let failure = output.failure {
                isStopped = true
                abandon()
                outlets.failed(output.forgetfulGroup.map(StoreFailure.forgot) ?? .log(failure))
                break
            }
            for (shard, change) in output.roleChanges {
                let isLed = change.role == .leader
                if leadership.note(shard, isLed: isLed) { events.led(shard, isLed) }
            }
            entries.reserveCapacity(entries.count + output.committed.count)
            for committed in output.committed { entries.append(pending.decide(committed)) }
            for (shard, need) in output.snapshotsNeeded {
                outlets.fetch(shard, ReplicaName.node(of: need.from), need.index)
            }
            for (shard, grant) in output.reads {
                reads.settle(
                    shard, through: grant.position, index: grant.index,
                    applied: replicator.appliedIndex(shard))
            }
            for (shard, position) in output.readsLost {
                reads.settle(shard, through: position, index: nil, applied: 0)
            }
            for item in output.messages {
                outgoing.add(item)
                if outgoing.isFull { sendOutgoing() }
            }
            // Commands that waited for a leader need not wait for the next tick as well.
            for (shard, change) in output.roleChanges where change.leader != nil {
                forwarding.retry(shard, at: leader(of: shard))
                performActions()
            }
            // Reads that have gathered behind a confirmed question can be asked for now.
            if !output.hasMore, output.roleChanges.isEmpty, output.reads.isEmpty { break }
        }
        performActions()
        return entries
    }

    /// The log is dead or the node stops: what was proposed may or may not be on disk.
    private func abandon() {
        pending.expire(at: .max)
        for proposal in router.takeAll() + detour.takeHeld() {
            proposal.waiter.fail(.stopping)
        }
        forwarding.abandon()
        reads.abandon()
        performActions()
        handOver?.done()
        handOver = nil
    }
}
