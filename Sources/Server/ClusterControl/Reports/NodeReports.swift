package import ChatEngine
package import ChatMedia
package import ChatModel
package import ChatSearch
import LSMTree
package import NodeCore
import RaftCore
import RecordLog
package import Replication
package import ShardStore
import Synchronization

/// Describes a node for `/status`, `/metrics`, the Server page and the log. It changes nothing, and
/// any thread may ask.
package final class NodeReports: Sendable {
    private let store: ShardStore
    private let media: MediaKeeper
    private let disk: DiskWatch
    private let meters: NodeMeters
    private let quotas: Quotas
    private let loadMeter: LoadMeter
    private let work: WorkReports
    private let tails: TailCache
    private let searchFigures: SearchFigures
    private let publicURL: String?

    package init(
        store: ShardStore, media: MediaKeeper, disk: DiskWatch, meters: NodeMeters, quotas: Quotas,
        loadMeter: LoadMeter, work: WorkReports, tails: TailCache, searchFigures: SearchFigures,
        publicURL: String?
    ) {
        self.store = store
        self.media = media
        self.disk = disk
        self.meters = meters
        self.quotas = quotas
        self.loadMeter = loadMeter
        self.work = work
        self.tails = tails
        self.searchFigures = searchFigures
        self.publicURL = publicURL
    }

    private var cluster: ClusterLinks { store.cluster }

    // MARK: This node

    /// How the storage stands now.
    package func storage() -> StorageReport {
        let statistics = store.tree.statistics
        var levels: [StorageReport.Level] = []
        for keyspace in statistics.keyspaces {
            for (number, level) in keyspace.levels.enumerated() {
                if levels.count <= number { levels.append(StorageReport.Level()) }
                levels[number].tables += level.tables
                levels[number].bytes += level.bytes
            }
        }
        return StorageReport(
            memtableBytes: statistics.memtableBytes, levels: levels, disk: disk.report,
            log: store.replicator.logSpace.space, garbage: store.tree.garbage,
            scrub: statistics.scrub, quarantined: statistics.quarantined)
    }

    /// False while new messages are refused because the disk is nearly full or too many files are
    /// open: reads go on.
    package var takesWrites: Bool { disk.takesAll }

    /// How the search index stood a moment ago.
    package func search() -> SearchReport { searchFigures.get() }

    /// How the files of this node stand.
    package func files() -> MediaReport { media.report }

    /// Where this node's work has come from lately.
    package func load() -> LoadReport { loadMeter.report() }

    /// The same, with the figures that their holders report for remote shards.
    package func loadOfAllShards() -> LoadReport {
        var report = load()
        let (remote, reported) = (store.owners.remote, work.all)
        report.shards = report.shards.map { own in
            guard remote.contains(own.shard), let told = reported[own.shard] else { return own }
            return LoadReport.Shard(
                shard: own.shard, tableBytes: told.tableBytes,
                commandsPerSecond: told.commandsPerSecond, bytesPerSecond: told.bytesPerSecond,
                busyRatio: told.busyRatio)
        }
        return report
    }

    /// The commands a second of each shard, by number. Unlike a whole report, it reads no table.
    func commandRates() -> [Double] {
        let remote = store.owners.remote
        let reported = remote.isEmpty ? nil : work.all
        return (0..<store.owners.map.nextShard).map { shard in
            let told = remote.contains(shard) ? reported?[shard] : nil
            return told?.commandsPerSecond ?? loadMeter.commandsPerSecond(of: shard)
        }
    }

    /// What the log and the apply lane count.
    package var storeMeters: StoreMeters { store.meters }

    /// How many requests were refused since the start, by what there was too much of.
    package var refusals: [(limit: String, count: UInt64)] { quotas.refusals }

    /// Newest pages served from memory, looked up in the rows, and readers that shared a look-up.
    package var pageCounts: (hits: UInt64, misses: UInt64, shared: UInt64) { tails.counts }

    /// How all shards stood here half a second ago at most.
    package func shards() -> [ShardReport] { store.reports.get() }

    /// See ``ShardStore/downShards``.
    package func downShards() -> [ShardReport] { store.downShards }

    /// The node that makes the nightly backup in this one's stead. Where files are spread, a backup
    /// in each data directory would put every file on every node again.
    package var backupKeeper: (node: NodeNumber, isDone: Bool)? {
        if cluster.map.replicaSets.isEmpty { return nil }
        let duties = cluster.map.staying.prefix { $0 < cluster.node }.compactMap { node in
            cluster.peer(node)?.gossip.flatMap { gossip in
                gossip.isReady && gossip.backupDuty != .declined
                    ? (node: node, isDone: gossip.backupDuty == .done) : nil
            }
        }
        return duties.first(where: \.isDone) ?? duties.first
    }

    // MARK: The cluster

    /// All nodes of the cluster, ascending; one when it is alone.
    package func nodes() -> [NodeReport] {
        let health = cluster.health
        if cluster.isAlone {
            return [
                NodeReport(
                    number: cluster.node, url: publicURL ?? "", peerAddress: "",
                    isSelf: true, isConnected: true,
                    isReady: meters.isReady, load: loadMeter.load,
                    groupsLed: store.leadership.count, media: media.report,
                    health: health[cluster.node])
            ]
        }
        let (refusals, voters) = (
            cluster.refusals, cluster.voters + cluster.map.replicaSets.flatMap(\.voters)
        )
        return cluster.map.nodes.map { node in
            let isSelf = node.number == cluster.node
            let peer = cluster.peer(node.number)
            let gossip = peer?.gossip
            return NodeReport(
                number: node.number, url: node.url, peerAddress: node.peerAddress, isSelf: isSelf,
                isConnected: isSelf || peer?.isConnected ?? false,
                isReady: isSelf
                    ? meters.isReady : gossip?.isReady ?? false,
                isLeaving: node.isLeaving, load: isSelf ? loadMeter.load : gossip?.load ?? 0,
                groupsLed: isSelf ? store.leadership.count : gossip?.groupsLed ?? 0,
                refusal: refusals[node.number], media: media.report(of: node.number),
                discord: discord(with: node.number), site: node.site,
                isVoter: voters.contains(node.number), health: health[node.number],
                isReachedByOthers: health.alive.contains(node.number) && !isSelf
                    && peer?.isConnected != true,
                reachedAddress: cluster.address(of: node.number), isJoining: node.isJoining,
                hasOwnKey: !node.fingerprint.isEmpty)
        }
    }

    private func discord(with node: NodeNumber) -> String? {
        if node == cluster.node { return meters.holdReason.map { "Node \(node) \($0)." } }
        guard cluster.disownings[node] == .otherCluster else { return nil }
        let fact = "Node \(node) runs, but with the data of another cluster"
        guard meters.isReady else { return fact + "." }
        return fact + ", as after a restore. This cluster serves without it: stop node \(node), "
            + "move its data directory away, and start it with an empty one."
    }

    /// The node where a user's sockets should go, or nil if this node is alone; see ``Homes``.
    package func home(of user: UserID, isSigningIn: Bool = false) -> NodeReport? {
        cluster.isAlone ? nil : Homes(among: nodes()).home(of: user, isSigningIn: isSigningIn)
    }

    /// The map that this node goes by: as configured, or as the meta shard has it.
    package var clusterMap: ClusterMap { cluster.map }

    /// This node's number.
    package var clusterNode: NodeNumber { cluster.node }

    /// Shards that this node leads.
    package var groupsLed: Int { store.leadership.count }

    // MARK: Waiting

    /// What keeps the node from serving; nil when it serves.
    package var whatIsAwaited: String? {
        if meters.isReady { return nil }
        if meters.isStopping.load(ordering: .relaxed) { return "stops" }
        if meters.isHandingOver.load(ordering: .relaxed) { return "hands its shards over" }
        if cluster.isAlone { return "applies its log" }
        if let reason = meters.holdReason { return reason }
        let map = cluster.map
        guard let own = map.nodes.first(where: { $0.number == cluster.node }) else {
            let command = map.hasJoins ? "invite-node" : "add-node"
            return "is no part of the cluster: 'magpie admin \(command)' lets it in"
        }
        if own.isLeaving { return "leaves the cluster" }
        if cluster.health[own.number]?.disk == .hanging { return "waits for its disk" }
        let missing = map.nodes.filter {
            $0.number != own.number && !cluster.isConnected($0.number)
        }
        // With a majority there is a leader for every shard, sooner or later.
        let voters = cluster.voters
        if missing.count(where: { voters.contains($0.number) }) * 2 >= voters.count {
            return Self.wait(for: missing)
        }
        return awaitedShards
    }

    /// "waits for node 3 at 10.0.0.3:9080 and node 4 at …".
    package static func wait(for nodes: [ClusterMap.Node]) -> String {
        let names = nodes.map { "node \($0.number) at \($0.peerAddress)" }
        return "waits for " + names.joined(separator: " and ")
    }

    private var awaitedShards: String {
        var byLeader: [String: [String]] = [:]
        let remote = store.owners.remote
        for report in shards() where !remote.contains(report.shard) {
            let leader = report.leader.map { number in
                let isHere = number == cluster.node || cluster.isConnected(number)
                return "led by node \(number)" + (isHere ? "" : ", which is not connected")
            }
            byLeader[leader ?? "without a leader", default: []].append("\(report.shard)")
        }
        let parts = byLeader.sorted { $0.key < $1.key }.map {
            "\($0.value.joined(separator: ", ")) (\($0.key))"
        }
        return "waits for shards " + parts.joined(separator: "; ")
    }
}
