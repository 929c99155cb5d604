import Bytes
import Platform
import RaftCore
import Replication

/// What comes from other nodes.
extension ConsensusLoop {
    func handle(_ event: PeerEvent) {
        cluster.note(event)
        switch event {
        case .connected(let hello):
            outgoing.connect(hello.node)
            forwarding.handleConnect(of: hello.node)
            if !cluster.isUpToDate(hello.node) {
                events.notice(
                    "node \(hello.node) runs an older release, which cannot read this cluster's "
                        + "data: it gets none until it runs that of the others")
            }
            events.notice("node \(hello.node) is connected")
            // A node that has missed a change of keys or addresses cannot call back to ask for it.
            if cluster.epoch > 1 { _ = cluster.send(.map(cluster.map), to: hello.node) }
            holdings.report()
            events.channel(hello.node)
        case .disconnected(let node, _):
            events.notice("node \(node) is gone")
            guard !cluster.isConnected(node) else { return }
            replicator.lost { ReplicaName.node(of: $0) == node }
            outgoing.disconnect(node)
            forwarding.handleDisconnect(of: node)
            reads.handleDisconnect(of: node) { leader(of: $0) }
            events.channel(node)
        case .refused(_, let reason): events.notice(reason)
        case .disowned: break
        case .frame(let hello, let bytes):
            meters.tookPeerFrame(bytes: bytes.count)
            handleFrame(bytes, from: hello)
        }
    }

    private func handleFrame(_ bytes: [UInt8], from hello: PeerHello) {
        let node = hello.node
        let frame: PeerFrame
        do {
            if let owner = PeerFrameKind(of: bytes)?.route.owner, owner != .store {
                try cluster.deliver(bytes, from: node, to: owner)
                return
            }
            frame = try PeerFrame.decode(bytes)
        } catch {
            events.notice("node \(node) sent a frame that cannot be read: \(error)")
            return
        }
        switch frame {
        case .raft(let messages):
            for item in messages where holdings.admits(item) {
                replicator.receive(item.group, item.message)
            }
        case .propose(let batch):
            let origin = forwarding.admit(
                batch, from: node, hasShard: replicator.has(batch.shard), epoch: cluster.epoch,
                isReadable: isReadable)
            if let origin { gather(CommandGroup(batch.commands, from: origin), for: batch.shard) }
        case .proposed(let request, let outcome):
            forwarding.handleOutcome(outcome, of: request) { replicator.handedOut($0) }
        case .readAsk(let request, let shards):
            reads.handleAsk(request, shards, from: node) { requestRead($0) }
        case .readAnswer(let request, let answers):
            reads.handleAnswers(answers, of: request) { replicator.appliedIndex($0) }
        case .gossip(let gossip):
            cluster.note(gossip, of: node, wallMs: clock.wallMilliseconds())
            if gossip.mapEpoch < cluster.epoch { _ = cluster.send(.map(cluster.map), to: node) }
        case .holdings(let report): holdings.take(report, from: node)
        case .map(let map): events.map(map)
        case .snapshotAsk, .snapshotChunk, .snapshotRefused, .stateMarks:
            outlets.frame(node, frame)
        }
    }
}
