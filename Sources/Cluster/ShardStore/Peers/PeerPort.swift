package import ClusterModel
package import Replication
import Synchronization

/// A node's way to its peers, over the node's whole life: first it finds its cluster, then it is a
/// part of it. Whoever attaches is told of the channels that are open already.
package final class PeerPort: Sendable {
    /// Who gets what comes, and who this node says it is.
    package struct Consumer: Sendable {
        let hello: PeerHello
        let take: @Sendable (PeerEvent) -> Void

        package init(hello: PeerHello, take: @escaping @Sendable (PeerEvent) -> Void) {
            self.hello = hello
            self.take = take
        }
    }

    /// A closure in a struct: a collection of bare closures wraps each anew at every access.
    struct Handler: Sendable {
        let handle: @Sendable ([UInt8], _ from: NodeNumber) throws -> Void
    }

    private struct State {
        var consumer: Consumer?
        var handlers: [PeerFrameKind.Owner: Handler] = [:]
        /// Who this node last said it is.
        var hello: PeerHello?
        var connected: [PeerHello] = []
        var isStarted = false
    }

    private let transport: any PeerTransport
    private let state = Mutex(State())

    /// A port on a transport that nobody has started.
    package init(_ transport: any PeerTransport) {
        self.transport = transport
    }

    /// From now on `consumer` gets what comes.
    package func attach(_ consumer: Consumer, peers: [ClusterMap.Node]) throws {
        let (mustStart, connected) = state.withLock { state in
            defer { state.isStarted = true }
            state.consumer = consumer
            state.hello = consumer.hello
            return (!state.isStarted, state.connected)
        }
        setPeers(peers)
        if mustStart {
            let first = consumer.hello
            try transport.start(
                hello: { [weak self] in self?.state.withLock { $0.hello } ?? first },
                take: { [weak self] in self?.take($0) })
        }
        for hello in connected { consumer.take(.connected(hello)) }
    }

    func register(_ owner: PeerFrameKind.Owner, _ handler: Handler) {
        state.withLock { $0.handlers[owner] = handler }
    }

    func handler(of owner: PeerFrameKind.Owner) -> Handler? {
        state.withLock { $0.handlers[owner] }
    }

    /// Nobody gets anything until they attach again.
    package func detach() {
        state.withLock { ($0.consumer, $0.handlers) = (nil, [:]) }
    }

    /// The nodes to keep channels to.
    func setPeers(_ peers: [ClusterMap.Node]) {
        setFingerprints(of: peers)
        transport.setPeers(peers.map { ($0.number, $0.peerAddress) })
    }

    /// Goes by the keys in a peer's map, if the frame is one. A node that has no data yet needs
    /// this when the others have replaced their keys since it was admitted.
    package func takeFingerprints(from frame: [UInt8]) {
        guard PeerFrameKind(of: frame) == .map, case .map(let map)? = try? PeerFrame.decode(frame)
        else {
            return
        }
        setFingerprints(of: map.nodes)
    }

    private func setFingerprints(of peers: [ClusterMap.Node]) {
        let listed = peers.filter { !$0.fingerprint.isEmpty }.map { ($0.number, $0.fingerprint) }
        transport.setFingerprints(Dictionary(listed) { first, _ in first })
    }

    func address(of node: NodeNumber) -> String? { transport.address(of: node) }

    /// Queues a frame on the channel for its kind; false when it is lost for certain.
    package func send(_ frame: [UInt8], to node: NodeNumber) -> Bool {
        PeerFrameKind(of: frame)?.route.channel == .bulk
            ? transport.sendBulk(frame, to: node) : transport.send(frame, to: node)
    }

    /// Queues frames for the main channel, and returns how many it has taken.
    func send(frames: [[UInt8]], to node: NodeNumber) -> Int {
        transport.send(frames: frames, to: node)
    }

    /// Closes all channels.
    package func stop() {
        detach()
        transport.stop()
    }

    private func take(_ event: PeerEvent) {
        if case .frame(let peer, let frame) = event, let route = PeerFrameKind(of: frame)?.route,
            route.lane == .transport
        {
            // Such an owner decodes behind its queue, and reports there what it cannot read.
            try? handler(of: route.owner)?.handle(frame, peer.node)
            return
        }
        let consumer = state.withLock { state -> Consumer? in
            switch event {
            case .connected(let hello):
                state.connected.removeAll { $0.node == hello.node }
                state.connected.append(hello)
            case .disconnected(let node, let incarnation):
                state.connected.removeAll { $0.node == node && $0.incarnation == incarnation }
            case .frame, .refused, .disowned: break
            }
            return state.consumer
        }
        consumer?.take(event)
    }
}
