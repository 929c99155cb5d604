/// A node's number in its cluster, 1…65,535.
package typealias NodeNumber = UInt16

/// Who a node says it is when it opens a channel.
package struct PeerHello: Equatable, Sendable {
    /// Its number.
    package var node: NodeNumber
    /// Drawn when its data directory was made, so that a wiped node is not taken for its old self.
    package var incarnation: UInt64
    /// 16 bytes of the cluster's id, or empty while the node belongs to none.
    package var cluster: [UInt8]
    /// The configured name of the cluster; equal on all nodes.
    package var clusterName: String
    /// The highest level of shards that its program knows, from 1.
    package var level: UInt8
    /// The lowest that it takes from a peer. It is not sent.
    package var levelMin: UInt8 = 1

    package init(
        node: NodeNumber, incarnation: UInt64, cluster: [UInt8], clusterName: String,
        level: UInt8 = 1
    ) {
        self.node = node
        self.incarnation = incarnation
        self.cluster = cluster
        self.clusterName = clusterName
        self.level = level
    }
}

/// What comes from other nodes. It is called on the transport's threads, in order per peer, and
/// must return at once.
package enum PeerEvent: Sendable {
    /// Our channel *to* this node is open: sends will be carried.
    case connected(PeerHello)
    /// Our channel to this node is gone; what was queued for it is lost.
    case disconnected(NodeNumber, incarnation: UInt64)
    /// A frame that this node sent to us.
    case frame(from: PeerHello, [UInt8])
    /// A peer was refused, or refused us: one sentence for people (who, why, remedy). The number
    /// is the peer's where it is known.
    case refused(NodeNumber?, String)
    /// A peer that this node called does not count it in. Unlike a refusal, which comes with it now
    /// and then, this is told at every try.
    case disowned(by: NodeNumber, Disowning)
}

/// Why a peer does not count a node in.
package enum Disowning: Sendable {
    /// Their data is of different clusters.
    case otherCluster
    /// The peer's map of the cluster lacks the node.
    case notListed
}

/// One-way channels between nodes: what a node sends travels on the channel that it opened itself.
/// Frames arrive whole, in order and at most once while a channel lives, and may be lost at any
/// time.
package protocol PeerTransport: Sendable {
    /// Queues a frame of at least one byte for a node. False when there is no channel, its queue is
    /// full or the frame is longer than the transport carries: then it is lost, as frames may be
    /// lost at any time. Never blocks; any thread.
    func send(_ frame: [UInt8], to node: NodeNumber) -> Bool

    /// Queues frames in order, so that they can share a write. It stops at the first that is lost
    /// for certain, and returns how many it has taken.
    func send(frames: [[UInt8]], to node: NodeNumber) -> Int

    /// As ``send(_:to:)``, on a second channel, so that the bytes of files delay no other frame.
    /// Its frames arrive as any others, and no event tells whether it is open.
    func sendBulk(_ frame: [UInt8], to node: NodeNumber) -> Bool

    /// Begins, once: `hello` is asked at each handshake; `take` gets what comes. Both are called on
    /// the transport's threads. Throws when the transport can't listen or can't read its keys.
    func start(
        hello: @escaping @Sendable () -> PeerHello, take: @escaping @Sendable (PeerEvent) -> Void
    ) throws

    /// The nodes to keep channels to, by number, with their addresses HOST:PORT; replaces the
    /// former list. The own number is ignored, and a node may stand twice. Any thread.
    func setPeers(_ peers: [(node: NodeNumber, address: String)])

    /// The nodes that prove themselves by a key with this fingerprint, and not by a certificate of
    /// the cluster's authority; replaces the former list. Any thread.
    func setFingerprints(_ fingerprints: [NodeNumber: [UInt8]])

    /// Which of a node's addresses its open channel leads to. Any thread.
    func address(of node: NodeNumber) -> String?

    /// Ends: closes every channel and the port. When it returns, no event comes any more. It waits,
    /// so it must not be called from `hello` or `take`.
    func stop()
}

extension PeerTransport {
    /// A transport in memory has no writes to save.
    package func send(frames: [[UInt8]], to node: NodeNumber) -> Int {
        frames.firstIndex { !send($0, to: node) } ?? frames.count
    }

    /// A transport in memory has no addresses.
    package func address(of node: NodeNumber) -> String? { nil }

    /// A transport in memory has no keys.
    package func setFingerprints(_ fingerprints: [NodeNumber: [UInt8]]) {}

    /// A transport in memory needs no second channel.
    package func sendBulk(_ frame: [UInt8], to node: NodeNumber) -> Bool { send(frame, to: node) }
}
