import ACME
import ChatModel
import ChatNode
import ClusterControl
import Gateway
package import Logging
import NIOCore
import NIOPosix
import NodeCore
import PeerLink
import Platform
import Routing
import Session
import ShardStore
import SlackAPI
import Synchronization

/// The composition root: opens the node on the real disk, puts the front end before it, and takes
/// both down in order.
package struct MagpieServer: Sendable {
    /// The settings once more, as files and variables have them now. A relay has no sources.
    package typealias Reread =
        @Sendable () throws(ConfigurationError) -> (ServerSettings?, ServerConfiguration)

    /// What came to an end first: the node is open, or the front end does not serve any more.
    private enum Event: Sendable {
        case opened(Result<ChatNode, any Error>)
        case served(Result<Void, any Error>)
    }

    /// What stands before the node is open.
    private typealias Parts = (
        opener: NodeOpener, group: any EventLoopGroup, gateway: Gateway,
        certificate: TLSCertificates?, provider: ProviderService, push: PushWiring, bots: BotWiring
    )

    private let configuration: ServerConfiguration
    private let logger: Logger
    private let settings: ServerSettings
    private let source: ServerSettings.Source
    private let restart: Restart = Restart()

    /// A server that is not started. `source` is read again at SIGHUP, and when a node joins.
    package init(_ settings: ServerSettings, from source: ServerSettings.Source, logger: Logger) {
        (self.settings, configuration) = (settings, settings.resolved)
        self.logger = logger
        self.source = source
    }

    private var reread: Reread {
        { () throws(ConfigurationError) in
            let settings = try source.read()
            return (settings, try settings.configuration())
        }
    }

    /// Serves until SIGTERM or SIGINT, then stops gracefully. `onReady` gets the URL once clients
    /// are served; `onFailure` one message when the node can't go on, and must end the process.
    /// `onFirstLink` gets the link for the first account, if newcomers need one and there is no
    /// account. Leave it nil unless it has a way to show the link that bypasses the log.
    ///
    /// - Throws: ``StartFailure`` or ``ConfigurationError`` with one message for people.
    package func run(
        onReady: @escaping @Sendable (String) -> Void,
        onFirstLink: (@Sendable (String) -> Void)? = nil,
        onFailure: @escaping @Sendable (String) -> Void
    ) async throws {
        let manager = ServiceManager()
        let (group, opener) = try startThreads(onFailure: onFailure)
        let certificate = try TLSCertificates(configuration, opener.seams, logger)
        let provider = try ProviderService(configuration, opener.seams, group, logger)
        let (push, bots) = (try PushWiring(configuration), BotWiring(configuration))
        let front = try gatewayConfiguration(opener, certificate, provider, bots)
        let gateway = Gateway(front, group: group, logger: logger, opening: { opener.progress })
        let announcement = Announcement { url in
            bots.noteServing(at: url)
            manager.ready("serves \(url)")
            onReady(url)
        }
        let (inForce, leaving) = (SettingsInForce(settings), Leaving())
        let reload = Reload(
            started: configuration, reread: reread, gateway: gateway, certificate: certificate,
            manager: manager, logger: logger, inForce: inForce)
        let reloading = Task { await reload.run() }
        defer { reloading.cancel() }

        let (events, ended) = AsyncStream<Event>.makeStream()
        Task {
            ended.yield(.served(await listener.serve(gateway, listening: announcement.isListening)))
            // systemd would end a service that says so and stays.
            restart.isDue ? manager.status("restarts") : manager.stopping()
        }
        let (ready, readiness) = AsyncStream<Void>.makeStream()
        Task {
            let opened = await opener.open { isDataSafe in
                leaving.note(isDataSafe: isDataSafe)
                gateway.stop()
            } onReady: {
                announcement.isReady()
                readiness.finish()
            }
            ended.yield(.opened(opened))
        }
        var iterator = events.makeAsyncIterator()
        switch await iterator.next() {
        case .opened(.success(let node)):
            inForce.attach(node.settings)
            let parts: Parts = (opener, group, gateway, certificate, provider, push, bots)
            let stop = start(node, parts, ready: ready)
            let first = FirstAccount(routes: node.routes, settings: configuration, logger: logger)
            announcement.isOpen { first.announce(at: $0, showing: onFirstLink) }
            let end = await iterator.next()
            await stop()
            await opener.close(node)
            try await leaving.finish(configuration, logger: logger)
            try? await group.shutdownGracefully()
            if case .served(let result) = end { try result.get() }
            if restart.isDue { try restart.perform() }
        case .opened(.failure(let error)):
            gateway.stop()
            _ = await iterator.next()
            await opener.abandon()
            throw error
        case .served(let result):
            // Told to stop, or without a port, before the node was open. Nothing waits for it: what
            // is on the disk is whole at any moment, and the process ends.
            try result.get()
        case nil:
            break
        }
    }

    /// Puts the node behind the gateway, and starts what works beside it. Returns what stops that.
    private func start(_ node: ChatNode, _ parts: Parts, ready: AsyncStream<Void>)
        -> @Sendable () async -> Void
    {
        let (seams, group, gateway) = (parts.opener.seams, parts.group, parts.gateway)
        let host = host(of: node, parts)
        node.meters.onUnready.withLock { $0 = { [weak gateway] in gateway?.shedIfUnready() } }
        node.settings.rules.follow { gateway.rateFactor.set($0.rateFactor) }
        OperatorToken(secrets: node.secrets).keep(in: configuration.data, logger)
        var routes = host.routes
        let checking = parts.provider.start(
            for: node.providerAccounts, secrets: node.secrets, nodes: node.settings, routes: &routes
        )
        parts.push.start(
            node.pushes, links: node.ports.sockets.links, clock: seams.clock, routes: &routes,
            logger: logger)
        parts.bots.start(node, seams, routes: &routes, logger: logger)
        gateway.open(node.ports, routes, host) { [reports = node.reports] in reports.clusterMap.urls
        }
        let follower = KeyFollower(
            node: node, certificate: parts.certificate, nodeKeys: parts.opener.peers?.keys,
            group: group, logger: logger)
        let own = node.configuration.cluster.flatMap { cluster in
            cluster.hasPeers ? cluster.nodes.first { $0.number == cluster.node } : nil
        }
        let url = own.map { AnnouncedURL(configuration, peer: $0.peerAddress) }
        url?.rememberIfNew()
        let keeping = Task {
            await parts.certificate?.showKept(accountSeed: follower.accountSeed, on: group)
            // A node that has not caught up may have an outdated key or map.
            for await _ in ready {}
            if Task.isCancelled { return }
            async let announced: Void? = url?.announce(
                node.membership, node.reports, on: group, logger: logger)
            await follower.run()
            await announced
        }
        return {
            keeping.cancel()
            checking.cancel()
            await checking.value
        }
    }

    /// Starts the event loops, and prepares a node whose pools suit the machine as well.
    private func startThreads(
        onFailure: @escaping @Sendable (String) -> Void
    ) throws -> (MultiThreadedEventLoopGroup, NodeOpener) {
        try configuration.requireMemory()
        let threads = ThreadPlan(configuration, on: .present)
        threads.log(to: logger)
        let group = MultiThreadedEventLoopGroup(numberOfThreads: threads.eventLoops)
        let opener = try NodeOpener(
            settings, threads: threads, openFilesMax: ProcessLimits.raiseOpenFiles(),
            group: group, logger: logger, onFailure: onFailure)
        for loop in group.makeIterator() {
            loop.execute { opener.seams.scheduler.borrowEventLoop { loop.execute($0) } }
        }
        return (group, opener)
    }

    /// Makes the gateway's host, and starts the jobs and the joins that it reports on.
    private func host(of node: ChatNode, _ parts: Parts) -> NodeHost {
        let (opener, group, gateway, certificate, provider, _, bots) = parts
        let seams = opener.seams
        let rehearsal = StartRehearsal(
            source: source, running: configuration, seams: seams, group: group)
        let doorkeeper = Doorkeeper(
            configuration: configuration, cluster: node.configuration.cluster,
            keeper: opener.peers?.keys, secrets: node.secrets, admissions: node.admissions,
            reports: node.reports,
            sharedSettings: { SharedSettings((try? source.read()) ?? settings) },
            rehearseStart: {
                try restart.requireProgram()
                return try rehearsal.run()
            }, restart: { restart.request { gateway.stop() } }, logger: logger)
        opener.peers?.link.takeJoins { await doorkeeper.take($0, $1, from: $2) }
        let nightly = NightlyBackup(
            node.backups, of: node.configuration, meters: node.meters, configuration.backup, seams,
            node.store.ticker, logger, keeper: { [reports = node.reports] in reports.backupKeeper },
            others: { [rules = node.settings.rules] in rules.others })
        let copies = SideCopies(
            places: nightly.places,
            former: FormerPlaces(
                source: node.backups, settings: configuration.backup,
                directory: node.configuration.directory),
            store: node.store, media: node.media, meters: node.meters, files: seams.fileSystem)
        SideCopyJob(copies, meters: node.meters, seams, node.store.ticker, logger).start()
        return NodeHost(
            node: node, seams: seams, gateway: gateway, certificate: certificate,
            configuration: configuration, nightly: nightly, copies: copies, bots: bots,
            doorkeeper: doorkeeper, providerWarning: { provider.trouble.warning })
    }

    private var listener: Listener { Listener(configuration: configuration, logger: logger) }

    private func gatewayConfiguration(
        _ opener: NodeOpener, _ certificate: TLSCertificates?, _ provider: ProviderService,
        _ bots: BotWiring
    ) throws(ConfigurationError) -> GatewayConfiguration {
        var gateway = try listener.gatewayConfiguration(certificate)
        gateway.fitOpenFiles(connections: opener.connectionsMax)
        gateway.staticFiles = WebFiles.files
        gateway.clusterFiles = { WebFiles.files(naming: $0) }
        gateway.jitsiURL = configuration.jitsiURL
        gateway.providerName = provider.name
        gateway.botSocket = { bots.service?.makeSocket(ticket: $0, on: $1) }
        return gateway
    }
}

