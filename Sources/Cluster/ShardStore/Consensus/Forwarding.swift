import Bytes
import ClusterModel
import RaftCore
import Replication

/// Brings commands to the leader of their shard: input in, actions out, and no I/O.
///
/// One user's commands stay in order while leaders change. Batches of a shard go to one node at a
/// time, and those under way together are a *window*. When the leader refuses one batch of a
/// window, it refuses the rest, and nothing goes anywhere before the whole window has come back.
/// Otherwise a node could refuse an earlier batch, come to lead, and take a later one. A batch that
/// cannot go now is *parked*, and later commands wait behind it.
///
/// Perform the ``actions`` after each input, in order.
struct Forwarding {
    enum Action {
        /// If the frame is lost for certain, answer with ``Forwarding/handleUnsent(_:)``.
        case forward(Sent)
        /// Parked batches go into the log here.
        case propose([ProposalBatch], GroupID)
        /// The batch is in the leader's log, from command number `offset` of this entry on.
        case wait(ProposalBatch, GroupID, index: LogIndex, term: Term, offset: Int)
        case fail(ProposalBatch, ServiceError)
        case reply(PeerFrame.ForwardOutcome, to: Origin)
    }

    /// A batch that has gone to a leader, which has not answered yet.
    struct Sent {
        let request: UInt64
        let window: UInt64
        let shard: GroupID
        let node: NodeNumber
        let batch: ProposalBatch
    }

    /// Names a batch that another node has sent here.
    struct Origin {
        let node: NodeNumber
        let request: UInt64
        let window: UInt64
    }

    private struct Window {
        /// The request of its first batch.
        let name: UInt64
        let node: NodeNumber
        var count: Int = 0
        /// Ticks since another node leads the shard.
        var strayTicks: UInt64 = 0
    }

    private struct Sender: Hashable {
        let node: NodeNumber
        let shard: GroupID
    }

    /// The caller takes them by swapping in an empty list, so both lists keep their room.
    var actions: [Action] = []
    private var sent: SortedMap<UInt64, Sent> = SortedMap()
    private var windows: SortedMap<GroupID, Window> = SortedMap()
    /// The oldest first.
    private var parked: SortedMap<GroupID, [ProposalBatch]> = SortedMap()
    private var parkedBytes: Int = 0
    /// The newest window of each node and shard that was refused here.
    private var refused: [Sender: UInt64] = [:]
    private var lastRequest: UInt64 = 0
    private var nextAge: UInt64 = 0
    private var tickCount: UInt64 = 0

    var hasParked: Bool { !parked.isEmpty }
    var hasRefused: Bool { !refused.isEmpty }

    /// True if so many batches of a shard are under way that further commands should gather.
    func isWindowFull(_ shard: GroupID) -> Bool {
        windows[shard]?.count ?? 0 >= StoreLimits.forwardedBatchesMax
    }

    /// True if no earlier commands of a shard are parked or under way, so that new ones may go into
    /// the log here.
    func isClear(_ shard: GroupID) -> Bool {
        windows.place(of: shard) == nil && parked.place(of: shard) == nil
    }

    /// The batches of a shard that are parked or under way.
    func batches(of shard: GroupID) -> [ProposalBatch] {
        sent.values.filter { $0.shard == shard }.map(\.batch) + (parked[shard] ?? [])
    }

    // MARK: This node's commands

    /// A new batch, younger than all others.
    mutating func batch(_ proposals: [Proposal]) -> ProposalBatch {
        defer { nextAge += UInt64(proposals.count) }
        return ProposalBatch(
            proposals: proposals, deadline: tickCount + StoreLimits.commandTicks, age: nextAge)
    }

    /// Sends a batch to another node that leads its shard, or else parks it.
    mutating func forward(_ batch: ProposalBatch, of shard: GroupID, to leader: ShardLeader) {
        guard case .node(let node) = leader, windows[shard]?.node ?? node == node,
            parked.place(of: shard) == nil
        else { return park(batch, of: shard) }
        batch.forEachPart { part in
            lastRequest += 1
            let first = Window(name: lastRequest, node: node)
            let place = windows.place(of: shard, default: first)
            windows[at: place].count += 1
            let item = Sent(
                request: lastRequest, window: windows[at: place].name, shard: shard, node: node,
                batch: part)
            sent.set(item, for: item.request)
            actions.append(.forward(item))
        }
    }

    /// Has a batch wait for a leader, at the place that its age gives it.
    mutating func park(_ batch: ProposalBatch, of shard: GroupID) {
        if batch.proposals.isEmpty { return }
        let bytes = batch.bytes
        guard parkedBytes + bytes <= StoreLimits.commandBytesMax else {
            return actions.append(.fail(batch, .overloaded))
        }
        parkedBytes += bytes
        let place = parked.place(of: shard, default: [])
        let older = parked[at: place].lastIndex { $0.age < batch.age }
        parked[at: place].insert(batch, at: older.map { $0 + 1 } ?? 0)
    }

