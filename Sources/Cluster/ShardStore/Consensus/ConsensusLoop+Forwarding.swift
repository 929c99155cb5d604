import Bytes
import ClusterModel
import RaftCore
import Replication

/// Commands on their way to other nodes, and those that wait until somebody leads their shard.
///
/// One user's commands stay in order while leaders change. Batches of a shard go to one node at a
/// time: those under way together are a *window*. When one of a window is refused, the leader
/// refuses the rest, and nothing goes anywhere before the whole window has come back: a later batch
/// must not be taken by a node that refused an earlier one a moment before it came to lead.
struct Forwarding {
    /// Sent to a leader that has not said yet what became of it.
    struct Sent {
        let shard: GroupID
        let node: NodeNumber
        let batch: Batch
    }

    /// Commands of one shard, on their way or waiting for a leader.
    struct Batch {
        let proposals: [Proposal]
        let deadline: UInt64
        /// The place of the first among the shard's commands: what is sent again keeps it.
        let age: UInt64

        /// The batch in pieces of which each fits into a log entry.
        var parts: [Batch] {
            var parts: [Batch] = []
            var first = 0
            while first < proposals.count {
                let next = proposals.endOfEntry(from: first) { $0.command.count }
                if next - first == proposals.count { return [self] }
                parts.append(
                    Batch(
                        proposals: Array(proposals[first..<next]), deadline: deadline,
                        age: age + UInt64(first)))
                first = next
            }
            return parts
        }

        var commands: CommandList {
            // A length takes at most three bytes.
            var commands = CommandList(capacity: Forwarding.bytes(proposals) + 3 * proposals.count)
            for proposal in proposals { commands.append(proposal.command) }
            return commands
        }

        func fail(_ error: ServiceError) {
            for proposal in proposals { proposal.waiter.fail(error) }
        }
    }

    /// A shard's batches under way.
    struct Window {
        /// The first one's request.
        let name: UInt64
        let node: NodeNumber
        var count = 0
        /// Ticks since another node leads the shard.
        var strayTicks: UInt64 = 0
    }

    /// A node's window of which a batch was refused here.
    struct RefusedWindow: Hashable {
        let node: NodeNumber
        let shard: GroupID
    }

    var sent: [UInt64: Sent] = [:]
    /// Where each shard's batches under way were sent.
    var windows: [GroupID: Window] = [:]
    /// What waits, the oldest first.
    var parked: [GroupID: [Batch]] = [:]
    var parkedBytes = 0
    var nextRequest: UInt64 = 0
    private var nextAge: UInt64 = 0
    /// The newest window of each node and shard that was refused here.
    var refused: [RefusedWindow: UInt64] = [:]

    /// True when a shard's commands must wait behind earlier ones, which wait themselves or are
    /// under way to another node.
    func mustQueue(_ shard: GroupID, for node: NodeNumber) -> Bool {
        if let window = windows[shard], window.node != node { return true }
        return parked[shard] != nil
    }

    mutating func take(_ request: UInt64) -> Sent? {
        guard let item = sent.removeValue(forKey: request) else { return nil }
        windows[item.shard]?.count -= 1
        if windows[item.shard]?.count == 0 { windows[item.shard] = nil }
        return item
    }

    /// A new batch, younger than all others.
    mutating func batch(_ proposals: [Proposal], deadline: UInt64) -> Batch {
        defer { nextAge += UInt64(proposals.count) }
        return Batch(proposals: proposals, deadline: deadline, age: nextAge)
    }

    /// Has a batch wait at its place. False when too much waits.
    mutating func park(_ batch: Batch, of shard: GroupID) -> Bool {
        let bytes = Self.bytes(batch.proposals)
        guard parkedBytes + bytes <= StoreLimits.commandBytesMax else { return false }
        parkedBytes += bytes
        let waiting = parked[shard] ?? []
        let place = waiting.firstIndex { $0.age > batch.age } ?? waiting.count
        parked[shard, default: []].insert(batch, at: place)
        return true
    }

