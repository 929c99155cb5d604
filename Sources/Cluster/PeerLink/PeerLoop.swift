import Bytes
import Logging
import NIOCore
import Replication
import Synchronization

/// Everything of the transport that lives on its event loop: the port, the connections, the clock.
// Touched on `eventLoop` only, which every entry point asserts or reaches by `execute`/`submit`;
// what other threads use (`eventLoop`, `outboxes`, `configuration`, `logger`) is immutable,
// but for `reached`, which has a lock.
final class PeerLoop: @unchecked Sendable {
    /// Beyond this the socket takes no more frames; they wait in the outbox.
    static let waterMark = ChannelOptions.Types.WriteBufferWaterMark(
        low: 256 << 10, high: 1 << 20)

    /// A channel to or from a peer.
    struct Route: Hashable {
        let node: NodeNumber
        let kind: ChannelKind
    }

    let eventLoop: any EventLoop
    let configuration: PeerLinkConfiguration
    private let outboxes: (main: Outbox, bulk: Outbox)
    let logger: Logger
    /// Where each open main channel leads. Any thread.
    let reached: Mutex<[NodeNumber: String]> = Mutex([:])
    /// Jitter between attempts.
    var generator: SplitMix64

    var joinTaker: JoinCall.Taker?
    /// This node's own keys, newest first; none if the configured identity is the only one.
    var keys: [PeerIdentity] = []
    /// How often each peer has refused this node's key since it last took one.
    private var keyRefusals: [NodeNumber: Int] = [:]
    private(set) var fingerprints: [NodeNumber: [UInt8]] = [:]

    private var hello: (@Sendable () -> PeerHello)?
    private var take: (@Sendable (PeerEvent) -> Void)?
    private var listener: (any Channel)?
    private var ticker: RepeatedTask?
    /// One for each configured peer, and one for bulk frames once it has answered.
    private var dialers: [Route: Dialer] = [:]
    /// The list while there is no start yet.
    private var wanted: [(node: NodeNumber, address: String)] = []
    private var connections: [ObjectIdentifier: PeerConnection] = [:]
    /// Open channels that peers dialed.
    private var accepted: [Route: PeerConnection] = [:]
    /// When a refusal was told last, so that an attempt a second is not a line a second.
    private var told: [String: NIODeadline] = [:]
    private var isStopped = false

    private static let toldMax = 256

    init(eventLoop: any EventLoop, configuration: PeerLinkConfiguration, logger: Logger) {
        self.eventLoop = eventLoop
        self.configuration = configuration
        let bytesMax = configuration.queueBytesMax
        outboxes = (Outbox(bytesMax: bytesMax), Outbox(bytesMax: bytesMax))
        self.logger = logger
        generator = SplitMix64(seed: configuration.seed)
    }

    func outbox(_ kind: ChannelKind) -> Outbox { kind == .main ? outboxes.main : outboxes.bulk }

    // MARK: Start and stop

    /// Everything but the port.
    func prepare(
        hello: @escaping @Sendable () -> PeerHello,
        take: @escaping @Sendable (PeerEvent) -> Void
    ) {
        eventLoop.assertInEventLoop()
        precondition(self.hello == nil && !isStopped, "a transport starts once")
        self.hello = hello
        self.take = take
        setPeers(wanted)
    }

    /// The port is open: begin to dial.
    func begin(_ listener: any Channel) {
        eventLoop.assertInEventLoop()
        guard !isStopped else {
            listener.close(promise: nil)
            return
        }
        self.listener = listener
        let interval = configuration.pingInterval
        ticker = eventLoop.scheduleRepeatedTask(initialDelay: interval, delay: interval) { _ in
            self.tick()
        }
        for (route, dialer) in dialers where route.kind == .main { dialer.dial() }
    }

