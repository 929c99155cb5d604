import ChatEngine
import ChatMedia
import ChatModel
import ClusterControl
import NodeCore
import NodeDirectory
import NodeFeatures
import Platform
import Routing
import Session
import ShardStore

/// Makes the features of a node, and gives each what it needs and no more.
///
/// This file is the map of who uses whom. Each part is made on first use, so their order here does
/// not matter, but none may depend on itself through others. The builder lives only while
/// ``ChatNode`` opens; nothing keeps it.
final class NodeBuilder {
    private let configuration: NodeConfiguration
    private let seams: NodeSeams
    private let storage: NodeStorage
    private let meters: NodeMeters
    private let budget: BacklogBudget
    let lanes: NodeLanes

    init(
        _ configuration: NodeConfiguration, seams: NodeSeams, storage: NodeStorage,
        meters: NodeMeters
    ) {
        self.configuration = configuration
        self.seams = seams
        self.storage = storage
        self.meters = meters
        budget = BacklogBudget(memoryBytes: configuration.memoryBudget)
        lanes = NodeLanes(configuration, seams.scheduler, budget: budget)
    }

    private var store: ShardStore { storage.store }
    private var limits: Limits { configuration.limits }
    private var random: any RandomSource { seams.random }
    private var notice: @Sendable (String) -> Void { storage.opening.hooks.incident }

    // MARK: What most features share

    lazy var shards = Shards(
        store: store, clock: seams.clock, key: CurrentKey(storage.formation.key), limits: limits,
        tails: tails,
        lists: lists, sources: Sources(store: store, clock: seams.clock, random: random),
        work: quotas.work, disk: admission, lanes: lanes, meters: meters,
        notice: notice)
    lazy var names = Names(secret: storage.formation.names, key: storage.formation.key)
    private lazy var signer = SignedLinks(key: shards.key, clock: seams.clock)
    private lazy var rules = RulesInForce(configuration.settings, facts: facts)
    private lazy var quotas = Quotas(configuration, rules: rules, clock: seams.clock)
    private lazy var tails = TailCache(bytesMax: configuration.memoryBudget / 16)
    private lazy var lists = ListCache(
        shards: store.owners.map, bytesMax: configuration.memoryBudget / 32)
    private lazy var admission = DiskAdmission(disk: storage.disk, tree: store.tree)
    private lazy var loadMeter = LoadMeter(
        store: store, meters: meters, clock: seams.clock,
        cores: configuration.cores)
    lazy var work = WorkReports(store: store, meter: loadMeter)

    // MARK: Accounts and people

    lazy var secrets = ClusterSecrets(shards: shards, random: random)
    lazy var accounts = AccountChanges(shards: shards, touches: storage.touches, work: quotas.work)
    private lazy var passwords = Passwords(
        shards: shards, lanes: lanes.hashers, cost: configuration.passwordCost,
        tries: quotas.signIns, random: random)
    lazy var signIns = SignIns(
        shards: shards, names: names, passwords: passwords, tries: quotas.signIns,
        rules: rules, random: random)
    lazy var registrations = Registrations(
        shards: shards, names: names, passwords: passwords, signIns: signIns, accounts: accounts,
        tries: quotas.signIns, rules: rules, random: random)
    lazy var providerAccounts = ProviderAccounts(
        shards: shards, names: names, signIns: signIns, accounts: accounts, limits: limits,
        random: random)
    private lazy var profiles = Profiles(
        shards: shards, names: names, passwords: passwords, signIns: signIns, accounts: accounts,
        attachments: attachments, quotas: quotas, limits: limits,
        offersEncryption: configuration.offersEncryption, offersCalls: configuration.offersCalls)
    private lazy var plans = PlanRunner(shards: shards, work: quotas.work)
    private lazy var invitations = Invitations(
        shards: shards, names: names, quotas: quotas, random: random)
    lazy var reportCopies = ReportCopies(shards: shards)
    private lazy var accountAdmin = AccountAdmin(
        shards: shards, names: names, accounts: accounts, passwords: passwords,
        registrations: registrations, signIns: signIns, quota: quotas.media)