    /// Takes what waits for a shard, to be tried or ended.
    mutating func takeParked(_ shard: GroupID) -> [Batch] {
        let items = parked.removeValue(forKey: shard) ?? []
        for item in items { parkedBytes -= Self.bytes(item.proposals) }
        return items
    }

    static func bytes(_ proposals: [Proposal]) -> Int {
        proposals.reduce(0) { $0 + $1.command.count }
    }
}

extension ConsensusLoop {
    /// The node that leads a shard, as far as this one knows and can reach it.
    func leaderNode(of shard: GroupID) -> NodeNumber? {
        guard let leader = replicator.leader(of: shard) else { return nil }
        let node = ReplicaName.node(of: leader)
        return cluster.isConnected(node) ? node : nil
    }

    /// Sends command groups where their shard is led; parks them while nobody knows where. Those of
    /// other nodes go back: a command makes one hop.
    func forward(_ commandGroups: [CommandGroup], of shard: GroupID) {
        var mine: [Forwarding.Batch] = []
        for commandGroup in commandGroups {
            switch commandGroup.source {
            case .node(let origin): refuse(origin, of: shard, .notLeader)
            case .here(let batch): mine.append(batch)
            }
        }
        let proposals = mine.flatMap(\.proposals)
        guard let first = mine.first, !proposals.isEmpty else { return }
        let batch = Forwarding.Batch(
            proposals: proposals, deadline: first.deadline, age: first.age)
        if let node = leaderNode(of: shard), !forwarding.mustQueue(shard, for: node) {
            send(batch, of: shard, to: node)
        } else {
            park(batch, of: shard)
        }
    }

    /// Sends a batch, in frames that an entry can take.
    private func send(_ batch: Forwarding.Batch, of shard: GroupID, to node: NodeNumber) {
        let unsent = batch.parts.drop { sendPart($0, of: shard, to: node) }
        for part in unsent { park(part, of: shard) }
    }

    private func sendPart(
        _ part: Forwarding.Batch, of shard: GroupID, to node: NodeNumber
    ) -> Bool {
        forwarding.nextRequest += 1
        let request = forwarding.nextRequest
        let window = forwarding.windows[shard] ?? .init(name: request, node: node)
        let frame = PeerFrame.ForwardedBatch(
            request: request, window: window.name, shard: shard, epoch: cluster.epoch,
            commands: part.commands)
        guard cluster.send(.propose(frame), to: node) else { return false }
        forwarding.sent[request] = Forwarding.Sent(shard: shard, node: node, batch: part)
        forwarding.windows[shard] = window
        forwarding.windows[shard]?.count += 1
        return true
    }

    /// Has commands of this node wait for a leader.
    func park(_ batch: Forwarding.Batch, of shard: GroupID) {
        if batch.proposals.isEmpty || forwarding.park(batch, of: shard) { return }
        batch.fail(.overloaded)
    }

    /// Takes what another node's leader said of a forwarded batch.
    func handleOutcome(_ outcome: PeerFrame.ForwardOutcome, of request: UInt64) {
        guard let sent = forwarding.take(request) else { return }
        switch outcome {
        case .accepted(let index, let term, let offset):
            // Applied already: its results went by, and nobody can tell them any more.
            guard index > (replicator.handedOut(sent.shard)) else {
                return sent.batch.fail(.unknownOutcome)
            }
            wait(sent.batch.proposals, for: (sent.shard, index, term), offset: offset)
        case .notLeader: park(sent.batch, of: sent.shard)
        case .overloaded, .tooLarge, .unreadable:
            sent.batch.fail(Self.error(outcome))
        }
    }

