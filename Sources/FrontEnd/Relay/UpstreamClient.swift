import AsyncHTTPClient
import NIOCore
import NIOPosix
import NIOSSL
import Synchronization

/// A relay's connections to one node, for the life of one link. They end with it, so that no
/// request waits for a node that has fallen silent.
final class UpstreamClient: Sendable {
    let upstream: Upstream
    let http: HTTPClient
    private let group: any EventLoopGroup
    private let context: NIOSSLContext
    /// Those beside the pool of ``http``; nil after the end.
    private let channels = Mutex<[ObjectIdentifier: any Channel]?>([:])

    init(
        _ upstream: Upstream, tls: TLSConfiguration, _ context: NIOSSLContext,
        group: any EventLoopGroup
    ) {
        self.upstream = upstream
        self.context = context
        self.group = group
        var configuration = HTTPClient.Configuration(
            tlsConfiguration: tls, redirectConfiguration: .disallow,
            timeout: .init(connect: .seconds(10), read: .seconds(120)))
        configuration.httpVersion = .http1Only
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit =
            RelayProxy.callsMax
        http = HTTPClient(eventLoopGroup: group, configuration: configuration)
    }

    /// Opens a connection of its own; `prepare` adds the handlers behind TLS.
    func connect(
        on loop: (any EventLoop)? = nil, within patience: TimeAmount,
        _ prepare: @escaping @Sendable (any Channel) throws -> Void
    ) async throws -> any Channel {
        let bootstrap = ClientBootstrap(group: loop ?? group.next()).connectTimeout(patience)
            .channelInitializer { [self] channel in
                channel.eventLoop.makeCompletedFuture {
                    if upstream.isSecure {
                        try channel.pipeline.syncOperations.addHandler(makeTLS())
                    }
                    try prepare(channel)
                }
            }
        let channel = try await bootstrap.connect(host: upstream.host, port: upstream.port).get()
        let id = ObjectIdentifier(channel)
        let isOver = channels.withLock { channels in
            channels?[id] = channel
            return channels == nil
        }
        channel.closeFuture.whenComplete { [self] _ in channels.withLock { $0?[id] = nil } }
        if isOver { channel.close(promise: nil) }
        return channel
    }

    /// Fails whatever is under way.
    func close() {
        for channel in (channels.withLock { $0.take() } ?? [:]).values {
            channel.close(promise: nil)
        }
        http.shutdown().whenComplete { [self] _ in withExtendedLifetime(self) {} }
    }

    private func makeTLS() throws -> NIOSSLClientHandler {
        let isAddress = (try? SocketAddress(ipAddress: upstream.host, port: 0)) != nil
        return try NIOSSLClientHandler(
            context: context, serverHostname: isAddress ? nil : upstream.host)
    }
}
