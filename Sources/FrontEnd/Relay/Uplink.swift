import Gateway
package import Logging
package import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import Outbound
package import Platform
package import RelayLink
import Synchronization
import WebSocketCodec

/// Keeps a relay linked to one of its upstreams. It tries them in their order, and stays with the
/// first that takes it.
package final class Uplink: Sendable {
    private struct State {
        var token: String
        var client: UpstreamClient?
        /// Why each upstream failed last, so that the log says it once.
        var failures: [String: String] = [:]
    }

    private static let patience = TimeAmount.seconds(3)

    /// What the relay's sessions talk to.
    package let node = RemoteNode()
    private let tls: TLSConfiguration
    private let context: NIOSSLContext
    private let upstreams: [Upstream]
    private let group: any EventLoopGroup
    /// Writing to a large group must not hold up the heartbeats, so the link has its own thread.
    private let loop: any EventLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
    private let random: any RandomSource
    private let logger: Logger
    private let state: Mutex<State>

    /// Throws if `authorityFile` cannot be read. Requests run on `group`.
    package init(
        to upstreams: [Upstream], token: String, authorityFile: String?, group: any EventLoopGroup,
        random: any RandomSource, logger: Logger
    ) throws {
        var tls = TLSConfiguration.outbound
        tls.minimumTLSVersion = .tlsv12
        if let authorityFile {
            tls.trustRoots = .certificates(try NIOSSLCertificate.fromPEMFile(authorityFile))
        }
        self.tls = tls
        context = try NIOSSLContext(configuration: tls)
        self.upstreams = upstreams
        self.group = group
        self.random = random
        self.logger = logger
        state = Mutex(State(token: token))
    }

    /// The token for requests and links from now on.
    package var token: String {
        get { state.withLock { $0.token } }
        set { state.withLock { $0.token = newValue } }
    }

    /// The way to the node that has welcomed this relay, while one has.
    var client: UpstreamClient? { node.isLinked ? state.withLock { $0.client } : nil }

    /// Links again and again, until the task is cancelled. `linked` is called for each new link,
    /// and `unlinked` when a link or a try has ended.
    package func run(
        as url: String, linked: @escaping @Sendable () -> Void, unlinked: () -> Void
    ) async {
        while !Task.isCancelled {
            for upstream in upstreams {
                let reason = await link(to: upstream, as: url, linked)
                unlinked()
                if Task.isCancelled { return }
                let isRepeated =
                    reason
                    == state.withLock { $0.failures.updateValue(reason, forKey: upstream.url) }
                if !isRepeated {
                    logger.warning("no link to \(upstream.url): \(reason)")
                }
                // The pause also lets the event loops send away the clients who had not signed in.
                let leastMs: Int64 = isRepeated ? 1_500 / Int64(upstreams.count) : 0
                let pause = TimeAmount.milliseconds(leastMs + 250 + Int64(random.word() % 500))
                try? await loop.scheduleTask(in: pause) {}.futureResult.get()
            }
        }
    }

    /// Returns why the link has ended, or never began.
    private func link(
        to upstream: Upstream, as url: String, _ linked: @escaping @Sendable () -> Void
    ) async -> String {
        let client = UpstreamClient(upstream, tls: tls, context, group: group)
        state.withLock { $0.client = client }
        // A node that stops in good order still answers what is under way.
        defer { loop.scheduleTask(in: .seconds(1)) { client.close() } }
        let end = loop.makePromise(of: String.self)
        let connection = try? await client.connect(on: loop, within: Self.patience) { [self] in
            try prepare($0, upstream, url, end, linked)
        }
        guard let channel = connection else {
            end.succeed("")
            return "nothing takes the connection; check the address, and that the node runs"
        }
        channel.closeFuture.whenComplete { _ in end.succeed("the connection has closed") }
        let timeout = loop.scheduleTask(in: Self.patience) { [node] in
            if !node.isLinked { end.succeed("it does not answer") }
        }
        let reason = await withTaskCancellationHandler {
            (try? await end.futureResult.get()) ?? ""
        } onCancel: {
            end.succeed("the relay stops")
        }
        timeout.cancel()
        // The link must be over before the next begins, and closing TLS can take seconds.
        try? await loop.submit {
            channel.pipeline.fireErrorCaught(LinkError(reason))
            channel.close(promise: nil)
        }.get()
        return reason
    }

    private func prepare(
        _ channel: any Channel, _ upstream: Upstream, _ url: String,
        _ end: EventLoopPromise<String>, _ linked: @escaping @Sendable () -> Void
    ) throws {
        let request = HTTPRequestHead(
            version: .http1_1, method: .GET, uri: upstream.prefix + RelayFields.path,
            headers: ["Host": upstream.authority, RelayFields.token: token, RelayFields.url: url])
        try LinkUpgrade(
            request, key: newKey(), subprotocol: RelayFields.subprotocol,
            makeHandler: { [self] in makeLink(on: $0, upstream, end, linked) },
            failed: { end.succeed($0) }
        ).add(to: channel)
    }

    /// A `Sec-WebSocket-Key`.
    func newKey() -> String { WebSocketHandshake.makeKey(random.word(), random.word()) }

    private func makeLink(
        on channel: any Channel, _ upstream: Upstream, _ end: EventLoopPromise<String>,
        _ linked: @escaping @Sendable () -> Void
    ) -> LinkHandler {
        node.open(wake: LinkHandler.waker(of: channel))
        var isAnnounced = false
        return LinkHandler(node, maskSeed: random.word()) { [self] in
            guard !isAnnounced, node.isLinked else { return }
            isAnnounced = true
            state.withLock { $0.failures = [:] }
            logger.notice("linked to \(upstream.url)")
            linked()
        } ended: {
            end.succeed($0)
        }
    }
}