    /// Closes everything; completes when all sockets are closed.
    func stop() -> EventLoopFuture<Void> {
        eventLoop.assertInEventLoop()
        ticker?.cancel()
        ticker = nil
        for dialer in dialers.values { dialer.stop() }
        dialers = [:]
        var closing = connections.values.compactMap { $0.closed }
        for connection in Array(connections.values) { connection.close() }
        if let listener {
            closing.append(listener.closeFuture)
            listener.close(promise: nil)
        }
        listener = nil
        isStopped = true
        hello = nil
        take = nil
        joinTaker = nil
        return .andAllComplete(closing, on: eventLoop)
    }

    /// Replaces the list of peers.
    func setPeers(_ peers: [(node: NodeNumber, address: String)]) {
        eventLoop.assertInEventLoop()
        guard !isStopped else { return }
        guard let own = hello?().node else {
            wanted = peers
            return
        }
        var addresses: [NodeNumber: [String]] = [:]
        for peer in peers where peer.node != own && peer.node != 0 {
            addresses[peer.node, default: []].append(peer.address)
        }
        for (main, dialer) in dialers
        where main.kind == .main && !dialer.adopt(addresses[main.node] ?? []) {
            for route in ChannelKind.allCases.map({ Route(node: main.node, kind: $0) }) {
                dialers.removeValue(forKey: route)?.stop()
                if addresses[route.node] == nil { accepted[route]?.close() }
            }
        }
        for (node, own) in addresses {
            let route = Route(node: node, kind: .main)
            if dialers[route] == nil { dialers[route] = Dialer(route, addresses: own, loop: self) }
            if listener != nil { dialers[route]?.dial() }
        }
    }

    /// Replaces the list of keys. A channel that was opened with another key ends.
    func setFingerprints(_ listed: [NodeNumber: [UInt8]]) {
        eventLoop.assertInEventLoop()
        let former = fingerprints
        fingerprints = listed
        for connection in Array(connections.values) {
            if let node = connection.number, listed[node] != former[node], listed[node] != nil {
                connection.close()
            }
        }
    }

    /// Frames wait in an outbox.
    func drain(_ kind: ChannelKind) {
        eventLoop.assertInEventLoop()
        outbox(kind).beginDrain()
        for (route, dialer) in dialers where route.kind == kind { dialer.drain() }
    }

    private func tick() {
        let now = NIODeadline.now()
        for connection in Array(connections.values) { connection.tick(now: now) }
    }

    // MARK: Connections come and go

    /// Prepares a connection that came in. Too many strangers: the oldest from the address with the
    /// most goes. A node dials once and says at once who it is, so a flood displaces only itself.
    func accept(_ channel: any Channel) throws {
        eventLoop.assertInEventLoop()
        let strangers = connections.values.filter(\.isStranger)
        if strangers.count >= configuration.strangersMax {
            refused(
                nil,
                "\(strangers.count) connections on the peer port have not said who they are, and "
                    + "give way to new ones: keep clients away from this port")
            let counts = Dictionary(strangers.map { ($0.place, 1) }, uniquingKeysWith: +)
            let most = counts.values.max()
            let crowd = strangers.filter { counts[$0.place] == most }
            crowd.min { $0.startedAt < $1.startedAt }?.close()
        }
        guard let connection = makeConnection(.accepted, .main) else {
            channel.close(promise: nil)
            return
        }
        try install(connection, in: channel)
    }

    /// A connection that will say who this node is now; nil when the transport has stopped.
    func makeConnection(_ role: PeerConnection.Role, _ kind: ChannelKind) -> PeerConnection? {
        hello.map { PeerConnection(role: role, kind: kind, own: $0(), loop: self) }
    }

    /// Puts a connection, under TLS when it is configured, on its channel.
    func install(_ connection: PeerConnection, in channel: any Channel) throws {
        eventLoop.assertInEventLoop()
        let pipeline = channel.pipeline.syncOperations
        let choices = keyChoices
        switch connection.role {
        case .accepted:
            // A node that nobody reaches may have missed that the map lists its newest key.
            let triesNewest = accepted.isEmpty && generator.next() & 1 == 1
            let identity = (triesNewest ? keys.first : nil) ?? choices.first
            try identity?.addServer(to: channel) { connection.hasOwnKey = true }
        case .dialed(let node, _):
            connection.hasOwnKey = fingerprints[node] != nil
            let turn = connection.kind == .main ? keyRefusals[node] ?? 0 : 0
            try choices.dropFirst(turn % max(1, choices.count)).first?
                .addClient(to: pipeline, expecting: fingerprints[node])
        }
        try pipeline.addHandler(connection)
    }

