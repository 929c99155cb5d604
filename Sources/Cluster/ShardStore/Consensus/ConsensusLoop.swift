import Bytes
import ClusterModel
import Platform
import RaftCore
import Replication

/// The consensus lane: proposals in, decided entries out; and everything that nodes say to each
/// other about it.
///
/// Batching is by waiting. While a turn of the log is being synced, entries gather; the next turn
/// takes them all. While other nodes have yet to answer, or a node without peers waits for its disk
/// or its ``LogPace``, a shard's commands gather; the next entry or frame takes them all. An entry
/// is bounded by ``StoreLimits/entryBytesMax``, so a burst becomes several.
///
/// A command for a shard that another node leads goes there in one hop; its answer comes from the
/// own apply lane, when the entry that holds it is applied *here*: so whoever was answered finds
/// what they wrote on the node that answered, and `sent` stands in the right place among events.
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
        /// The rest that ``LogPace`` asked for is over.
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

    /// Commands of one shard that stay together in one entry.
    struct CommandGroup {
        /// Who is told what became of it.
        enum Source {
            case here(Forwarding.Batch)
            case node(Origin)
        }

        /// A batch of another node.
        struct Origin {
            let node: NodeNumber
            let request: UInt64
            let window: UInt64
        }

        let commands: CommandList
        let source: Source
    }

    /// Commands of one shard that wait to travel together.
    private struct Gathered {
        var own: [Proposal] = []
        var forwarded: [CommandGroup] = []
        var bytes = 0

        mutating func add(_ proposal: Proposal) {
            own.append(proposal)
            bytes += proposal.command.count
        }

        mutating func add(_ commandGroup: CommandGroup) {
            forwarded.append(commandGroup)
            bytes += commandGroup.commands.byteCount
        }
    }

    /// Those who wait for one entry, until it is decided.
    struct Pending {
        let term: Term
        let waiters: DecidedEntry.Waiters
        let deadline: UInt64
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
    private var gathered: [GroupID: Gathered] = [:]
    var pending: [GroupID: [LogIndex: [Pending]]] = [:]
    /// Entries whose waiters give up at a tick, in that order.
    var deadlines: [(tick: UInt64, shard: GroupID, index: LogIndex)] = []
    /// The term of the newest decided entry of each shard.
    private var decidedTerms: [GroupID: Term] = [:]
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
    var encoder = RaftMessageEncoder()
    /// Messages of this drain, by the node they go to.
    var outgoing: [NodeNumber: ByteWriter] = [:]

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

    /// Takes a batch of inputs, in order.
    func take(_ inputs: [Input]) {
        var isRoutine = true
        for input in inputs {
            if !input.isRoutine { isRoutine = false }
            switch input {
            case .proposal(let proposal): gather(proposal)
            case .shards(let map):
                router.adopt(map)
                holdings.followOwners()
            case .strays(let strays): router.takeBack(strays)
            case .read(var barrier):
                if detour.isInUse { barrier.shards.removeAll(where: holdings.isRemote) }
                open(barrier)
            case .peer(let event):
                if let (shard, commandGroup) = take(event) {
                    gathered[shard, default: .init()].add(commandGroup)
                }
            case .logTurn(let completion):
                replicator.completed(completion)
                endTurn()
            case .installed(let cut):
                startGroups(at: cut.positions)
                holdings.follow(cut: cut.positions)
                files.release(cut)
            case .applied(let points): noteApplied(points)
            case .snapshotInstalled(let position): install(position)
            case .beat(let shard): beat(shard)
            case .handOver(let done): handOver = HandOver(done: done)
            case .transfer(let shard, let node, let answer): answer(handOver(shard, to: node))
            case .paced: turns.isResting = false
            case .tick: tick()
            case .stop: isStopped = true
            }
        }
        if router.isHolding { for proposal in releasedCommands() { gather(proposal) } }
        if case let commands = detour.takeOutgoing(), !commands.isEmpty {
            events.remoteCommands(commands)
        }
        if !gathered.isEmpty {
            proposeGathered(mayWait: !isStopped && isRoutine)
        }
        drain()
        beginTurn()
        if isStopped { abandon() }
    }

    private func gather(_ proposal: Proposal) {
        if let routed = router.route(proposal), !detour.isInUse || !detour.take(routed) {
            gathered[routed.shard, default: .init()].add(routed)
        }
    }

    func gatheredCommands(of shard: GroupID) -> [Proposal] { gathered[shard]?.own ?? [] }

    private func proposeGathered(mayWait: Bool) {
        for shard in gathered.keys.sorted() where !mayWait || !keepsGathering(shard) {
            guard let commands = gathered.removeValue(forKey: shard) else { continue }
            var commandGroups = group(commands.own)
            for commandGroup in commands.forwarded { commandGroups.append(commandGroup) }
            propose(commandGroups, to: shard)
        }
    }

    /// True while the shard's last commands wait for other nodes or the disk, and few new ones do.
    private func keepsGathering(_ shard: GroupID) -> Bool {
        guard gathered[shard]?.bytes ?? 0 < StoreLimits.gatheredBytesMax else { return false }
        return awaitsOwnDisk || replicator.awaitsFollowers(shard)
            || forwarding.windows[shard]?.count ?? 0 >= StoreLimits.forwardedBatchesMax
    }

    /// Commands that came together wait together, as many as an entry takes: a group for each
    /// would cost three arrays and a deadline a command.
    private func group(_ proposals: [Proposal]) -> [CommandGroup] {
        turns.proposed += proposals.count
        let batch = forwarding.batch(proposals, deadline: tickCount + StoreLimits.commandTicks)
        return batch.parts.map(Self.commandGroup)
    }

    static func commandGroup(_ batch: Forwarding.Batch) -> CommandGroup {
        CommandGroup(commands: batch.commands, source: .here(batch))
    }

    private func beat(_ shard: GroupID) {
        guard replicator.isLeading(shard) else { return }
        propose([Self.commandGroup(forwarding.batch([], deadline: tickCount))], to: shard)
    }

    private func tick() {
        tickCount += 1
        replicator.tick()
        expirePending()
        expireForwarded()
        tickReads()
        tickCampaigns()
        if !cluster.isAlone { holdings.tick() }
        for proposal in detour.release(hasLocalCommands: { !undecidedCommands(of: $0).isEmpty }) {
            gather(proposal)
        }
        tickHealth()
        tickMembership()
        if tickCount % StoreLimits.reportTicks == 0 { reports.set(shardReports) }
    }

    private func noteApplied(_ points: [(shard: GroupID, index: LogIndex)]) {
        for point in points {
            replicator.applied(group: point.shard, through: point.index)
            finishReads(of: point.shard, appliedThrough: point.index)
        }
    }

    private func install(_ position: ShardPosition) {
        _ = replicator.install(
            position.shard, index: position.index, term: position.term,
            configuration: position.configuration)
        finishReads(of: position.shard, appliedThrough: position.index)
    }

    // MARK: Proposing

    /// Cuts a shard's command groups into entries, or sends them where the shard is led.
    func propose(_ commandGroups: [CommandGroup], to shard: GroupID) {
        // A leader whose clock is off stamps nothing: what comes waits until another leads.
        guard replicator.isLeading(shard), !membership.isClockOff else {
            return forward(commandGroups, of: shard)
        }
        var commandGroups = commandGroups
        if forwarding.mustQueue(shard, for: cluster.node) {
            // Own commands wait behind earlier ones; those of other nodes need not.
            for commandGroup in commandGroups {
                if case .here(let batch) = commandGroup.source { park(batch, of: shard) }
            }
            commandGroups.removeAll { if case .here = $0.source { true } else { false } }
        }
        let stampMs = clock.wallMilliseconds()
        var first = 0
        while first < commandGroups.count {
            let next = commandGroups.endOfEntry(from: first) { $0.commands.byteCount }
            append(commandGroups[first..<next], to: shard, stampMs: stampMs)
            first = next
        }
    }

    private func append(
        _ commandGroups: ArraySlice<CommandGroup>, to shard: GroupID, stampMs: Milliseconds
    ) {
        var commands = commandGroups.first?.commands ?? []
        for next in commandGroups.dropFirst() { commands.append(contentsOf: next.commands) }
        let batch = CommandBatch(stampMs: stampMs, level: cluster.level, commands: commands)
        switch replicator.propose(group: shard, payload: batch.encoded()) {
        case .accepted(let index, let term):
            var offset = 0
            for commandGroup in commandGroups {
                switch commandGroup.source {
                case .here(let batch):
                    wait(batch.proposals, for: (shard, index, term), offset: offset)
                case .node(let origin):
                    reply(
                        origin.request, .accepted(index: index, term: term, offset: offset),
                        to: origin.node)
                }
                offset += commandGroup.commands.count
            }
        case .rejected(let reason):
            for commandGroup in commandGroups { refuse(commandGroup, of: shard, reason) }
        }
    }

    /// Has proposals wait for an entry.
    func wait(
        _ proposals: [Proposal], for entry: (shard: GroupID, index: LogIndex, term: Term),
        offset: Int
    ) {
        if proposals.isEmpty { return }
        let deadline = tickCount + StoreLimits.commandTicks
        pending[entry.shard, default: [:]][entry.index, default: []].append(
            Pending(
                term: entry.term, waiters: .init(offset: offset, proposals: proposals),
                deadline: deadline))
        deadlines.append((deadline, entry.shard, entry.index))
    }

    private func refuse(_ commandGroup: CommandGroup, of shard: GroupID, _ reason: ProposeRejection)
    {
        let outcome: PeerFrame.ForwardOutcome
        switch reason {
        case .unknownGroup, .notLeader, .transferring:
            if case .here(let batch) = commandGroup.source { return park(batch, of: shard) }
            outcome = .notLeader
        case .tooLarge: outcome = .tooLarge
        case .overloaded: outcome = .overloaded
        case .stopped: outcome = .notLeader
        }
        switch commandGroup.source {
        case .node(let origin): refuse(origin, of: shard, outcome)
        case .here(let batch):
            batch.fail(reason == .stopped ? .stopping : Self.error(outcome))
        }
    }

    static func error(_ outcome: PeerFrame.ForwardOutcome) -> ServiceError {
        switch outcome {
        case .accepted: .unknownOutcome
        case .notLeader: .leaderless
        case .tooLarge: ServiceError(.tooLarge, "the request is too large for the log")
        case .overloaded: .overloaded
        case .unreadable:
            ServiceError(
                .unavailable, "the node that leads here runs an older version and can't do this",
                retryAfterMs: 60_000)
        }
    }

    // MARK: Deciding

    private func drain() {
        while true {
            let didAsk = askReads()
            if !didAsk, replicator.drainIfQuiet() { break }
            let output = replicator.drain()
            if let failure = output.failure {
                isStopped = true
                abandon()
                outlets.failed(output.forgetfulGroup.map(StoreFailure.forgot) ?? .log(failure))
                return
            }
            for (shard, change) in output.roleChanges {
                let isLed = change.role == .leader
                if leadership.note(shard, isLed: isLed) { events.led(shard, isLed) }
            }
            let entries = output.committed.map(decide)
            if !entries.isEmpty { outlets.decided(entries) }
            for (shard, need) in output.snapshotsNeeded {
                outlets.fetch(shard, ReplicaName.node(of: need.from), need.index)
            }
            handleReads(output)
            for item in output.messages { enqueue(item) }
            // Commands that waited for a leader need not wait for the next tick as well.
            for (shard, change) in output.roleChanges where change.leader != nil { retry(shard) }
            if !output.hasMore, !didAsk, output.roleChanges.isEmpty { break }
        }
        sendOutgoing()
    }

    private func decide(_ committed: CommittedEntry) -> DecidedEntry {
        let entry = committed.entry
        if entry.term > decidedTerms[committed.group, default: 0] {
            decidedTerms[committed.group] = entry.term
            refuseOvertaken(committed.group, by: entry)
        }
        var waiters: [DecidedEntry.Waiters] = []
        for mine in pending[committed.group]?.removeValue(forKey: entry.index) ?? [] {
            #if PlantedBugs
                let isMine = mine.term == entry.term || PlantedBug.answerByIndex.isOn
            #else
                let isMine = mine.term == entry.term
            #endif
            if isMine {
                waiters.append(mine.waiters)
            } else {
                // Another leader's entry took its place: it never will be.
                mine.waiters.fail(.leaderless)
            }
        }
        return DecidedEntry(shard: committed.group, entry: entry, waiters: waiters)
    }

    /// An entry of a new term is decided: what an older term had behind it never will be.
    private func refuseOvertaken(_ shard: GroupID, by entry: RaftCore.Entry) {
        #if PlantedBugs
            if PlantedBug.answerByIndex.isOn { return }
        #endif
        for index in (pending[shard] ?? [:]).keys.sorted() where index > entry.index {
            failPending(shard, index, .leaderless) { $0.term < entry.term }
        }
    }

    /// Those who waited too long are told that nobody knows.
    private func expirePending() {
        let due = deadlines.prefix { $0.tick <= tickCount }
        if due.isEmpty { return }
        for item in due {
            failPending(item.shard, item.index, .unknownOutcome) { $0.deadline <= tickCount }
        }
        deadlines.removeFirst(due.count)
    }

    private func failPending(
        _ shard: GroupID, _ index: LogIndex, _ error: ServiceError, where isOver: (Pending) -> Bool
    ) {
        guard let waiting = pending[shard]?[index] else { return }
        let left = waiting.filter { !isOver($0) }
        pending[shard]?[index] = left.isEmpty ? nil : left
        for item in waiting where isOver(item) { item.waiters.fail(error) }
    }

    /// The log is dead or the node stops: what was proposed may or may not be on disk.
    private func abandon() {
        for shard in pending.keys.sorted() {
            for index in (pending[shard] ?? [:]).keys.sorted() {
                failPending(shard, index, .unknownOutcome) { _ in true }
            }
        }
        pending = [:]
        deadlines = []
        for proposal in router.takeAll() + detour.takeHeld() {
            proposal.waiter.fail(.stopping)
        }
        abandonForwarded()
        abandonReads()
        handOver?.done()
        handOver = nil
    }
}