    // MARK: Conversations

    lazy var changes = Changes(
        shards: shards, quotas: quotas,
        throttle: WriteThrottle(
            budget: budget, store: store.meters, clock: seams.clock, timer: lanes.timer),
        lookUp: ChangeLookUp(
            names: names, attachments: attachments, limits: limits, random: random),
        attachments: attachments, names: names, offersCalls: configuration.offersCalls)
    lazy var conversations = Conversations(shards: shards)
    lazy var migrations = Migrations(shards: shards)
    lazy var searches = Searches(
        shards: shards, indexer: storage.indexer, touches: storage.touches, names: names,
        work: quotas.work, lanes: lanes.searchers)
    lazy var retention = RetentionJob(
        shards: shards, store: store, pauseMsMin: configuration.retentionPauseMs,
        graceMs: configuration.receivedGraceMs)

    // MARK: Webhooks and bots

    private lazy var permits = BotPermits(shards: shards)
    private lazy var replies = CommandReplies(shards: shards, names: names, changes: changes)
    lazy var botEvents = BotEvents(
        shards: shards, names: names, permits: permits, replies: replies, quotas: quotas,
        scheduler: seams.scheduler)
    lazy var programPorts = ProgramPorts(
        changes: changes,
        webhooks: Webhooks(shards: shards, quotas: quotas),
        bots: BotCalls(
            shards: shards, names: names, permits: permits, replies: replies),
        events: botEvents)

    // MARK: Files

    lazy var media = storage.opening.keeper(store, storage.blobs, storage.disk) {
        [shards] command, answer in shards.propose(command, answer: answer)
    }
    private lazy var innerTimes = InnerTimes()
    private lazy var attachments = Attachments(
        shards: shards, innerTimes: innerTimes, holdMs: configuration.media.holdMs, limits: limits)
    private lazy var uploadWriter = UploadWriter(
        blobs: storage.blobs, lanes: lanes, shards: shards, media: media, disk: admission,
        quota: quotas.media, signer: signer, random: random,
        fail: storage.opening.fail)
    private lazy var downloads = Downloads(shards: shards, media: media, signer: signer)
    lazy var uploads = Uploads(
        shards: shards, signIns: signIns, writer: uploadWriter, seats: quotas.uploads,
        quota: quotas.media,
        signer: signer, lifeMs: configuration.media.strayMs)

    // MARK: Apply and live sessions

    lazy var feeds = FeedWorker(shards: shards, lane: lanes.feeds)
    lazy var pushes = Pushes(
        shards: shards,
        backlog: configuration.isPushing
            ? PushBacklog(
                applied: (0..<shards.map.nextShard).map { store.position(of: $0)?.index ?? 0 })
            : nil,
        names: names, quotas: quotas, scheduler: seams.scheduler)
    private lazy var liveLookUps = LiveLookUps(
        shards: shards, touches: storage.touches, names: names)
    lazy var switchboard = Switchboard(
        store: store, rows: shards, innerTimes: innerTimes,
        workers: Workers(
            feeds: feeds, media: media, pushes: pushes, bots: botEvents,
            participation: participation, settings: settings, loadMeter: loadMeter),
        lookUps: liveLookUps, limits: limits, meters: meters, shares: quotas.work)
    lazy var machine = ChatMachine(
        store: store, rows: shards, switchboard: switchboard, tails: tails,
        touches: storage.touches, innerTimes: innerTimes,
        prefetcher: RowPrefetcher(
            tree: store.tree, files: seams.fileSystem, clock: seams.clock,
            lanes: lanes.prefetchers),
        configuration: configuration, soleVoter: storage.opening.soleVoter)
    private lazy var live = LiveSessions(
        shards: shards, store: store, switchboard: switchboard, lookUps: liveLookUps,
        quotas: quotas, names: names)

    // MARK: Calls

    private lazy var signals = VoiceCallSignals(
        shards: shards, cluster: store.cluster, switchboard: switchboard, names: names)
    private lazy var callSeats = VoiceCallSeats(
        shards: shards, signals: signals, secrets: secrets, quotas: quotas, names: names,
        node: store.cluster.node, isOffered: configuration.offersCalls,
        port: configuration.callPort)