    /// Takes a leader's answer.
    ///
    /// - Parameter handedOut: the highest index of a shard that has gone to the apply lane.
    mutating func handleOutcome(
        _ outcome: PeerFrame.ForwardOutcome, of request: UInt64, handedOut: (GroupID) -> LogIndex
    ) {
        guard let item = take(request) else { return }
        switch outcome {
        case .accepted(let index, let term, let offset) where index > handedOut(item.shard):
            actions.append(.wait(item.batch, item.shard, index: index, term: term, offset: offset))
        case .notLeader: park(item.batch, of: item.shard)
        case .accepted, .overloaded, .tooLarge, .unreadable:
            actions.append(.fail(item.batch, outcome.error))
        }
    }

    /// The frame of a request has not left this node.
    mutating func handleUnsent(_ request: UInt64) {
        if let item = take(request) { park(item.batch, of: item.shard) }
    }

    /// A node is gone. What was sent to it may be in the log or not.
    mutating func handleDisconnect(of node: NodeNumber) { giveUpSent { $0.node == node } }

    /// Tries a shard's parked batches again, unless others are still under way.
    mutating func retry(_ shard: GroupID, at leader: ShardLeader) {
        var batches = takeParked(shard)
        for batch in batches where batch.deadline <= tickCount {
            actions.append(.fail(batch, .unknownOutcome))
        }
        batches.removeAll { $0.deadline <= tickCount }
        if batches.isEmpty { return }
        let leader = windows.place(of: shard) == nil ? leader : .unreachable
        if leader == .here { return actions.append(.propose(batches, shard)) }
        for batch in batches { forward(batch, of: shard, to: leader) }
    }

    /// Tries all parked batches again, and ends those that have waited too long.
    mutating func tick(leader: (GroupID) -> ShardLeader) {
        tickCount += 1
        for shard in windows.keys { giveUpIfStray(shard, leader(shard)) }
        for shard in parked.keys { retry(shard, at: leader(shard)) }
        giveUpSent { [tickCount] in $0.batch.deadline <= tickCount }
    }

    /// Ends all batches, because the node stops.
    mutating func abandon() {
        giveUpSent { _ in true }
        for shard in parked.keys {
            for batch in takeParked(shard) { actions.append(.fail(batch, .unknownOutcome)) }
        }
    }

    /// A former leader that is paused or cut off may never answer, and must not hold up later
    /// commands. A moment is left for answers on their way, as after a hand-over.
    private mutating func giveUpIfStray(_ shard: GroupID, _ leader: ShardLeader) {
        guard let place = windows.place(of: shard) else { return }
        let window = windows[at: place]
        let isStray = leader != .unreachable && leader != .node(window.node)
        windows[at: place].strayTicks = isStray ? window.strayTicks + 1 : 0
        if isStray, window.strayTicks >= StoreLimits.strayTicks { giveUpSent { $0.shard == shard } }
    }

    private mutating func giveUpSent(where matches: (Sent) -> Bool) {
        for item in sent.values.filter(matches) {
            _ = take(item.request)
            actions.append(.fail(item.batch, .unknownOutcome))
        }
    }

    private mutating func take(_ request: UInt64) -> Sent? {
        guard let item = sent.remove(request), let place = windows.place(of: item.shard) else {
            return nil
        }
        windows[at: place].count -= 1
        if windows[at: place].count == 0 { windows.remove(at: place) }
        return item
    }

    private mutating func takeParked(_ shard: GroupID) -> [ProposalBatch] {
        let batches = parked.remove(shard) ?? []
        for batch in batches { parkedBytes -= batch.bytes }
        return batches
    }

    // MARK: Other nodes' commands

    /// Checks a batch of another node. Returns whom to answer if it may be proposed here.
    ///
    /// - Parameters:
    ///   - hasShard: whether this node has a group for the batch's shard.
    ///   - epoch: that of this node's map.
    mutating func admit(
        _ batch: PeerFrame.ForwardedBatch, from node: NodeNumber, hasShard: Bool, epoch: UInt64,
        isReadable: (CommandList) -> Bool
    ) -> Origin? {
        let origin = Origin(node: node, request: batch.request, window: batch.window)
        #if PlantedBugs
            let isOld = batch.epoch < epoch && !PlantedBug.acceptOldEpoch.isOn
        #else
            let isOld = batch.epoch < epoch
        #endif
        if !hasShard {
            // Nothing is remembered of unknown shards, since any number of them may come.
            actions.append(.reply(.notLeader, to: origin))
        } else if isOld || refused[Sender(node: node, shard: batch.shard)] == batch.window {
            refuse(origin, of: batch.shard, .notLeader)
        } else if !isReadable(batch.commands) {
            // Every node must be able to apply what is in the log, now and at each start.
            refuse(origin, of: batch.shard, .unreadable)
        } else {
            return origin
        }
        return nil
    }

    /// Sends a node's batch back, and with it all that follow it in its window.
    mutating func refuse(_ origin: Origin, of shard: GroupID, _ outcome: PeerFrame.ForwardOutcome) {
        refused[Sender(node: origin.node, shard: shard)] = origin.window
        actions.append(.reply(outcome, to: origin))
    }

    /// A node's connection is new, and so are the names of its windows.
    mutating func handleConnect(of node: NodeNumber) {
        refused = refused.filter { $0.key.node != node }
    }
}

extension PeerFrame.ForwardOutcome {
    /// What the senders of the commands are told if the batch ends with this outcome.
    var error: ServiceError {
        switch self {
        // The entry was applied before the answer came, so nobody has its results any more.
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
}
