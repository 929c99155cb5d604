package import BlobStore
package import ChatMedia
package import ChatModel
package import Platform
import Replication
package import Secrets
package import ShardStore

/// What a node is told at start. Everything else is derived.
package struct NodeConfiguration: Sendable {
    /// Where everything lies.
    package var directory: String
    /// What it takes from clients.
    package var limits = Limits()
    /// Rates, quota and times of files.
    package var media = MediaOptions()
    /// Sizes of their volumes.
    package var volumes = BlobStoreOptions()
    /// The shortest pause between two searches for messages that are due to expire.
    package var retentionPauseMs: Milliseconds = 10_000
    /// So long what is to go once everybody has received it stays after that.
    package var receivedGraceMs: Milliseconds = 3_600_000
    /// Public URL, or nil to follow the request's Host.
    package var publicURL: String?
    /// Whether it follows the log for Web Push; see ``Pushes/start(through:)``.
    package var isPushing = false
    /// False refuses first identities and first key epochs.
    package var offersEncryption = true
    /// People may call each other.
    package var offersCalls = true
    /// The port of the relay of calls, if it has its own.
    package var callPort: Int?
    /// Who may make an account.
    package var registration: Registration.Mode = .open
    /// See ``PeopleRules/isOpenOnlyLocally``.
    package var isOpenOnlyLocally: Bool = false
    /// See ``NodeSettings/values``.
    package var sharedSettings: [String: [String]] = [:]
    /// Bytes for memtables, caches and the `BacklogBudget` together.
    package var memoryBudget = 512 << 20
    /// Bytes of disk that it may take; nil: as many as the volume has.
    package var diskBudget: UInt64?
    /// Files that it may hold open for storage; see ``openFiles(ofAllowed:)``.
    package var openFilesMax = OpenFileShares.most
    /// Bytes per second at which tables and files are read again to find corruption; 0: they are
    /// not.
    package var scrubBytesPerSecond = 4 << 20
    /// Cost of one password hash.
    package var passwordCost = PasswordHash.Cost.standard
    /// The cores that the process may use; its load is measured against them.
    package var cores = 1
    /// How many lanes read, search, hash passwords and work on files.
    package var pools: PoolSizes = PoolSizes(cores: 2, megabytes: 1_024)
    /// Bytes of one log segment.
    package var segmentBytes = 8 << 20
    /// Segments that one shard may hold back for a peer that lags; see ``ReplicatorOptions``.
    package var pinnedSegmentsMax: UInt64 = 32
    /// The cluster it is a part of; nil: it is alone.
    package var cluster: ClusterConfiguration?
    /// Shards beside the meta shard, should this node found a cluster.
    package var dataShards: UInt32 = 16
    /// Changes that a shard's search index holds in memory before it makes them durable. With many
    /// shards each holds fewer, and during a burst without searches more.
    package var searchTailEventsMax = 8_192
    /// By which rules it can go; tests lower it to write the data of an earlier release.
    package var newestLevel = ShardLevel.newest
    /// The clockwork of consensus: heartbeats every two ticks, elections after 12 to 24 without.
    package var tick = Duration.milliseconds(50)

    /// The defaults, in `directory`.
    package init(directory: String) {
        self.directory = directory
    }

    /// How many of the files that a process may open storage gets: half of them, and never more
    /// than the 2,400 that it can make use of. The rest is for connections.
    package static func openFiles(ofAllowed allowed: Int) -> Int {
        min(OpenFileShares.most, allowed / 2)
    }

    package var openFiles: OpenFileShares { OpenFileShares(of: openFilesMax) }

    /// The size of one memtable. Writers are slowed down while all together hold twice as much.
    package var memtableBytes: Int { min(memoryBudget / 8, 512 << 20) }

    /// Bytes for the changes that the search indexes hold in memory, and for writing them.
    package var searchTailBytesMax: Int { min(max(memoryBudget / 32, 8 << 20), 16 << 20) }

    /// Half of the budget, less the 80 MiB that the program, merges, indexing and the allocator
    /// need beside memtables and caches. A small budget still gives it a quarter, up to 32 MiB.
    package var blockCacheBytes: Int {
        max(min(memoryBudget / 4, 32 << 20), memoryBudget / 2 - (80 << 20))
    }

    package var diskPolicy: DiskPolicy {
        DiskPolicy(
            memtableBytes: memtableBytes,
            logBytes: segmentBytes * Int(clamping: pinnedSegmentsMax / 4),
            segmentBytes: segmentBytes)
    }
}

