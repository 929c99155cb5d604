import ChatEngine
import ChatMedia
package import ChatModel
package import NodeCore
package import Replication
package import ShardStore
import Synchronization

/// Keeps the layout in the cluster's map: as operators ask, and as ``Balancer`` advises.
package final class Placements: Sendable {
    private let maps: MapChanges
    private let splits: Splits
    private let fileMoves: FileMoves
    private let store: ShardStore
    private let reports: NodeReports
    private let work: WorkReports
    private let fileBytesPerSecond: UInt64
    private let notice: @Sendable (String) -> Void
    private let balancer = Mutex(Balancer())
    /// This node's site by its configuration, until it has been compared with the map's.
    private let configuredSite: Mutex<Site?>

    package init(
        maps: MapChanges, splits: Splits, fileMoves: FileMoves, store: ShardStore,
        reports: NodeReports, work: WorkReports,
        configuration: NodeConfiguration,
        notice: @escaping @Sendable (String) -> Void
    ) {
        self.maps = maps
        self.splits = splits
        self.fileMoves = fileMoves
        self.store = store
        self.reports = reports
        self.work = work
        self.notice = notice
        fileBytesPerSecond = configuration.media.bytesPerSecond
        configuredSite = Mutex(
            configuration.cluster?.nodes.first { $0.number == store.cluster.node }?.site)
    }

    private var shards: Shards { maps.shards }
    private var cluster: ClusterLinks { store.cluster }

    /// Changes the policy, or says why the nodes cannot meet it.
    package func change(_ change: PlacementChange, answer: @escaping Answer<Void>) {
        changeLayout(answer) { change.apply(to: &$0) }
    }

    /// Has a voter lead a shard from now on. Beside older releases that lasts only for a moment.
    package func transfer(shard: UInt32, to node: NodeNumber, answer: @escaping Answer<Void>) {
        guard !cluster.isAlone, shards.level.hasZones else {
            if !store.transfer(shard, to: node, answer: answer) {
                shards.refuse(answer, .overloaded)
            }
            return
        }
        let handOver: Answer<Void> = unlessRefused(answer) { [store] in
            // Another leader finds it in the map within a second.
            if store.cluster.isReady(node) { _ = store.transfer(shard, to: node) { _ in } }
            answer(.success(()))
        }
        changeLayout(handOver) { layout in
            guard shard < layout.leaders.count else {
                throw ServiceError(
                    .notFound, "shard: no shard \(shard) here; 'magpie admin shards' lists them")
            }
            let voters = layout.voters(of: shard)
            guard voters.contains(node) else {
                throw ServiceError(
                    .invalidArgument,
                    "node: \(node) is no voter of shard \(shard); choose one of \(voters)")
            }
            layout.leaders[Int(shard)] = ShardLayout.Leader(node: node, isPinned: true)
        }
    }

    /// What is left to do under the present map, or would be without a node.
    package func plan(without node: NodeNumber?) throws -> ClusterPlan {
        let map =
            try node.map { node in
                try maps.preview { map in
                    let place = try map.place(of: node)
                    map.nodes[place].isLeaving = true
                }
            } ?? cluster.map
        if node != nil { try fileMoves.check(map) }
        let lone = ClusterMap(
            epoch: 1, nodes: [.init(number: cluster.node, peerAddress: "", url: "")])
        let (storage, down) = (reports.storage(), store.downShards)
        return ClusterSurvey(
            map: cluster.isAlone ? lone : map,
            layout: maps.layout(of: cluster.isAlone ? lone : map),
            nodes: reports.nodes(), shards: reports.shards(),
            rowBytes: storage.levels.reduce(UInt64(storage.memtableBytes)) {
                $0 + UInt64($1.bytes)
            },
            fileBytesPerSecond: cluster.layout.policy.moveRate(or: fileBytesPerSecond),
            split: splits.underWay, spread: fileMoves.spread(under: map),
            rows: RowSurvey(map: map, owners: shards.map, work: work.all, down: down.map(\.shard)),
            load: fileMoves.loadSurvey,
            moves: node == nil ? balancer.withLock { $0.moves } : [], nowMs: shards.monotonicMs,
            down: down
        ).plan
    }

    /// What is done for busy nodes, or why nothing can be. Nil while every node has every shard.
    package var relief: [String]? { cluster.map.hasLearners ? nil : fileMoves.loadSurvey.advice }

    /// Every node follows the load each second, so that a new leader of the meta shard can go on.
    package func tick() {
        guard shards.isCaughtUp else { return }
        let map = cluster.map
        if let site = configuredSite.withLock({ $0.take() }), site != Site(),
            site != map.site(of: cluster.node)
        {
            notice(
                "this node's file says \(Self.words(site)), but the cluster's map says "
                    + "\(Self.words(map.site(of: cluster.node))). The map counts: change it with "
                    + "'magpie admin label-node'")
        }
        fileMoves.tick()
        if map.isPlain { return }
        let loads = Dictionary(
            uniqueKeysWithValues: reports.nodes().filter(\.isReady).map { ($0.number, $0.load) })
        let rates = reports.commandRates()
        let move = balancer.withLock {
            $0.step(map, loads: loads, rates: rates, nowMs: shards.monotonicMs)
        }
        // Any node stores its file's labels, since the leader's file may have none. After a restore
        // that waits until most voters are back: the files may still need correcting.
        if map.layout == nil { return changeLayout({ _ in }) { _ in } }
        guard shards.leads(ShardMap.meta) else { return }
        if cluster.layout.leaders.count < rates.count { return changeLayout({ _ in }) { _ in } }
        guard let move else { return }
        notice("shard \(move.shard) goes to node \(move.node), which is less busy")
        changeLayout({ _ in }) { layout in
            if !layout.leaders[move.shard].isPinned { layout.leaders[move.shard].node = move.node }
        }
    }

    private static func words(_ site: Site) -> String {
        let place = site.fullZone.isEmpty ? "no zone" : site.fullZone
        return "\(site.isStandby ? "standby" : "no standby") in \(place)"
    }

    private func changeLayout(
        _ answer: @escaping Answer<Void>, _ change: (inout ShardLayout) throws -> Void
    ) {
        maps.propose(answer) {
            try maps.requireMajority(under: $0)
            try splits.check($0)
            try fileMoves.check($0)
        } change: { map in
            var layout = map.layout ?? cluster.layout
            try change(&layout)
            map.layout = layout
        }
    }
}