    /// Takes a batch that a node sent, to be proposed here; nil when it is refused.
    func handleForwarded(_ batch: PeerFrame.ForwardedBatch, from node: NodeNumber) -> CommandGroup?
    {
        let origin = CommandGroup.Origin(node: node, request: batch.request, window: batch.window)
        // Nothing is remembered of shards that there are not: any number may come.
        guard replicator.has(batch.shard) else {
            reply(batch.request, .notLeader, to: node)
            return nil
        }
        let refused = forwarding.refused[.init(node: node, shard: batch.shard)]
        #if PlantedBugs
            let isOld = batch.epoch < cluster.epoch && !PlantedBug.acceptOldEpoch.isOn
        #else
            let isOld = batch.epoch < cluster.epoch
        #endif
        guard !isOld, refused != batch.window else {
            refuse(origin, of: batch.shard, .notLeader)
            return nil
        }
        // What stands in the log must be applied by every node, now and at each start.
        guard isReadable(batch.commands) else {
            refuse(origin, of: batch.shard, .unreadable)
            return nil
        }
        return CommandGroup(commands: batch.commands, source: .node(origin))
    }

    /// Sends a node's batch back, and what follows it in its window.
    func refuse(
        _ origin: CommandGroup.Origin, of shard: GroupID, _ outcome: PeerFrame.ForwardOutcome
    ) {
        forwarding.refused[.init(node: origin.node, shard: shard)] = origin.window
        reply(origin.request, outcome, to: origin.node)
    }

    /// A node's connection is new: so are its windows.
    func forgetWindows(of node: NodeNumber) {
        forwarding.refused = forwarding.refused.filter { $0.key.node != node }
    }

    /// Says what became of a batch that a node sent.
    func reply(_ request: UInt64, _ outcome: PeerFrame.ForwardOutcome, to node: NodeNumber) {
        _ = cluster.send(.proposed(request: request, outcome), to: node)
    }

    /// A node is gone: what was sent to it may be in the log or not.
    func loseForwarded(to node: NodeNumber) {
        giveUpSent { $0.node == node }
    }

    /// What was sent to a node that does not lead its shard any more may never be answered, if that
    /// node is paused or cut off: it must not hold up what comes after it. A moment is left for
    /// answers on their way, as after a leadership that was handed over.
    private func giveUpStrays() {
        for shard in forwarding.windows.keys.sorted() {
            guard let window = forwarding.windows[shard] else { continue }
            let isLed = replicator.isLeading(shard)
            let leader = isLed ? cluster.node : leaderNode(of: shard)
            guard let leader, leader != window.node else {
                forwarding.windows[shard]?.strayTicks = 0
                continue
            }
            forwarding.windows[shard]?.strayTicks += 1
            guard window.strayTicks >= StoreLimits.strayTicks else { continue }
            giveUpSent { $0.shard == shard }
        }
    }

    /// Tries what is parked again, and ends what waited too long.
    func expireForwarded() {
        giveUpStrays()
        for shard in forwarding.parked.keys.sorted() { retry(shard) }
        giveUpSent { $0.batch.deadline <= tickCount }
    }

    /// Tries again what waits for a shard's leader, unless some of it is still on its way.
    func retry(_ shard: GroupID) {
        let waiting = forwarding.takeParked(shard)
        for batch in waiting where batch.deadline <= tickCount { batch.fail(.unknownOutcome) }
        let batches = waiting.filter { $0.deadline > tickCount }
        guard forwarding.windows[shard] == nil else {
            for batch in batches { park(batch, of: shard) }
            return
        }
        if replicator.isLeading(shard), !membership.isClockOff {
            return propose(batches.flatMap(\.parts).map(Self.commandGroup), to: shard)
        }
        let node = leaderNode(of: shard)
        for batch in batches {
            if let node, forwarding.parked[shard] == nil {
                send(batch, of: shard, to: node)
            } else {
                park(batch, of: shard)
            }
        }
    }

    func abandonForwarded() {
        giveUpSent { _ in true }
        for shard in forwarding.parked.keys.sorted() {
            for item in forwarding.takeParked(shard) { item.fail(.unknownOutcome) }
        }
        forwarding = Forwarding()
    }

    /// Stops waiting for the sent batches that match, oldest first. Their outcome is unknown.
    private func giveUpSent(where matches: (Forwarding.Sent) -> Bool) {
        for request in forwarding.sent.filter({ matches($0.value) }).keys.sorted() {
            forwarding.take(request)?.batch.fail(.unknownOutcome)
        }
    }
}
