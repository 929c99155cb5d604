import ChatModel
import Gateway
import Logging

extension Setting {
    /// All settings, in the order in which people see them.
    package static let all: [Setting] = [
        clients, provider, push, bots, certificates, resources, files, backups, logs,
        [joined, movedNodes, cluster],
    ].flatMap(\.self)

    /// Those that a relay has too.
    package static let ofRelays: [Setting] = {
        let keys = ["listen", "publicUrl", "origins", "trustedProxies", "rateLimits", "rateFactor"]
        return clients.filter { keys.contains($0.key) } + certificates + logs
    }()

    /// Those that `magpie join` takes. The others come from the cluster, or are hardly needed.
    package static let ofJoins: [Setting] = {
        let keys = ["data", "listen", "publicUrl", "trustedProxies", "memory", "diskBudget"]
        return all.filter { keys.contains($0.key) } + certificates + backups + logs
    }()

    private static let clients = [
        Setting(
            "data", flag: "data", .path, \.data, sample: "/var/lib/magpie",
            "The directory for all of the server's data."),
        Setting(
            "listen", flag: "listen", .address, \.listen, default: "127.0.0.1:8080",
            "Address and port for clients; port 0 picks a free one. With domains: [::]:443."),
        Setting(
            "publicUrl", flag: "public-url", .url, \.publicURL,
            sample: "https://chat.example.org",
            "The URL at which clients reach this node; by default, the host that they ask for."),
        Setting(
            "origins", flag: "origin", .list(.origin), \.origins, default: [], isReloadable: true,
            "Additional origins whose pages may call the API and open WebSockets."),
        Setting(
            "trustedProxies", flag: "trusted-proxy", .list(.range), \.trustedProxies,
            default: ["127.0.0.0/8", "::1"], isReloadable: true,
            "Addresses of proxies that are trusted to report a client's address."),
        Setting(
            "relayTokenFile", flag: "relay-token-file", .path, \.relayTokenFile,
            sample: "/etc/magpie/relay-tokens", isReloadable: true,
            "A file with the tokens of relays, one per line; without it, no relay is admitted."),
        Setting(
            "registration", flag: "registration",
            .choice(Registration.Mode.allCases.map(\.rawValue)), \.registration,
            default: "open",
            shownDefault: "invite; on loopback with no publicUrl or domain, open to this machine",
            isReloadable: true,
            "Who may create an account: anyone, anyone invited, or only those whom an operator "
                + "invites. Unless it is set, people on other machines need an invitation."),
        Setting(
            "rateLimits", flag: "rate-limits", .toggle, \.isRateLimited, default: true,
            "Rate limits for each user, and for anonymous clients from each network."),
        Setting(
            "rateFactor", flag: "rate-factor", .number(1...1_000, of: "times"), \.rateFactor,
            default: 1, "A multiplier for the rate limits."),
        Setting(
            "passwordHashing", flag: "password-hashing", .choice(["strong", "weak"]),
            \.passwordHashing, default: "strong",
            "How new passwords are hashed; weak is for tests that make thousands of accounts."),
        Setting(
            "deviceDays", flag: "device-days", .number(1...3_650, of: "days"), \.deviceDays,
            default: 180, "Days until an unused device is signed out."),
        Setting(
            "presenceTtl", flag: "presence-ttl", .number(1...86_400, of: "seconds"),
            \.presenceSeconds, default: 300, "Seconds after which a silent user is offline."),
        Setting(
            "heartbeat", flag: "heartbeat", .number(3...60, of: "seconds"), \.heartbeatSeconds,
            default: 45, "Seconds between the pings that let idle clients detect a dead node."),
        Setting(
            "calls", flag: "calls", .toggle, \.offersCalls, default: true,
            "Allow calls. The server relays media that cannot travel directly."),
        Setting(
            "callPort", flag: "call-port", .number(1...65_535), \.callPort,
            sample: 3_478,
            "A port for the media of calls, TCP and UDP, if a proxy owns the clients' port."),
        Setting(
            "jitsiUrl", flag: "jitsi-url", .url, \.jitsiURL, sample: "https://meet.example.org",
            "The Jitsi server on which people hold larger meetings."),
        Setting(
            "encryption", flag: "encryption", .toggle, \.offersEncryption, default: true,
            "Allow end-to-end encryption. Anything already encrypted stays encrypted."),
    ]

