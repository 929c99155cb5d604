import ChatMedia
package import ChatModel
package import Gateway
package import Logging
import NodeCore
import Outbound
import Secrets

/// What the server is told. ``Setting/all`` declares what each property means and its default, and
/// ``ServerSettings`` writes the values of all sources over the blanks that stand here.
package struct ServerConfiguration: Sendable, Equatable {
    /// The data directory.
    package var data = ""
    /// Where to listen for clients.
    package var listen = ListenAddress(host: "", port: 0)
    /// The URL under which clients reach this node, when it is not what they ask for.
    package var publicURL: String?
    /// Further origins whose pages may call the API and open WebSockets.
    package var origins: [String] = []
    /// Proxies whose word counts for where a client comes from.
    package var trustedProxies: [AddressRange] = []
    /// The file with the tokens of relays.
    var relayTokenFile: String?
    /// Who may make an account.
    package var registration = Registration.Mode.closed
    /// ``registration`` is open only by default, which holds for this machine alone.
    var isOpenOnlyLocally = false
    /// False switches rate limits off.
    package var isRateLimited = false
    /// By how many times they are higher than usual.
    package var rateFactor = 0
    /// `strong`, or `weak` for tests.
    package var passwordHashing = ""
    /// Days without use after which a device is signed out.
    package var deviceDays = 0
    /// Seconds after which a silent user is offline.
    package var presenceSeconds = 0
    /// Seconds between the pings of an idle client.
    var heartbeatSeconds = 0
    /// People may call each other.
    package var offersCalls = false
    /// A port of its own for the relay of calls; nil: it only shares the clients' port.
    package var callPort: Int?
    /// The Jitsi server on which clients open calls.
    package var jitsiURL: String?
    /// People may set up end-to-end encryption and turn it on.
    package var offersEncryption = false
    /// Sign-in by OpenID Connect.
    var provider = ProviderSettings()
    /// Web Push.
    var push = PushSettings()
    /// Bots that need not be public, nor speak HTTPS.
    var botHosts: [HostAndPort] = []
    /// Nightly backups.
    var backup = BackupSettings()
    /// The certificate for clients with its chain, a PEM file; nil: they speak plain HTTP, or the
    /// server gets certificates for `domains`.
    package var tlsCertificate: String?
    /// The private key of `tlsCertificate`; there when that is.
    package var tlsKey: String?
    /// Names for which the server gets certificates by itself.
    package var domains: [String] = []
    /// URL of the directory of the authority that certifies `domains`.
    package var acmeDirectory = ""
    /// Where that authority may write to.
    package var acmeEmail: String?
    /// The authority to trust for the ACME server itself, a PEM file; nil: those of the system.
    package var acmeAuthority: String?
    /// With TLS: another address to listen on, which redirects to https.
    package var plainListen: ListenAddress?
    /// MiB for memtables and caches.
    package var memoryMegabytes = 0
    /// The cores by which threads are counted; nil: those that the process may use.
    var cores: Int?
    /// Threads for sockets; nil: as many as suit the cores.
    var eventLoops: Int?
    /// MiB of disk that the node may take; nil: as many as the volume has.
    package var diskBudgetMegabytes: Int?
    /// MiB of tables and files that are read again per second to find corruption; 0: none.
    package var scrubMegabytes = 0
    /// Data shards, should this node found a cluster.
    package var shards = 0
    /// MiB of the largest upload.
    package var fileLimitMegabytes = 0
    /// MiB of uploads that each user may have; nil: any number.
    package var userQuotaMegabytes: Int?
    /// MiB a second for fetching missing files, compacting and verifying.
    package var mediaRateMegabytes = 0
    /// From which level on the log has lines.
    package var logLevel = Logger.Level.notice
    /// What lines of the log look like.
    package var logFormat = LogFormat.text
    /// The cluster it is a part of, and where it takes other nodes' channels.
    package var cluster: ClusterSettings?
    /// The data directory must have a roster.
    var hasJoined: Bool = false
    /// Numbers of nodes with the addresses to which they have moved.
    var movedNodes: [ProviderSettings.Pair] = []

    /// A blank configuration, without the defaults.
    init() {}

    /// The defaults with a data directory and `HOST:PORT`; throws when they make no sense.
    package init(data: String, listen: String) throws(ConfigurationError) {
        let source = ServerSettings.Source(flags: ["data": [data], "listen": [listen]])
        self = try source.read().configuration()
    }

    /// Whether the settings show that people reach the server from other machines.
    var isPublic: Bool {
        let url = publicURL.map { $0.split(separator: "/").dropFirst().first ?? "" }
        let authorities = [listen.description] + (url.map { [String($0)] } ?? [])
        return !domains.isEmpty || !authorities.allSatisfy(AddressRange.isLoopback(authority:))
    }

    /// What the node needs of it.
    var node: NodeConfiguration {
        var node = NodeConfiguration(directory: data)
        node.publicURL = publicURL
        (node.registration, node.isOpenOnlyLocally) = (registration, isOpenOnlyLocally)
        node.isPushing = push.isOn
        node.offersEncryption = offersEncryption
        (node.offersCalls, node.callPort) = (offersCalls, callPort)
        node.passwordCost = passwordHashing == "weak" ? .weak : .standard
        node.memoryBudget = memoryMegabytes << 20
        node.diskBudget = diskBudgetMegabytes.map { UInt64($0) << 20 }
        node.dataShards = UInt32(shards)
        node.scrubBytesPerSecond = scrubMegabytes << 20
        node.limits.mediaBytes = UInt64(fileLimitMegabytes) << 20
        node.media.userQuota = userQuotaMegabytes.map { UInt64($0) << 20 }
        node.media.bytesPerSecond = UInt64(mediaRateMegabytes) << 20
        node.limits.isRateLimited = isRateLimited
        node.limits.rateFactor = rateFactor
        node.limits.tokenMs = Milliseconds(deviceDays) * 86_400_000
        node.limits.presenceMs = Milliseconds(presenceSeconds) * 1_000
        node.limits.heartbeatSeconds = heartbeatSeconds
        node.cluster = cluster?.node
        return node
    }
}
