import ChatMedia
package import ChatModel
import ChatNode
import Configuration
package import Gateway
package import Logging
import Secrets

/// What the server is told; ``ServerSettings`` reads it from all sources, and ``Setting/all`` says
/// what each part means.
package struct ServerConfiguration: Sendable, Equatable {
    /// The data directory.
    package var data: String
    /// Address to listen on.
    package var host: String
    /// Port to listen on; 0 takes a free one.
    package var port: Int
    /// The URL under which clients reach this node, when it is not what they ask for.
    package var publicURL: String?
    /// Further origins whose pages may open a WebSocket.
    package var origins: [String]
    /// Proxies whose word counts for where a client comes from.
    package var trustedProxies: [AddressRange]
    /// Who may make an account.
    package var registration: Registration.Mode
    /// False switches rate limits off.
    package var isRateLimited: Bool
    /// By how many times they are higher than usual.
    package var rateFactor: Int
    /// `strong`, or `weak` for tests.
    package var passwordHashing: String
    /// Days without use after which a device is signed out.
    package var deviceDays: Int
    /// Seconds after which a silent user is offline.
    package var presenceSeconds: Int
    /// The Jitsi server on which clients open calls.
    package var jitsiURL: String?
    /// Sign-in by OpenID Connect.
    var provider: ProviderSettings
    /// Web Push.
    var push: PushSettings
    /// Nightly backups.
    var backup: BackupSettings
    /// The certificate for clients with its chain, a PEM file; nil: they speak plain HTTP, or the
    /// server gets certificates for `domains`.
    package var tlsCertificate: String?
    /// The private key of `tlsCertificate`; there when that is.
    package var tlsKey: String?
    /// Names for which the server gets certificates by itself.
    package var domains: [String]
    /// URL of the directory of the authority that certifies `domains`.
    package var acmeDirectory: String
    /// Where that authority may write to.
    package var acmeEmail: String?
    /// The authority to trust for the ACME server itself, a PEM file; nil: those of the system.
    package var acmeAuthority: String?
    /// With TLS: another address to listen on, which redirects to https.
    package var plainListen: ListenAddress?
    /// Megabytes for memtables and caches.
    package var memoryMegabytes: Int
    /// Megabytes of disk that the node may take; nil: as many as the volume has.
    package var diskBudgetMegabytes: Int?
    /// Megabytes of tables and files that are read again per second to find corruption; 0: none.
    package var scrubMegabytes: Int
    /// Data shards, should this node found a cluster.
    package var shards: Int
    /// Megabytes of the largest upload.
    package var fileLimitMegabytes: Int
    /// Megabytes of uploads that each user may have; nil: any number.
    package var userQuotaMegabytes: Int?
    /// Megabytes a second for fetching missing files, compacting and verifying.
    package var mediaRateMegabytes: Int
    /// From which level on the log has lines.
    package var logLevel: Logger.Level
    /// What lines of the log look like.
    package var logFormat: LogFormat
    /// The cluster it is a part of, and where it takes other nodes' channels.
    package var cluster: ClusterSettings?

    /// The defaults with a data directory and `HOST:PORT`; throws when they make no sense.
    package init(data: String, listen: String) throws(ConfigurationError) {
        let source = ServerSettings.Source(flags: ["data": [data], "listen": [listen]])
        self = try source.read().configuration()
    }

    /// Where to listen for clients.
    package var listen: ListenAddress { ListenAddress(host: host, port: port) }

    /// What the node needs of it.
    var node: NodeConfiguration {
        var node = NodeConfiguration(directory: data)
        node.publicURL = publicURL
        node.isPushing = push.isOn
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
        node.cluster = cluster?.node
        return node
    }
}

extension ServerConfiguration {
    /// The values that win. They were checked, and those with a default are always there.
    fileprivate init(_ values: ConfigReader) throws {
        data = try values.requiredString(forKey: "data")
        let listen = try ListenAddress(values.requiredString(forKey: "listen"))
        host = listen.host
        port = listen.port
        publicURL = values.string(forKey: "publicUrl")
        origins = try values.requiredStringArray(forKey: "origins")
        trustedProxies = try values.requiredStringArray(forKey: "trustedProxies")
            .compactMap(AddressRange.init)
        registration = try values.requiredString(forKey: "registration", as: Registration.Mode.self)
        isRateLimited = try values.requiredBool(forKey: "rateLimits")
        rateFactor = try values.requiredInt(forKey: "rateFactor")
        passwordHashing = try values.requiredString(forKey: "passwordHashing")
        deviceDays = try values.requiredInt(forKey: "deviceDays")
        presenceSeconds = try values.requiredInt(forKey: "presenceTtl")
        jitsiURL = values.string(forKey: "jitsiUrl")
        provider = try ProviderSettings(values)
        push = try PushSettings(values)
        backup = try BackupSettings(values)
        tlsCertificate = values.string(forKey: "tlsCertificate")
        tlsKey = values.string(forKey: "tlsKey")
        domains = try values.requiredStringArray(forKey: "domains")
        acmeDirectory = try values.requiredString(forKey: "acmeDirectory")
        acmeEmail = values.string(forKey: "acmeEmail")
        acmeAuthority = values.string(forKey: "acmeAuthority")
        let plain = try values.requiredString(forKey: "plainListen")
        plainListen = plain == "off" ? nil : try ListenAddress(plain)
        memoryMegabytes = try values.requiredInt(forKey: "memory")
        diskBudgetMegabytes = values.int(forKey: "diskBudget")
        scrubMegabytes = try values.requiredInt(forKey: "scrub")
        shards = try values.requiredInt(forKey: "shards")
        fileLimitMegabytes = try values.requiredInt(forKey: "fileLimit")
        userQuotaMegabytes = values.int(forKey: "userQuota")
        mediaRateMegabytes = try values.requiredInt(forKey: "mediaRate")
        logLevel = try values.requiredString(forKey: "logLevel", as: Logger.Level.self)
        logFormat = try values.requiredString(forKey: "logFormat", as: LogFormat.self)
        cluster = values.string(forKey: "cluster").flatMap(ClusterSettings.init(json:))
    }
}

extension ServerSettings {
    /// What the server is told; throws when nobody named a data directory.
    package func configuration() throws(ConfigurationError) -> ServerConfiguration {
        guard reader.string(forKey: "data") != nil else {
            throw ConfigurationError(
                ["--data is missing; name the directory that holds what the server keeps"],
                isUsage: true)
        }
        do {
            return try ServerConfiguration(reader)
        } catch {
            throw ConfigurationError("\(error)")
        }
    }
}
