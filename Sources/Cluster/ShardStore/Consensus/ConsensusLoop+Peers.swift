import Bytes
import Platform
import RaftCore
import Replication

/// What comes from other nodes, and what goes to them.
extension ConsensusLoop {
    /// Takes what the transport tells. A batch of commands from another node is given back, to be
    /// proposed with this drain's others.
    func take(_ event: PeerEvent) -> (GroupID, CommandGroup)? {
        cluster.note(event)
        switch event {
        case .connected(let hello):
            forgetWindows(of: hello.node)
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
            guard !cluster.isConnected(node) else { return nil }
            replicator.lost { ReplicaName.node(of: $0) == node }
            loseForwarded(to: node)
            loseAsked(of: node)
            events.channel(node)
        case .refused(_, let reason): events.notice(reason)
        case .disowned: break
        case .frame(let hello, let bytes):
            meters.tookPeerFrame(bytes: bytes.count)
            return handleFrame(bytes, from: hello)
        }
        return nil
    }

    private func handleFrame(_ bytes: [UInt8], from hello: PeerHello) -> (GroupID, CommandGroup)? {
        let node = hello.node
        let frame: PeerFrame
        do {
            if let owner = PeerFrameKind(of: bytes)?.route.owner, owner != .store {
                try cluster.deliver(bytes, from: node, to: owner)
                return nil
            }
            frame = try PeerFrame.decode(bytes)
        } catch {
            events.notice("node \(node) sent a frame that cannot be read: \(error)")
            return nil
        }
        switch frame {
        case .raft(let messages):
            for item in messages where holdings.admits(item) {
                replicator.receive(item.group, item.message)
            }
        case .propose(let batch):
            return handleForwarded(batch, from: node).map { (batch.shard, $0) }
        case .proposed(let request, let outcome): handleOutcome(outcome, of: request)
        case .readAsk(let request, let shards): handleAsk(request, shards, from: node)
        case .readAnswer(let request, let answers): handleAnswers(answers, of: request)
        case .gossip(let gossip):
            cluster.note(gossip, of: node, wallMs: clock.wallMilliseconds())
            if gossip.mapEpoch < cluster.epoch { _ = cluster.send(.map(cluster.map), to: node) }
        case .holdings(let report): holdings.take(report, from: node)
        case .map(let map): events.map(map)
        case .snapshotAsk, .snapshotChunk, .snapshotRefused, .stateMarks:
            outlets.frame(node, frame)
        }
        return nil
    }

    /// Puts a message into the frame of this drain for the node it goes to.
    func enqueue(_ item: GroupMessage) {
        let node = ReplicaName.node(of: item.message.to)
        guard cluster.isConnected(node) else { return }
        if outgoing[node] == nil {
            var writer = ByteWriter(capacity: 256)
            writer.write(frame: .raft)
            outgoing[node] = writer
        }
        encoder.append(item.group, item.message, to: &outgoing[node, default: ByteWriter()])
        // A frame has a limit; what is in it so far goes ahead.
        if outgoing[node]?.count ?? 0 > Self.frameBytesGoal {
            if let writer = outgoing.removeValue(forKey: node) {
                _ = cluster.send(writer.bytes, to: node)
            }
        }
    }

    private static var frameBytesGoal: Int { 4 << 20 }

    /// Sends what this drain has to say: one frame for each node, all groups together.
    func sendOutgoing() {
        if outgoing.isEmpty { return }
        for node in outgoing.keys.sorted() {
            if let writer = outgoing[node] { _ = cluster.send(writer.bytes, to: node) }
        }
        outgoing.removeAll(keepingCapacity: true)
        encoder.forget()
    }
}
