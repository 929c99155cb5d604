package import BlobStore
package import ChatEngine
package import ChatMedia
import ChatModel
import ChatSearch
package import ClusterControl
package import NodeCore
import NodeDirectory
package import NodeFeatures
import Platform
import Replication
package import Routing
package import Session
package import ShardStore
import Synchronization

/// One node without a network: it opens the data directory, starts its features and stops them.
///
/// The node answers nothing itself. Each feature is a type with its own state, made by
/// ``NodeBuilder``; most of them need only ``Shards``. The owner of the node hands the features on
/// to those who use them, and nobody else keeps the node.
///
///     callers ── changes ──▶ store ── in the log's order ──▶ machine ──▶ switchboard ──▶ sockets
///                                                               └── dirty marks ──▶ lists
///     callers ── questions ──▶ store (is what is here up to date?) ──▶ read lanes
///     machine ── what entries touched ──▶ search (the index) ◀── what is there? ── searches
///     passwords ──▶ hash lanes
///
/// A node answers from its own rows, and tells its own sockets what it applied. For a shard that
/// it lacks, another node does both (``Sources``).
///
/// Every queue between lanes is bounded (``NodeLimits``). Production and the simulator run this
/// very code; only the seams differ.
package final class ChatNode: Sendable {
    /// What the node was opened with.
    package let configuration: NodeConfiguration
    /// The handlers of its HTTP calls.
    package let routes: Routes
    /// What the gateway asks besides, as for sockets and files.
    package let ports: NodePorts
    package let programs: ProgramPorts
    package let meters = NodeMeters()
    /// How the node and its cluster stand.
    package let reports: NodeReports
    package let membership: Membership
    package let admissions: Admissions
    /// Decides who votes and who leads.
    package let placements: Placements
    package let splits: Splits
    /// Secrets that all nodes share.
    package let secrets: ClusterSecrets
    /// The settings of all nodes, and the rules that follow from them.
    package let settings: SettingsExchange
    /// Accounts that sign in with OpenID Connect.
    package let providerAccounts: ProviderAccounts
    /// Hands out rows and files for backups.
    package let backups: BackupSource
    /// Subscriptions to Web Push, and the pushing.
    package let pushes: Pushes
    package let botEvents: BotEvents
    /// Copies files between nodes, and gives their space back.
    package let media: MediaKeeper

    // The simulator calls these without HTTP or a socket.
    package let registrations: Registrations
    package let signIns: SignIns
    package let changes: Changes
    package let conversations: Conversations
    package let searches: Searches

    // Tests look into these.
    let shards: Shards
    let storage: NodeStorage
    let names: Names
    let flow: EventFlow

    private let hooks: NodeHooks
    private let lanes: NodeLanes
    private let feeds: FeedWorker
    private let participation: Participation
    /// Starts the jobs that go through the rows, which must not meet old rules.
    private let startPasses: @Sendable () -> Void

    package var store: ShardStore { storage.store }

    /// Users' lists in memory, which the simulator compares with the rows.
    package var lists: ListCache { shards.lists }

    package var blobs: BlobStore { storage.blobs }

    /// Takes the data directory, recovers, and starts the lanes. Blocks on the disk. The directory
    /// belongs to a cluster, see ``ClusterFormation``.
    ///
    /// - Throws: ``StartFailure`` with one message for the person at the terminal; the data are
    ///   untouched then.
    package init(_ configuration: NodeConfiguration, seams: NodeSeams, hooks: NodeHooks) throws {
        self.configuration = configuration
        self.hooks = hooks
        storage = try NodeStorage(configuration, seams: seams, hooks: hooks, meters: meters)
        let parts = NodeBuilder(configuration, seams: seams, storage: storage, meters: meters)
        (routes, ports) = (parts.routes, parts.ports)
        (registrations, signIns) = (parts.registrations, parts.signIns)
        (changes, conversations, searches) = (parts.changes, parts.conversations, parts.searches)
        reports = parts.reports
        membership = parts.membership
        admissions = parts.admissions
        placements = parts.placements
        splits = parts.splits
        secrets = parts.secrets
        settings = parts.settings
        providerAccounts = parts.providerAccounts
        backups = parts.backups
        pushes = parts.pushes
        programs = parts.programPorts
        botEvents = parts.botEvents
        media = parts.media
        shards = parts.shards
        names = parts.names
        lanes = parts.lanes
        feeds = parts.feeds
        flow = parts.switchboard.flow
        participation = parts.participation
        startPasses = {
            [pass = parts.retention, migrations = parts.migrations, accounts = parts.accounts] in
            pass.start()
            migrations.start()
            accounts.start()
        }

        flow.subscribers.search = { [searches = parts.searches] in
            searches.answer($0, $1, for: $2, by: $3, $4)
        }
        media.reader = { [shards] in shards.read(on: $0.lane, $0.body, then: $0.done) }
        storage.indexer.start()
        participation.readMap()
        settings.read()
        parts.peerFrames.register()
        try store.start(
            parts.machine, firstExport: seams.random.word() >> 8, timer: lanes.timer,
            events: events(parts.switchboard.presence))
        parts.switchboard.readKey()
        media.start(scrubBytesPerSecond: UInt64(configuration.scrubBytesPerSecond))
        startJobs(parts)
        awaitReadiness()
    }

    // MARK: Starting

    private func events(_ presence: PresenceStore) -> ShardStore.Events {
        var events = ShardStore.Events()
        events.notice = hooks.incident
        events.damage = hooks.damage
        events.led = { [feeds, pushes, botEvents] _, isLed in
            if isLed {
                feeds.noteLeadership()
                botEvents.noteGap()
            }
            pushes.noteLeadership()
        }
        events.channel = { [live = shards.live, flow] node in
            live.runCompletion {
                presence.noteChannel(to: node)
                flow.noteChannel(to: node)
            }
        }
        events.holders = { [live = shards.live, flow] in live.runCompletion { flow.steer() } }
        events.remoteCommands = { [live = shards.live, flow] commands in
            live.runCompletion { for command in commands { flow.sources.send(command) } }
        }
        events.map = { [participation] in participation.adopt($0) }
        events.left = { [membership] in membership.finishLeaving($0) }
        events.serving = { [participation] in participation.note(isHealthy: $0) }
        return events
    }

    /// Starts all work that recurs by itself.
    private func startJobs(_ parts: NodeBuilder) {
        let (switchboard, upkeep, uploads) = (parts.switchboard, parts.upkeep, parts.uploads)
        every(.seconds(1)) { [live = shards.live, load = switchboard.workers.loadMeter] in
            load.awaitSample()
            live.runCompletion { switchboard.tick() }
        }
        every(.seconds(5)) { upkeep.followClock() }
        every(.seconds(5)) { upkeep.markBlobs() }
        every(.seconds(10)) { uploads.dropExpired() }
        every(.milliseconds(2 * configuration.media.purgeMs)) { uploads.forgetCancelled() }
        every(.seconds(60)) { [backups] in backups.dropIdlePins() }
        every(.seconds(60)) { [copies = parts.reportCopies] in copies.expire() }
        every(.seconds(1)) { [splits] in splits.tick() }
        upkeep.watchDisk()
        if shards.isAlone { return }
        every(.seconds(1)) { [participation, placements, settings, work = parts.work] in
            settings.tick()
            participation.tick()
            work.tick()
            placements.tick()
        }
    }

    private func every(_ interval: Duration, _ job: @escaping @Sendable () -> Void) {
        shards.onTick(after: interval) { [weak self] in
            guard let self, !shards.isStopping else { return }
            job()
            every(interval, job)
        }
    }

    /// The node serves once its rows hold everything that was acknowledged before it started, go by
    /// today's rules, and its settings hold on the other nodes.
    private func awaitReadiness() {
        if meters.isHeldBack { return awaitReadinessSoon() }
        let isAsked = store.confirm(slots: nil) { [weak self] error in
            guard let self, !shards.isStopping else { return }
            guard error == nil else {
                hooks.incident("not ready: \(reports.whatIsAwaited ?? "nothing")")
                return awaitReadiness()
            }
            guard raiseOldShards() else { return awaitReadinessSoon() }
            settings.tell { [weak self] in self?.becomeReady() }
        }
        if !isAsked { awaitReadinessSoon() }
    }

    /// Gives an empty batch to each old shard that is led here. True if none is left to wait for.
    private func raiseOldShards() -> Bool {
        let down = store.downShards.map(\.shard)
        let held = shards.map.all.filter { shards.isLocal($0) && !down.contains($0) }
        let floor = configuration.newestLevel.floor
        guard
            case .success(let old) = shards.attempt({
                try $0.oldData.unraised(among: held, below: floor)
            })
        else { return false }
        old.forEach(store.beat)
        return old.isEmpty
    }

    private func becomeReady() {
        if shards.isStopping { return }
        meters.isCaughtUp.store(true, ordering: .releasing)
        store.ticker.wake()
        feeds.start()
        startPasses()
        hooks.ready()
    }

    private func awaitReadinessSoon() {
        shards.later(after: .milliseconds(100)) { [weak self] in self?.awaitReadiness() }
    }

    // MARK: Stopping

    /// Gives all leaderships away, as far as others can take them, and calls `done`. A graceful
    /// stop begins with this.
    package func handOver(done: @escaping @Sendable () -> Void) {
        participation.handOver(done: done)
    }

    /// Stops: no new work, lanes finish what they have, files close. Blocks. What was acknowledged
    /// is in the log. Called once.
    package func stop() {
        meters.isStopping.store(true, ordering: .relaxed)
        shards.live.runCompletion { [flow] in flow.stop() }
        lanes.timer.stop()
        changes.stop()
        lanes.disk.stop()
        feeds.stop()
        pushes.stop()
        botEvents.stop()
        lanes.stopPools()
        backups.dropAllPins()
        media.stop()
        // If this mark fails, the next start checks the last blobs page by page.
        try? blobs.mark()
        store.stop()
        shards.live.stop()
        lanes.answers.stop()
        // The indexer stops before the tree's last cut, so the next start finds a complete index.
        storage.indexer.stop()
        store.close()
        storage.opening.directory.release()
    }
}
