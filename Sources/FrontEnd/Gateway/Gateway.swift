import ChatModel
import Hummingbird
import HummingbirdCore
package import Logging
package import NIOCore
import NIOPosix
package import Routing
package import Session
import Synchronization

/// The node's front end: one port for the HTTP API, the web client and WebSockets, and with a
/// certificate another one that sends plain requests there.
///
/// `run` serves until ``stop()`` is called. Until it is opened, it says that the node is alive and
/// what it waits for. Stopping: no more connections are accepted; every WebSocket is told `closing`
/// 4000 with a wait of its own and closed; requests under way finish; what is left after
/// ``GatewayConfiguration/shutdownTimeout`` is cut off. Then `run` returns.
package final class Gateway: Sendable {
    private let configuration: GatewayConfiguration
    private let group: any EventLoopGroup
    private let logger: Logger
    let reception: Reception
    /// It has no elements, and ends with the stop.
    private let serving = AsyncStream.makeStream(of: Never.self)
    private let isStopped = Atomic(false)
    private let voicePorts = Mutex<VoicePorts?>(nil)

    /// A gateway without a node yet; `opening` says in a few words what that waits for. `group`
    /// carries its event loops and belongs to the caller.
    package init(
        _ configuration: GatewayConfiguration, group: any EventLoopGroup, logger: Logger,
        opening: @escaping @Sendable () -> String = { "the node is being opened" }
    ) {
        self.configuration = configuration
        self.group = group
        self.logger = logger
        reception = Reception(configuration, logger: logger, opening: opening)
    }

    /// From now on clients are served by this node. `nodeURLs` gives the URLs of all nodes on the
    /// cluster's map, also of those that are down; none for a node that is alone.
    package func open(
        _ node: NodePorts, _ routes: Routes, _ host: any GatewayHost,
        nodeURLs: @escaping @Sendable () -> [String] = { [] }
    ) {
        let audit = Audit(logger: logger, clock: host.wallMilliseconds)
        let dispatcher = Dispatcher(node: node, host: host, reception: reception, audit: audit)
        let calls = configuration.relaysCalls ? node.voiceCalls : nil
        reception.open(
            Reception.House(
                .node(
                    node, routes: dispatcher.router(routes).buildResponder(),
                    RelayDesk(node: node.sockets, host: host, audit: audit)),
                loops: SocketLoops(
                    group, node: node.sockets, host: host, configuration: configuration,
                    audit: audit, backlogs: backlogs(node.budget)),
                host: host, publicURL: node.sockets.facts.publicURL,
                downloads: DownloadDesk(node.downloads, limits: configuration.linkCache),
                voiceRelay: calls.map { VoiceRelay($0, host: host, loop: group.next()) },
                nodeURLs: nodeURLs))
    }

    /// From now on this is a relay's front end: sockets ask `node`, and requests go to `forwarder`.
    package func open(
        relayTo node: any SocketPort, _ forwarder: any Forwarder, _ host: any EdgeHost,
        publicURL: String?, budget: BacklogBudget
    ) {
        let audit = Audit(logger: logger, clock: host.wallMilliseconds)
        let loops = SocketLoops(
            group, node: node, host: host, configuration: configuration, audit: audit,
            backlogs: backlogs(budget))
        reception.open(
            Reception.House(.relay(forwarder), loops: loops, host: host, publicURL: publicURL))
    }

    private func backlogs(_ budget: BacklogBudget) -> ConnectionBacklogs {
        ConnectionBacklogs(budget, shortage: reception.memoryShortage)
    }

    /// The limits that have turned clients away lately, each with its remedy.
    package var warnings: [String] {
        [reception.roomShortage, reception.memoryShortage].compactMap(\.warning)
    }

    /// Sends the clients of all WebSockets elsewhere if the host is not ready. The gateway does not
    /// poll, so the host calls this whenever it ceases to be ready.
    package func shedIfUnready() {
        for loop in reception.house?.loops.all ?? [] { loop.shedIfUnready() }
    }

    /// The relays that are linked to this node.
    package var relays: RelayList { RelayList(relays: reception.house?.relayDesk?.relays ?? []) }

    /// The policy that is in force.
    package var policy: GatewayPolicy { reception.policy }

    /// Puts what an operator changed in force, for requests from now on.
    package func apply(_ policy: GatewayPolicy) { reception.apply(policy) }

    /// See ``GatewayConfiguration/rateFactor``, which is its first value.
    package var rateFactor: RateFactor { reception.crowd.rateFactor }

    /// Serves. `onReady` gets the port that was bound. Throws when the address cannot be bound.
    package func run(onReady: @escaping @Sendable (Int) async -> Void) async throws {
        let configuration = configuration
        let reception = reception
        let desk = FrontDesk(reception: reception)
        let binding = AsyncStream.makeStream(of: Never.self)
        // Hummingbird's `Application` would wake up each second to format the date.
        let server = Server(
            childChannelSetup: GatewayChannel(
                responder: { [logger] (request, writer: consuming ResponseWriter, channel) in
                    try await desk.serve(request, to: writer, on: channel, logger)
                }, reception: reception),
            configuration: ServerConfiguration(
                address: .hostname(configuration.host, port: configuration.port),
                backlog: configuration.backlog,
                // Behind this even refusals wait in the kernel's queue.
                availableConnectionsDelegate: MaximumAvailableConnections(
                    configuration.connectionsMax + configuration.spareConnections, logger: logger)),
            onServerRunning: { channel in
                // NIO takes four connections a turn by default, too few for a storm of returns.
                try? await channel.setOption(
                    .maxMessagesPerRead, value: configuration.acceptsPerTurn
                ).get()
                await self.openVoicePorts(beside: channel.localAddress)
                await onReady(channel.localAddress?.port ?? configuration.port)
                binding.continuation.finish()
            },
            eventLoopGroup: group, logger: logger)
        let plain = try await listenPlainly()
        defer { plain?.close(promise: nil) }
        // In a service group, Hummingbird would stop from a task that nobody awaits. That task
        // uses an event loop once more after `run` has returned, when the loops may be gone.
        async let stopping: Void = {
            for await _ in binding.stream {}
            for await _ in serving.stream {}
            try? await server.shutdownGracefully()
        }()
        var failure: (any Error)?
        do {
            try await server.run()
            // Hummingbird only logs an error of `accept`, and returns.
            if !isStopped.load(ordering: .relaxed), !Task.isCancelled {
                throw ServiceError(.internal, "the port takes no more connections")
            }
        } catch {
            failure = error
        }
        binding.continuation.finish()
        stop()
        await stopping
        await voicePorts.withLock { $0.take() }?.close()
        reception.house?.voiceRelay?.stop()
        if let failure { throw failure }
    }

    private func openVoicePorts(beside address: SocketAddress?) async {
        // A Magpie relay only passes connections on.
        if case .relay = reception.house?.back { return }
        guard configuration.relaysCalls, let address else { return }
        let ports = await VoicePorts(beside: address, reception, on: group)
        voicePorts.withLock { $0 = ports }
    }

    /// The port for those who do not speak TLS.
    private func listenPlainly() async throws -> (any Channel)? {
        guard configuration.certificate != nil, let plain = configuration.plain else { return nil }
        let reception = reception
        return try await ServerBootstrap(group: group)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    guard try reception.admit(channel) else { throw Reception.full }
                    try PlainHandler.add(to: channel, reception)
                }
            }
            .bind(host: plain.host, port: plain.port).get()
    }

    /// Begins the graceful stop; `run` returns when it is over.
    package func stop() {
        isStopped.store(true, ordering: .relaxed)
        serving.continuation.finish()
    }

    /// What the WebSockets did since the start, over all event loops.
    package var figures: GatewayFigures {
        var figures = GatewayFigures()
        for loop in reception.house?.loops.all ?? [] { figures.add(loop.figures) }
        (figures.connectionsRefused, figures.requestsRefused) = reception.crowd.refusals
        figures.connectionsWithoutRoom = reception.roomShortage.count
        figures.connectionsWithoutMemory = reception.memoryShortage.count
        if let relay = reception.house?.voiceRelay { figures.calls = relay.figures }
        return figures
    }
}

