import ChatModel
import Encodings
import Hummingbird
import Logging
import NIOCore
import Session
import Synchronization

/// What every connection asks first: whether the node is open yet, whether there is room, and what
/// the operator allows.
final class Reception: Sendable {
    /// The front end once it has a node behind it. It is a class since each request holds it.
    final class House: Sendable {
        /// What lies behind the sockets.
        enum Back {
            case node(NodePorts, routes: any HTTPResponder<GatewayContext>, RelayDesk)
            case relay(any Forwarder)
        }

        let back: Back
        let loops: SocketLoops
        let host: any EdgeHost
        let publicURL: String?
        let nodeURLs: @Sendable () -> [String]
        /// Nil on a relay.
        let downloads: DownloadDesk?
        /// Nil on a relay, and if calls are off.
        let voiceRelay: VoiceRelay?

        init(
            _ back: Back, loops: SocketLoops, host: any EdgeHost, publicURL: String?,
            downloads: DownloadDesk? = nil, voiceRelay: VoiceRelay? = nil,
            nodeURLs: @escaping @Sendable () -> [String] = { [] }
        ) {
            self.back = back
            self.loops = loops
            self.host = host
            self.publicURL = publicURL
            self.nodeURLs = nodeURLs
            self.downloads = downloads
            self.voiceRelay = voiceRelay
        }

        var node: NodePorts? { if case .node(let node, _, _) = back { node } else { nil } }

        var relayDesk: RelayDesk? { if case .node(_, _, let desk) = back { desk } else { nil } }
    }

    private struct State {
        var house: House?
        var policy: GatewayPolicy
        var rules: UpgradeRules
        var connections = 0
        var refusedOrigins: Set<String> = []

        mutating func renewRules() {
            guard let house else { return rules = UpgradeRules(policy: policy, publicURL: nil) }
            rules = UpgradeRules(
                policy: policy, publicURL: house.publicURL, nodeURLs: house.nodeURLs)
        }
    }

    let configuration: GatewayConfiguration
    let logger: Logger
    /// What a node that is not open yet waits for.
    private let opening: @Sendable () -> String
    /// What each network takes.
    let crowd: Crowd
    /// Counts the connections that were refused for lack of room.
    let roomShortage: Shortage
    /// Counts those that were closed for lack of memory.
    let memoryShortage: Shortage
    let date = DateField()
    private let state: Mutex<State>

    init(
        _ configuration: GatewayConfiguration, logger: Logger,
        opening: @escaping @Sendable () -> String
    ) {
        self.configuration = configuration
        self.logger = logger
        self.opening = opening
        crowd = Crowd(configuration)
        roomShortage = Shortage(
            "Clients were refused, because all \(configuration.connectionsMax) connections were in "
                + "use. \(configuration.connectionsRemedy)", logger: logger)
        memoryShortage = Shortage(
            "Connections of slow clients were closed, because too much data waited in them. "
                + configuration.memoryRemedy, logger: logger)
        state = Mutex(
            State(
                policy: configuration.policy,
                rules: UpgradeRules(policy: configuration.policy, publicURL: nil)))
    }

    // MARK: The node

    var house: House? { state.withLock { $0.house } }

    func open(_ house: House) {
        state.withLock {
            $0.house = house
            $0.renewRules()
        }
    }

    /// What everybody hears before the node is open.
    var notOpen: ServiceError {
        ServiceError(.unavailable, "this node is starting: \(opening())", retryAfterMs: 1_000)
    }

    /// What a certificate authority wants to hear, see ``EdgeHost/answer(toChallenge:)``.
    func answer(toChallenge token: String) -> String? { house?.host.answer(toChallenge: token) }

    /// The handler for a bot's WebSocket, whose upgrade is well formed.
    func botSocket(for target: String, from caller: Caller, on channel: any Channel, _ house: House)
        throws(ServiceError) -> any ChannelHandler
    {
        if case .relay(let forwarder) = house.back {
            return try forwarder.tunnel(to: target, for: caller.network, on: channel)
        }
        let query = Form(query: String(target.drop { $0 != "?" }.dropFirst()))
        guard let handler = configuration.botSocket(query["ticket"] ?? "", channel) else {
            throw ServiceError(
                .unauthenticated, "this URL is not or no longer good: call apps.connections.open")
        }
        return handler
    }

    // MARK: The operator's word

    var policy: GatewayPolicy { state.withLock { $0.policy } }

    var rules: UpgradeRules { state.withLock { $0.rules } }

    var origins: Origins { rules.origins }

    func apply(_ policy: GatewayPolicy) {
        state.withLock {
            $0.policy = policy
            $0.renewRules()
            $0.refusedOrigins = []
        }
    }

    /// Tells the operator about pages that are refused, once for each origin: it is often their own
    /// page behind a proxy that does not pass on its name.
    func noteRefusal(ofOrigin origin: String) {
        let isNew = state.withLock { state in
            state.refusedOrigins.count < 100 && state.refusedOrigins.insert(origin).inserted
        }
        guard isNew else { return }
        logger.notice(
            """
            a page of another origin may not open a WebSocket; if it is yours, let the proxy send \
            X-Forwarded-Host, or name it in 'origins' (--origin)
            """, metadata: ["origin": "\(origin)"])
    }

    // MARK: Room

    /// How long a refusal for asking too much takes. The times differ, or connections that were
    /// refused together would come back together.
    func refusalPause(in house: House) -> TimeAmount {
        let percent = Int64(50 + house.host.randomSeed() % 101)
        return .nanoseconds(configuration.refusalPause.nanoseconds * percent / 100)
    }

    /// Counts a connection until it ends; false when there is no room for it, so that it is a spare
    /// one. Throws when it is not worth a refusal, since its network has too many.
    func admit(_ channel: any Channel) throws(ServiceError) -> Bool {
        let peer = channel.peer
        // All clients of a proxy or a relay come from one place.
        let isProxy = peer.map { peer in
            policy.trustedProxies.contains { $0.contains(peer) }
                || house?.relayDesk?.hasLink(from: peer) == true
        }
        let network = isProxy == false ? peer?.network ?? "" : ""
        guard crowd.enter(network) else { throw Self.full }
        let hasRoom = state.withLock {
            $0.connections += 1
            return $0.connections <= configuration.connectionsMax
        }
        channel.closeFuture.whenComplete { [self] _ in
            state.withLock { $0.connections -= 1 }
            crowd.leave(network)
        }
        return hasRoom
    }

    /// True while even the spare connections are in use, so that nothing is accepted.
    var isOutOfSpares: Bool {
        state.withLock { $0.connections } - configuration.connectionsMax
            >= configuration.spareConnections
    }

    /// What a client hears when there is no room.
    static let full = ServiceError(
        .unavailable, "this server has no room for another connection", retryAfterMs: 5_000)
}
