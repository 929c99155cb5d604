package import ChatModel
package import NIOCore

/// What the front end is told at start, and every bound of its own in one place.
package struct GatewayConfiguration: Sendable {
    package var host: String
    /// Port to listen on; 0 takes a free one.
    package var port: Int
    /// What may change while it serves.
    package var policy = GatewayPolicy()
    /// Nil: clients speak plain HTTP. Otherwise they speak TLS, and plain requests are redirected.
    package var certificate: ServerCertificate?
    /// With a certificate: another port, mostly 80, that redirects to this one and answers the
    /// challenges of certificate authorities.
    package var plain: (host: String, port: Int)?
    /// The web client by path (`/index.html`); `/` shows `/index.html`.
    package var staticFiles: [String: StaticFile] = [:]
    /// In a cluster, the files that name its nodes replace those of ``staticFiles``.
    package var clusterFiles: (@Sendable (_ nodeURLs: [String]) -> [String: StaticFile])?
    /// Whether it relays the media of calls, or on a Magpie relay passes them on.
    package var relaysCalls = false
    /// A further port for them alone, by TCP and UDP.
    package var callPort: (host: String, port: Int)?
    /// The Jitsi server on which clients open calls.
    package var jitsiURL: String?
    /// What people call the organisation's provider, if there is one.
    package var providerName: String?
    /// Makes the handler of a bot's WebSocket; nil unless the ticket is one of this server.
    package var botSocket: @Sendable (_ ticket: String, any Channel) -> (any ChannelHandler)? = {
        _, _ in nil
    }

    /// By how many times the limits of one network are higher than usual; nil: it has none.
    package var rateFactor: Int? = 1
    /// Open connections of all kinds, half of them at most from one network; further ones are told
    /// that there is no room.
    package var connectionsMax = 50_000
    /// How the operator makes room for more, as a sentence.
    package var connectionsRemedy: String = "Add a node or a relay."
    /// Connections beyond these, which serve one request of a probe or an operator, and refuse all
    /// others. Further ones wait in the kernel's queue.
    package let spareConnections: Int = 32
    /// How the operator gives connections more memory, as a sentence.
    package var memoryRemedy: String = "Raise the setting \"memory\", or add a node or a relay."
    /// Connections that the kernel queues.
    package var backlog = 4_096
    /// Connections taken from that queue in one turn of the event loop.
    package let acceptsPerTurn: UInt = 256
    /// Bytes of one header field.
    package let headerFieldBytesMax = 8 << 10
    /// Bytes of all header fields of a request.
    package let headerBytesMax = 32 << 10
    /// Header fields of a request.
    package let headerFieldsMax = 100
    /// Bytes of a request body other than media.
    package var bodyBytesMax = 256 << 10
    /// So long a request's body may be slow, see ``BodyPace``.
    package var bodyGrace = TimeAmount.seconds(30)
    /// Until the first request's head is here.
    package var headerTimeout = TimeAmount.seconds(10)
    /// A kept connection without a request.
    package var idleTimeout = TimeAmount.seconds(75)
    /// A connection whose client takes nothing of its answers.
    package var stallTimeout = TimeAmount.seconds(15)
    /// The mean delay of a refusal for asking too much: it slows down clients that ignore it.
    package var refusalPause = TimeAmount.seconds(1)
    /// What a graceful stop waits for before it cuts connections off.
    package var shutdownTimeout = TimeAmount.seconds(10)

    /// Bytes that the system takes of a connection before they can go out.
    package let kernelUnsentBytes = 256 << 10
    /// Bytes of a connection's first buffer to read into: small, since NIO keeps its buffers while
    /// the connection is idle. A browser's upgrade without cookies fits.
    package let firstReceiveBytes = 1_024
    /// What is kept for repeated downloads.
    var linkCache: LinkCache.Limits = LinkCache.Limits()
    /// An HTTP connection that fills its buffers gets larger ones, up to this size.
    package let httpReceiveBytes = 64 << 10
    /// A WebSocket reads a burst of frames in pieces of this size.
    package let socketReceiveBytes: Int = 16 << 10
    /// Bytes of frames that may wait for their turn before no more are read.
    package let socketBacklogBytes = 16 << 10
    /// Bytes of a socket's changes that may wait for the node before no more frames are read: in
    /// general, and while changes are short of memory.
    package let socketChangeBytes: (usual: Int, tight: Int) = (512 << 10, 4 << 10)
    /// So long at most nothing is read from a socket whose user has asked for too much.
    package var restMsMax: Milliseconds = 1_000
    /// Events that wait for one event loop; more are dropped, and sessions reconcile.
    package let loopInboxMax = 65_536
    /// After a close frame, until the connection is cut.
    package var closeTimeoutMs: Milliseconds = 5_000
    /// The longest that a client is asked to wait after a restart, so that not all come at once.
    package let restartWaitMs: Milliseconds = 2_000

    package init(host: String, port: Int) {
        self.host = host
        self.port = port
    }

    /// Lowers ``connectionsMax`` to what the limit of open files leaves.
    package mutating func fitOpenFiles(connections: Int) {
        guard connections < connectionsMax else { return }
        connectionsMax = connections
        connectionsRemedy =
            "Raise the hard limit of open files, with LimitNOFILE= in a systemd unit or with "
            + "'ulimit -Hn', and restart."
    }
}
