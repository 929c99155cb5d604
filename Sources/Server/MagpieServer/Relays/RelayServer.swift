import Gateway
package import Logging
import NIOCore
import NIOPosix
import NodeCore
import Platform
package import Relay
import RelayCache
import RelayLink
import Secrets
import Session
import Synchronization

/// The composition root of a relay: a node's front end, with a link in the place of the node.
package struct RelayServer: Sendable {
    /// What only a relay is told.
    package struct Options: Sendable {
        let upstreams: [Upstream]
        let tokenFile: String
        let authorityFile: String?
        let cacheDirectory: String?
        let cacheMegabytes: Int

        package init(
            upstreams: [Upstream], tokenFile: String, authorityFile: String?,
            cacheDirectory: String?, cacheMegabytes: Int
        ) {
            self.upstreams = upstreams
            self.tokenFile = tokenFile
            self.authorityFile = authorityFile
            self.cacheDirectory = cacheDirectory
            self.cacheMegabytes = cacheMegabytes
        }
    }

    private let options: Options
    private let configuration: ServerConfiguration
    private let logger: Logger
    private let seams = NodeSeams.linux

    /// Of `settings` it takes ``Setting/ofRelays``.
    package init(_ options: Options, _ settings: ServerSettings, logger: Logger) {
        var configuration = settings.resolved
        configuration.data = options.cacheDirectory ?? ""
        self.configuration = configuration
        self.options = options
        self.logger = logger
    }

    /// Serves until SIGTERM or SIGINT. `onReady` gets the URL at the first link.
    package func run(onReady: @escaping @Sendable (String) -> Void) async throws {
        let group = MultiThreadedEventLoopGroup(
            numberOfThreads: min(Machine.present.cores, RemoteNode.loopsMax))
        let (uplink, cache) = (try makeUplink(on: group), try makeCache())
        let certificate = try TLSCertificates(configuration, seams, logger)
        let listener = Listener(configuration: configuration, logger: logger)
        var front = try listener.gatewayConfiguration(certificate)
        // A client's request may need a second connection, to the node.
        let files = ProcessLimits.raiseOpenFiles() - 128
        front.fitOpenFiles(connections: max(8, files / 2, files - RelayProxy.callsMax))
        front.memoryRemedy = "Give the relay's machine more memory, or add a relay."
        let gateway = Gateway(front, group: group, logger: logger)
        let host = RelayHost(
            node: uplink.node, gateway: gateway, cache: cache, certificate: certificate,
            seams: seams)
        let proxy = RelayProxy(uplink, cache: cache) { host.metrics }
        gateway.open(
            relayTo: uplink.node, proxy, host, publicURL: configuration.publicURL,
            budget: BacklogBudget(memoryBytes: (Machine.present.megabytes / 2) << 20))

        let manager = ServiceManager()
        let reload = Reload(
            started: configuration,
            reread: { () throws(ConfigurationError) in
                uplink.token = try RelayTokens.readOne(options.tokenFile)
                return (nil, configuration)
            }, gateway: gateway, certificate: certificate, manager: manager, logger: logger)
        // Relays with one token share an account, and so answer each other's challenges.
        let seed = HMAC.sha256(key: Array(uplink.token.utf8), Array("certificates".utf8))
        let (urls, listening) = AsyncStream<String>.makeStream()
        let tasks = [
            Task { await reload.run() },
            Task { if let certificate { await certificate.keep(accountSeed: seed, on: group) } },
            Task { for await url in urls { await link(uplink, at: url, host, manager, onReady) } },
        ]
        let result = await listener.serve(gateway) { listening.yield($0) }
        manager.stopping()
        for task in tasks { task.cancel() }

        try result.get()
    }

    private func link(
        _ uplink: Uplink, at url: String, _ host: RelayHost, _ manager: ServiceManager,
        _ onReady: @escaping @Sendable (String) -> Void
    ) async {
        manager.ready("listens at \(url)")
        let isFirst = Atomic(true)
        await uplink.run(as: configuration.outsideURL ?? url) {
            if isFirst.exchange(false, ordering: .relaxed) { onReady(url) }
        } unlinked: {
            host.gateway.shedIfUnready()
        }
    }

    private func makeUplink(on group: any EventLoopGroup) throws -> Uplink {
        let token = try RelayTokens.readOne(options.tokenFile)
        for upstream in options.upstreams where upstream.isExposed {
            logger.warning("the token, passwords and messages go to \(upstream.url) without TLS")
        }
        do {
            return try Uplink(
                to: options.upstreams, token: token, authorityFile: options.authorityFile,
                group: group, random: seams.random,
                logger: logger)
        } catch {
            guard let file = options.authorityFile else { throw error }
            throw ConfigurationError(
                "--upstream-authority: \(file) is no PEM file that can be read")
        }
    }

    private func makeCache() throws -> FileCache? {
        guard let directory = options.cacheDirectory else {
            if configuration.domains.isEmpty { return nil }
            throw ConfigurationError(
                "--domain needs --cache, the directory that also keeps certificates")
        }
        if options.cacheMegabytes == 0 { return nil }
        do {
            return try FileCache(
                at: "\(directory)/cache-\(seams.random.word())", megabytes: options.cacheMegabytes,
                files: seams.fileSystem, lane: seams.scheduler.lane("cache"), clock: seams.clock,
                notice: { [logger] in logger.warning("\($0)") })
        } catch {
            throw ConfigurationError(
                "--cache: \(directory) is no directory that this user can write to")
        }
    }
}
