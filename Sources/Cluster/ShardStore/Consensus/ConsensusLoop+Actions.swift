import ClusterModel
import RaftCore
import Replication

/// Connects ``Forwarding`` and ``PendingReads`` with the replicator and the other nodes.
extension ConsensusLoop {
    /// The other node that leads a shard, as far as this one knows and can reach it.
    func leaderNode(of shard: GroupID) -> NodeNumber? {
        guard let leader = replicator.leader(of: shard) else { return nil }
        let node = ReplicaName.node(of: leader)
        return outgoing.isConnected(node) ? node : nil
    }

    func leader(of shard: GroupID) -> ShardLeader {
        if replicator.isLeading(shard) {
            return membership.isClockOff ? .hereWithWrongClock : .here
        }
        return leaderNode(of: shard).map(ShardLeader.node) ?? .unreachable
    }

    func open(_ barrier: ReadBarrier) {
        if isStopped { barrier.done(.stopping) } else { reads.open(barrier) }
    }

    /// Asks the replica here for a read position; nil if it refuses.
    func requestRead(_ shard: GroupID) -> UInt64? {
        guard case .waiting(let position) = replicator.requestRead(shard) else { return nil }
        return position
    }

    func reply(_ outcome: PeerFrame.ForwardOutcome, to origin: Forwarding.Origin) {
        outgoing.add(.proposed(request: origin.request, outcome), to: origin.node)
    }

    /// Does what both machines ask for. An action may give them further input.
    func performActions() {
        while !forwarding.actions.isEmpty {
            swap(&forwarding.actions, &forwardingActions)
            for action in forwardingActions { perform(action) }
            forwardingActions.removeAll(keepingCapacity: true)
        }
        while !reads.actions.isEmpty {
            swap(&reads.actions, &readActions)
            for action in readActions { perform(action) }
            readActions.removeAll(keepingCapacity: true)
        }
    }

    private func perform(_ action: Forwarding.Action) {
        switch action {
        case .forward(let sent):
            let batch = PeerFrame.ForwardedBatch(
                request: sent.request, window: sent.window, shard: sent.shard, epoch: cluster.epoch,
                commands: sent.batch.commands)
            outgoing.add(.propose(batch), to: sent.node, as: .forward(sent.request))
        case .propose(let batches, let shard): propose(parked: batches, to: shard)
        case .wait(let batch, let shard, let index, let term, let offset):
            wait(batch, of: shard, index: index, term: term, offset: offset)
        case .fail(let batch, let error): batch.fail(error)
        case .reply(let outcome, let origin): reply(outcome, to: origin)
        }
    }

    private func perform(_ action: PendingReads.Action) {
        switch action {
        case .ask(let node, let request, let shards):
            outgoing.add(.readAsk(request: request, shards: shards), to: node, as: .read(request))
        case .answer(let node, let request, let answers):
            outgoing.add(.readAnswer(request: request, answers), to: node)
        case .finish(let barrier, let error): barrier.done(error)
        }
    }

    /// Gives each peer what is due for it.
    func sendOutgoing() {
        for request in outgoing.send(by: { cluster.send(frames: $0, to: $1) }) {
            switch request {
            case .forward(let number): forwarding.handleUnsent(number)
            case .read(let number): reads.handleUnsent(number)
            }
        }
        performActions()
    }
}