    private static let provider = [
        Setting(
            "oidcIssuer", flag: "oidc-issuer", .url, \.provider.issuer,
            sample: "https://login.example.org",
            "The organisation's OpenID Connect provider, by its issuer URL; needs oidcClientId."),
        Setting(
            "oidcClientId", flag: "oidc-client-id", .text, \.provider.clientID, sample: "magpie",
            "This server's client ID at the provider."),
        Setting(
            "oidcClientSecret", flag: "oidc-client-secret", .secret, \.provider.secret,
            sample: "from the provider",
            "The client secret. Other users can see options: prefer a file or the variable."),
        Setting(
            "oidcClientSecretFile", flag: "oidc-client-secret-file", .path, \.provider.secretFile,
            sample: "/etc/magpie/oidc-secret", "A file that holds the client secret."),
        Setting(
            "oidcName", flag: "oidc-name", .text, \.provider.name, default: "your organisation",
            "What the sign-in button calls the provider."),
        Setting(
            "oidcScopes", flag: "oidc-scope", .list(.text), \.provider.scopes,
            sample: ["profile", "email", "offline_access"],
            "Scopes besides openid; by default, the usual ones that the provider supports."),
        Setting(
            "oidcParameters", flag: "oidc-parameter", .list(.pair), \.provider.parameters,
            default: [], "Extra parameters for the provider's sign-in page, like prompt=consent."),
        Setting(
            "oidcRequire", flag: "oidc-require", .list(.pair), \.provider.required, default: [],
            "A person needs one of these claims, such as groups=chat or email=@example.org."),
        Setting(
            "oidcAuthority", flag: "oidc-authority", .path, \.provider.authorityFile,
            sample: "/etc/magpie/authority.pem",
            "A PEM file with a private CA to trust for the provider's HTTPS."),
        Setting(
            "oidcCheckSeconds", flag: "oidc-check-seconds", .number(1...1_800, of: "seconds"),
            \.provider.checkSeconds, default: 900,
            "Seconds between checks that an account is still open at the provider."),
    ]

    private static let push = [
        Setting(
            "push", flag: "push", .toggle, \.push.isOn, default: true,
            "Notifications by Web Push, through the push services of people's browsers."),
        Setting(
            "pushContact", flag: "push-contact", .contact, \.push.contact,
            sample: "mailto:admin@example.org",
            "How push services reach the operator; by default, the public URL."),
        Setting(
            "pushHosts", flag: "push-host", .list(.host), \.push.hosts, default: [],
            "Push services that may be in a private network, or speak plain HTTP."),
        Setting(
            "pushAuthority", flag: "push-authority", .path, \.push.authorityFile,
            sample: "/etc/magpie/authority.pem",
            "A PEM file with additional CAs to trust for the HTTPS of push services."),
    ]

    private static let bots = [
        Setting(
            "botHosts", flag: "bot-host", .list(.host), \.botHosts, default: [],
            "Hosts of bots that may be in a private network, or speak plain HTTP.")
    ]

    private static let certificates = [
        Setting(
            "tlsCertificate", flag: "tls-certificate", .path, \.tlsCertificate,
            sample: "/etc/magpie/chat.pem",
            "Certificate for clients with its chain, a PEM file; needs tlsKey."),
        Setting(
            "tlsKey", flag: "tls-key", .path, \.tlsKey, sample: "/etc/magpie/chat.key",
            "Private key of tlsCertificate, a PEM file."),
        Setting(
            "domains", flag: "domain", .list(.domain), \.domains, default: [],
            "This server's domain names, for which it obtains certificates automatically."),
        Setting(
            "acmeDirectory", flag: "acme-directory", .url, \.acmeDirectory,
            default: "https://acme-v02.api.letsencrypt.org/directory",
            "The authority that certifies domains, by the URL of its ACME directory."),
        Setting(
            "acmeEmail", flag: "acme-email", .text, \.acmeEmail, sample: "admin@example.org",
            "Your contact address for the certificate authority."),
        Setting(
            "acmeAuthority", flag: "acme-authority", .path, \.acmeAuthority,
            sample: "/etc/magpie/authority.pem",
            "A PEM file with a private CA to trust for the ACME server itself."),
        Setting(
            "plainListen", flag: "plain-listen", .addressOrOff, \.plainListen, default: "off",
            "With TLS, another port that redirects to https. Port 80 when listen has port 443."),
    ]