/// The world as a node sees it: production and the simulator differ here and nowhere else.
package struct NodeSeams: Sendable {
    /// The disk.
    package var fileSystem: any FileSystem
    /// Time.
    package var clock: any Clock
    /// Randomness.
    package var random: any RandomSource
    /// Threads.
    package var scheduler: any Scheduler
    /// Other nodes; nil for a node without a cluster.
    package var peers: PeerPort?

    package init(
        fileSystem: any FileSystem, clock: any Clock, random: any RandomSource,
        scheduler: any Scheduler, peers: PeerPort? = nil
    ) {
        self.fileSystem = fileSystem
        self.clock = clock
        self.random = random
        self.scheduler = scheduler
        self.peers = peers
    }

    /// Those of this machine, without peers.
    package static var linux: NodeSeams {
        NodeSeams(
            fileSystem: LinuxFileSystem(), clock: LinuxClock(), random: SystemRandom(),
            scheduler: ThreadScheduler())
    }
}

/// Every limit of a node's own queues and tables, in one place. When one is full the caller is
/// told `unavailable` with a time to come back.
package enum NodeLimits {
    /// A day.
    package static let dayMs: Milliseconds = 24 * 3_600_000
    /// Questions that wait for a read lane, and changes that wait behind another of their user.
    package static let questionsMax = 16_384
    /// Rows that a query or a log entry may read on an event loop: about a fifth of a millisecond.
    package static let briefRowsMax: Int = 320
    /// Sign-ins and registrations that wait for a hash lane.
    static let hashesMax = 4_096
    /// Pieces of blobs that wait to be written.
    static let blobJobsMax = 2_048
    /// Tickets that are out.
    static let ticketsMax = 65_536
    /// Users whose sending rate is watched.
    static let senderBucketsMax = 262_144
    /// Conversations whose rows apply keeps decoded.
    package static let hotConversationsMax = 16_384
    /// Conversations that wait in memory to be listed; the rest wait in the `work` keyspace.
    package static let dirtyConversationsMax = 65_536
    /// Touches of lists that are proposed and not yet applied.
    package static let touchesInFlightMax = 4_096
    /// Changed names that are looked at when a client comes back, shared evenly by the data shards.
    package static let profileScanMax = 8_000
    /// Those of them that it hears of.
    package static let profilesMax = 200
    /// By so much clocks of nodes may differ there.
    package static let profileSlackMs: Milliseconds = 600_000
    /// Seconds for which a node that leaves serves at least, so that balancers notice.
    package static let leavingSecondsMin = 5
    /// And at most, for clients that do not go.
    package static let leavingSecondsMax = 20
    /// Last seen times written in one go.
    package static let lastSeenRowsMax = 4_096
    /// Users asked about in one presence question or watch.
    package static let presenceUsersMax = 512
}

extension NodeConfiguration {
    /// Why a node cannot start with its disk budget, or nil.
    package var budgetObjection: String? {
        guard let budget = diskBudget, budget < diskPolicy.budgetMin else { return nil }
        return "a disk budget of \(budget >> 20) MiB is too small: the minimum grows with memory, "
            + "and with this much it is \(diskPolicy.budgetMin >> 20) MiB. Raise diskBudget or "
            + "lower memory"
    }

    /// What the other nodes are told of it.
    package var settings: NodeSettings {
        var rules = PeopleRules()
        (rules.registration, rules.isOpenOnlyLocally) = (registration, isOpenOnlyLocally)
        rules.rateFactor = limits.isRateLimited ? limits.rateFactor : nil
        (rules.fileBytes, rules.userQuota) = (limits.mediaBytes, media.userQuota)
        rules.tokenMs = limits.tokenMs
        return NodeSettings(node: cluster?.node ?? 1, rules: rules, values: sharedSettings)
    }
}