extension ClusterMap {
    /// Where clients reach the nodes; none when there is only one.
    fileprivate var urls: [String] { nodes.count > 1 ? nodes.map(\.url) : [] }
}

extension ServerConfiguration {
    /// What a running server takes over when it changes.
    func readPolicy() throws(ConfigurationError) -> GatewayPolicy {
        var policy = GatewayPolicy()
        policy.allowedOrigins = origins + (cluster?.nodes.map(\.url) ?? [])
        policy.trustedProxies = trustedProxies
        if let relayTokenFile { policy.relayTokens = try RelayTokens.read(relayTokenFile) }
        return policy
    }

    var speaksTLS: Bool { tlsCertificate != nil || !domains.isEmpty }

    /// Where people reach the server from elsewhere, when that is known.
    var outsideURL: String? {
        let port = listen.port == 443 ? "" : ":\(listen.port)"
        return publicURL ?? domains.first.map { "https://\($0)\(port)" }
    }

    /// What `serve` says once it is ready.
    func url(port: Int) -> String {
        let name: String
        switch listen.host {
        case _ where !domains.isEmpty: name = domains[0]
        case "0.0.0.0", "::": name = "localhost"
        case let host where host.contains(":"): name = "[\(host)]"
        case let host: name = host
        }
        guard speaksTLS else { return "http://\(name):\(port)" }
        return "https://\(name)" + (port == 443 ? "" : ":\(port)")
    }
}

/// Tells once that the server is ready: it listens, has its node behind it, and that serves.
private final class Announcement: Sendable {
    private struct State {
        var url: String?
        /// What follows the announcement; set once the node is open.
        var sequel: (@Sendable (String) -> Void)?
        var isReady = false
    }

    private let state = Mutex(State())
    private let tell: @Sendable (String) -> Void

    init(_ tell: @escaping @Sendable (String) -> Void) { self.tell = tell }

    func isListening(_ url: String) { note { $0.url = url } }

    func isOpen(then sequel: @escaping @Sendable (String) -> Void) { note { $0.sequel = sequel } }

    func isReady() { note { $0.isReady = true } }

    /// Each of the three is noted once, so the last one tells.
    private func note(_ change: (inout State) -> Void) {
        let now = state.withLock { state in
            change(&state)
            return state
        }
        guard now.isReady, let url = now.url, let sequel = now.sequel else { return }
        tell(url)
        sequel(url)
    }
}