    private static let resources = [
        Setting(
            "memory", flag: "memory", .number(64...1_048_576, of: "MiB"), \.memoryMegabytes,
            default: 512, shownDefault: "512, but at most half of the available memory",
            "Memory for memtables and caches, in MiB."),
        Setting(
            "cores", flag: "cores", .number(1...1_024, of: "cores"), \.cores, sample: 4,
            "The cores used to size thread pools and measure load; by default, as many as "
                + "the machine, the affinity and the control group allow."),
        Setting(
            "eventLoops", flag: "event-loops", .number(1...64, of: "threads"), \.eventLoops,
            sample: 2, "Threads that serve sockets; by default, half of the cores."),
        Setting(
            "diskBudget", flag: "disk-budget", .number(1_024...1_073_741_824, of: "MiB"),
            \.diskBudgetMegabytes, sample: 100_000,
            "Disk space that the node may use, in MiB; by default, the whole volume. The minimum "
                + "grows with memory: 1152 with the default, and never less than 1024."),
        Setting(
            "scrub", flag: "scrub", .number(0...1_024, of: "MiB/s"),
            \.scrubMegabytes, default: 4,
            "How fast tables and files are reread to find damage, in MiB/s; 0 turns this off."),
        Setting(
            "shards", flag: "shards", .number(1...64, of: "shards"), \.shards, default: 1,
            "Data shards of a new server or cluster. Later, only splits add shards."),
    ]

    private static let files = [
        Setting(
            "fileLimit", flag: "file-limit", .number(1...4_096, of: "MiB"),
            \.fileLimitMegabytes, default: 2_048, "The largest file that may be uploaded, in MiB."),
        Setting(
            "userQuota", flag: "user-quota", .number(1...1_073_741_824, of: "MiB"),
            \.userQuotaMegabytes, sample: 10_000,
            "The space for each user's files, in MiB; by default, there is no limit."),
        Setting(
            "mediaRate", flag: "media-rate", .number(1...10_000, of: "MiB/s"),
            \.mediaRateMegabytes, default: 32,
            "How fast missing files are fetched and space is freed, in MiB/s."),
    ]

    private static let backups = [
        Setting(
            "backups", flag: "backups", .text, \.backup.address, sample: "/mnt/backup/magpie",
            "Where nightly backups go: a directory, s3://BUCKET/FOLDER, or off. By default, the "
                + "folder backups in the data directory."),
        Setting(
            "backupHour", flag: "backup-hour", .number(0...23, of: "hours"), \.backup.hour,
            default: 3, "The hour at which nightly backups start, in the machine's time zone."),
        Setting(
            "backupsKept", flag: "backups-kept", .number(1...1_000, of: "backups"), \.backup.kept,
            default: 7, "How many nightly backups are kept."),
        Setting(
            "backupRate", flag: "backup-rate", .number(1...10_000, of: "MiB/s"),
            \.backup.rateMegabytes, default: 32, "How fast nightly backups read, in MiB/s."),
        Setting(
            "backupPassphraseFile", flag: "backup-passphrase-file", .path, \.backup.passphraseFile,
            sample: "/etc/magpie/backup-passphrase",
            "A file with the passphrase that encrypts backups; S3 needs one."),
        Setting(
            "backupCredentialsFile", flag: "backup-credentials-file", .path,
            \.backup.credentialsFile, sample: "/etc/magpie/s3-credentials",
            "A file that sets AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, instead of variables."),
    ]

    private static let logs = [
        Setting(
            "logLevel", flag: "log-level", .choice(Logger.Level.allCases.map(\.rawValue)),
            \.logLevel, default: "notice", isReloadable: true,
            "The lowest level that is logged. What an operator should know is logged as a notice."),
        Setting(
            "logFormat", flag: "log-format", .choice(LogFormat.allCases.map(\.rawValue)),
            \.logFormat, default: "text", "The log format: text for people, or JSON for programs."),
    ]

    private static let joined = Setting(
        "joined", flag: "joined", .toggle, \.hasJoined, default: false,
        "This node joined a cluster by invitation, so an empty directory starts no new server.")

    private static let movedNodes = Setting(
        "movedNodes", flag: "moved-node", .list(.pair), \.movedNodes, default: [],
        "New peer addresses of nodes that have joined and then moved, such as 2=10.1.0.2:9080.")

    private static let cluster = Setting(
        "cluster", flag: nil, ClusterSettings.form, \.cluster,
        sample: [
            "name": "chat", "number": 1,
            "nodes": [
                ["number": 1, "peer": "10.0.0.1:9080", "url": "https://chat1.example.org"],
                ["number": 2, "peer": "10.0.0.2:9080", "url": "https://chat2.example.org"],
                ["number": 3, "peer": "10.0.0.3:9080", "url": "https://chat3.example.org"],
            ],
        ],
        "The cluster that this node belongs to; see docs/operate/clusters.md.")
}