    /// The key that the map lists comes first. A peer that was away while it was replaced knows
    /// only an earlier one, by which this node calls it to bring it the map.
    private var keyChoices: [PeerIdentity] {
        if keys.isEmpty { return [configuration.tls].compactMap(\.self) }
        let listed = hello.flatMap { fingerprints[$0().node] }
        return keys.filter { $0.fingerprint == listed } + keys.filter { $0.fingerprint != listed }
    }

    func add(_ connection: PeerConnection) {
        connections[ObjectIdentifier(connection)] = connection
    }

    func remove(_ connection: PeerConnection) {
        connections[ObjectIdentifier(connection)] = nil
    }

    /// Why a node that dialed is not welcome; nil when it is.
    func refusal(of hello: PeerHello, own: PeerHello) -> PeerRefusal? {
        let route = Route(node: hello.node, kind: .main)
        return PeerRules.refusal(
            of: hello, own: own, isListed: dialers[route] != nil,
            live: accepted[route]?.peer?.incarnation)
    }

    /// The open main channel that a node has dialed.
    func channel(from node: NodeNumber) -> PeerConnection? {
        accepted[Route(node: node, kind: .main)]
    }

    /// A node that dialed is welcome. The same process may come again before its former channel
    /// is known to be dead: the new one counts.
    func welcomed(_ connection: PeerConnection, _ hello: PeerHello) {
        let route = Route(node: hello.node, kind: connection.kind)
        accepted.updateValue(connection, forKey: route)?.close()
    }

    /// A channel to a node is open. The bulk channel is dialed once the node has welcomed this one.
    func opened(_ connection: PeerConnection, _ node: NodeNumber, _ hello: PeerHello) {
        dialers[Route(node: node, kind: connection.kind)]?.opened()
        outbox(connection.kind).open(node)
        guard connection.kind == .main, case .dialed(_, let address) = connection.role else {
            return
        }
        told = [:]
        keyRefusals[node] = nil
        reached.withLock { $0[node] = address }
        let bulk = Route(node: node, kind: .bulk)
        if dialers[bulk]?.address != address {
            dialers.removeValue(forKey: bulk)?.stop()
            dialers[bulk] = Dialer(bulk, addresses: [address], loop: self)
        }
        dialers[bulk]?.dial()
        take?(.connected(hello))
    }

    func ended(_ connection: PeerConnection, wasOpen: Bool) {
        let kind = connection.kind
        switch connection.role {
        case .accepted:
            guard let node = connection.peer?.node else { return }
            let route = Route(node: node, kind: kind)
            if accepted[route] === connection { accepted[route] = nil }
        case .dialed(let node, _):
            if wasOpen, let peer = connection.peer {
                outbox(kind).close(node)
                if kind == .main {
                    reached.withLock { $0[node] = nil }
                    take?(.disconnected(node, incarnation: peer.incarnation))
                }
            }
            dialers[Route(node: node, kind: kind)]?.ended(connection)
        }
    }

    // MARK: Events

    func received(_ frame: [UInt8], from peer: PeerHello) {
        take?(.frame(from: peer, frame))
    }

    /// Tells if a peer that was dialed does not count this node in.
    func refused(by node: NodeNumber, _ code: RefusalCode) {
        if code == .certificate { keyRefusals[node, default: 0] += 1 }
        if code == .clusterID { take?(.disowned(by: node, .otherCluster)) }
        if code == .unknownNode { take?(.disowned(by: node, .notListed)) }
    }

    /// Tells of a refusal, unless the same was told lately.
    func refused(_ node: NodeNumber?, _ text: String) {
        let now = NIODeadline.now()
        if let last = told[text], now - last < configuration.refusalInterval { return }
        if told.count >= Self.toldMax { told = [:] }
        told[text] = now
        take?(.refused(node, text))
    }
}