/// Figures of the front end, for `/metrics` and `/status`.
package struct GatewayFigures: Equatable, Sendable {
    /// Open WebSockets, signed in or not.
    package var sockets: UInt64 = 0
    /// Messages and control frames from clients.
    package var framesReceived: UInt64 = 0
    /// Those that were answered with `rate_limited`.
    package var framesRefused: UInt64 = 0
    /// Frames to clients, each receiver counted.
    package var framesSent: UInt64 = 0
    /// Bytes of those frames.
    package var bytesSent: UInt64 = 0
    /// Events that an event loop dropped because it could not keep up; sessions reconcile.
    package var eventsDropped: UInt64 = 0
    /// Connections refused since their network had too many.
    package var connectionsRefused: UInt64 = 0
    /// Requests refused since there were too many of their network.
    package var requestsRefused: UInt64 = 0
    /// Connections refused since all were in use.
    package var connectionsWithoutRoom: UInt64 = 0
    /// Connections closed since too much waited in all of them.
    package var connectionsWithoutMemory: UInt64 = 0
    /// The relay of calls.
    package var calls = VoiceRelayFigures()

    mutating func add(_ other: Self) {
        sockets += other.sockets
        framesReceived &+= other.framesReceived
        framesRefused &+= other.framesRefused
        framesSent &+= other.framesSent
        bytesSent &+= other.bytesSent
        eventsDropped &+= other.eventsDropped
    }
}