    // MARK: The cluster and its operators

    private lazy var maps = MapChanges(shards: shards, store: store, secrets: secrets)
    lazy var settings = SettingsExchange(rules: rules, shards: shards, cluster: store.cluster)
    lazy var membership = Membership(maps: maps, media: media, placements: placements)
    lazy var admissions = Admissions(maps: maps, roster: roster)
    private lazy var roster = RosterKeeper(
        shards: shards, configuration: configuration, cluster: storage.formation.cluster,
        files: seams.fileSystem, notice: notice)
    lazy var splits = Splits(shards: shards, store: store, work: work, notice: notice)
    lazy var placements = Placements(
        maps: maps, splits: splits, media: media, store: store, reports: reports,
        work: work,
        configuration: configuration,
        notice: notice)
    lazy var participation = Participation(
        shards: shards, store: store, meters: meters, acceptance: acceptance, voters: voters,
        roster: roster, loadMeter: loadMeter, disk: storage.disk, media: media,
        left: storage.opening.hooks.left, notice: notice)
    private lazy var acceptance = Acceptance(
        cluster: store.cluster, meters: meters, isSoleVoter: storage.opening.soleVoter.isTrue,
        directory: configuration.directory, notice: notice)
    private lazy var voters = VoterWatch(
        shards: shards, store: store, soleVoter: storage.opening.soleVoter, meters: meters)
    lazy var peerFrames = PeerFrames(
        cluster: store.cluster, formation: storage.formation, live: live, signals: signals,
        work: work, rollCall: shards.rollCall)
    lazy var upkeep = StorageUpkeep(
        shards: shards, store: store, blobs: storage.blobs, disk: storage.disk, lanes: lanes,
        configuration: configuration, fail: storage.opening.fail)
    lazy var backups = BackupSource(
        shards: shards, media: media, formation: storage.formation,
        directory: configuration.directory, files: seams.fileSystem, random: random)
    lazy var reports = NodeReports(
        store: store, media: media, disk: storage.disk, meters: meters, quotas: quotas,
        loadMeter: loadMeter, work: work, tails: tails, searchFigures: storage.searchFigures,
        publicURL: configuration.publicURL)

    // MARK: What the front end asks

    private lazy var facts = NodeFacts(
        id: UserID(bytes: storage.opening.directory.superblock.node)?.description ?? "",
        epoch: storage.formation.epoch, limits: limits, publicURL: configuration.publicURL)
    lazy var ports = NodePorts(
        sockets: SocketCalls(
            rules: rules, links: signer, signIns: signIns, changes: changes,
            conversations: conversations, searches: searches, live: live, work: quotas.work),
        authenticator: signIns, uploads: uploads, downloads: downloads,
        exports: Exports(shards: shards, media: media), budget: budget,
        voiceCalls: configuration.offersCalls ? callSeats : nil)

    /// All that answer HTTP calls.
    private var features: [any Feature] {
        [
            registrations, signIns, profiles, accountAdmin, invitations, conversations, searches,
            live, callSeats, backups, Inboxes(shards: shards, names: names),
            SecondFactors(
                shards: shards, passwords: passwords, admin: accountAdmin, random: random),
            People(invitations: invitations, names: names, quotas: quotas),
            Moderation(shards: shards, names: names, quotas: quotas, random: random),
            OperatorChoices(), Inventory(shards: shards, names: names),
            RetentionPolicies(shards: shards),
            ChangeRoutes(changes: changes, conversations: conversations, downloads: downloads),
            Identities(shards: shards, rules: rules, isOffered: configuration.offersEncryption),
            KeyEpochs(shards: shards, quotas: quotas, isOffered: configuration.offersEncryption),
            ProgramAccounts(
                shards: shards, names: names, events: botEvents, quotas: quotas, limits: limits,
                random: random),
            Imports(
                shards: shards, names: names, attachments: attachments, plans: plans,
                invitations: invitations, limits: limits, random: random),
        ]
    }
    lazy var routes: Routes = FeatureRoutes(features, plans: plans).table
}
