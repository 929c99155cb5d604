import ChatEngine
import ChatModel
import FanOut
import NodeCore
import Replication
import ShardStore
import Synchronization

/// Brings the signals of calls to the sockets of all nodes, and with them the nodes' choice of each
/// call's relay.
///
/// Unlike typing, a signal names its hearers, so a node needs no rows to deliver it. Only for a
/// large group does each node find them among its own sockets.
final class VoiceCallSignals: Sendable {
    private let shards: Shards
    private let cluster: ClusterLinks
    private let switchboard: Switchboard
    private let names: Names
    private let calls = Mutex(OngoingCalls())

    init(shards: Shards, cluster: ClusterLinks, switchboard: Switchboard, names: Names) {
        (self.shards, self.cluster) = (shards, cluster)
        (self.switchboard, self.names) = (switchboard, names)
    }

    /// The node whose relay a call uses. Its URL is empty if this node is alone, or none has one.
    func relay(of id: ConversationID, _ seq: EntrySequence, hint: NodeNumber? = nil)
        -> (node: NodeNumber, url: String)
    {
        if cluster.isAlone { return (cluster.node, "") }
        let living = cluster.map.nodes.filter {
            !$0.url.isEmpty && ($0.number == cluster.node || cluster.isConnected($0.number))
        }
        let choice = withCalls {
            $0.relay(of: .init(conversation: id, seq: seq), among: living.map(\.number), hint: hint)
        }
        return (choice ?? cluster.node, living.first { $0.number == choice }?.url ?? "")
    }

    /// - Parameter hearers: ascending; nil for a large group.
    func send(_ signal: CallSignal, to hearers: [UserID]?) {
        deliver(signal, to: hearers)
        let nodes = cluster.connected.filter { cluster.level(with: $0).passesCallSignals }
        if nodes.isEmpty { return }
        let relay = relay(of: signal.conversation, signal.seq).node
        let bytes = NodeFrame.signal(signal, hearers: hearers, relay: relay).encoded()
        for node in nodes { _ = cluster.send(bytes, to: node) }
    }

    /// Takes what another node has sent.
    func take(_ signal: CallSignal, to hearers: [UserID]?, relay hint: NodeNumber) {
        _ = relay(of: signal.conversation, signal.seq, hint: hint)
        deliver(signal, to: hearers)
    }

    /// A busy node drops the signal.
    private func deliver(_ signal: CallSignal, to hearers: [UserID]?) {
        _ = shards.live.run { [self] in
            guard let hearers else { return deliverInLargeGroup(signal) }
            switchboard.hub.publish(SharedEvent(.frame(.signal(signal))), to: hearers)
        }
    }

    /// Those hear it who have the group open, or are in the call. Runs on the live lane.
    private func deliverInLargeGroup(_ signal: CallSignal) {
        let (id, user) = (signal.conversation, signal.from.user)
        let users = withCalls {
            $0.speakers(in: .init(conversation: id, seq: signal.seq), adding: user)
        }.filter { switchboard.hub.isOnline($0) }.union(switchboard.hub.watchers(of: id))
        if users.isEmpty { return }
        let found: Answer<[UserID]> = { [self] in
            if case .success(let hearers) = $0 { deliver(signal, to: hearers) }
        }
        shards.readAdmitted(.any, for: .user(user), found) { [names] in
            try $0.callSeats.hearers(of: user, in: id, among: users.sorted(), names)
        }
    }

    private func withCalls<Value: Sendable>(_ body: (inout OngoingCalls) -> Value) -> Value {
        calls.withLock { calls in
            calls.age(nowMs: shards.monotonicMs)
            return body(&calls)
        }
    }
}
