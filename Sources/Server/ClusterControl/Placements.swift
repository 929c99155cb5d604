import ChatEngine
package import ChatMedia
package import ChatModel
package import NodeCore
package import Replication
package import ShardStore
import Synchronization

/// Keeps the layout in the cluster's map: as operators ask, and as the ``Controller`` orders.
package final class Placements: Sendable {
    private let maps: MapChanges
    private let splits: Splits
    private let media: MediaKeeper
    private let store: ShardStore
    private let reports: NodeReports
    private let work: WorkReports
    private let fileBytesPerSecond: UInt64
    private let notice: @Sendable (String) -> Void
    private let controller: Mutex<Controller> = Mutex(Controller())
    /// This node's site by its configuration, until it has been compared with the map's.
    private let configuredSite: Mutex<Site?>

    package init(
        maps: MapChanges, splits: Splits, media: MediaKeeper, store: ShardStore,
        reports: NodeReports, work: WorkReports,
        configuration: NodeConfiguration,
        notice: @escaping @Sendable (String) -> Void
    ) {
        self.maps = maps
        self.splits = splits
        self.media = media
        self.store = store
        self.reports = reports
        self.work = work
        self.notice = notice
        fileBytesPerSecond = configuration.media.bytesPerSecond
        configuredSite = Mutex(
            configuration.cluster?.nodes.first {
                $0.number == store.cluster.node && $0.fingerprint.isEmpty
            }?.site)
    }

    private var shards: Shards { maps.shards }
    private var cluster: ClusterLinks { store.cluster }

    /// Changes the policy, or says why the nodes cannot meet it.
    package func change(_ change: PlacementChange, answer: @escaping Answer<Void>) {
        changeLayout(answer) { change.apply(to: &$0) }
    }

    /// Has a voter lead a shard from now on.
    package func transfer(shard: UInt32, to node: NodeNumber, answer: @escaping Answer<Void>) {
        if cluster.isAlone {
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
                    .notFound, field: "shard",
                    "no shard \(shard) here; 'magpie admin shards' lists them")
            }
            let voters = layout.voters(of: shard)
            guard voters.contains(node) else {
                throw ServiceError.invalid(
                    "node", "\(node) is no voter of shard \(shard); choose one of \(voters)")
            }
            layout.leaders[Int(shard)] = ShardLayout.Leader(node: node, isPinned: true)
        }
    }

    /// What is left to do under the present map, or would be without a node.
    package func plan(without node: NodeNumber?) throws -> ClusterPlan {
        var view = view
        if let node {
            view.map = try maps.preview { map in
                let place = try map.place(of: node)
                map.nodes[place].isLeaving = true
            }
            try fileGuard.check(view.map)
        }
        let storage = reports.storage()
        view.rowBytes = storage.levels.reduce(UInt64(storage.memtableBytes)) { $0 + $1.bytes }
        if splits.followsSizes { view.largeShard = splits.largeShard }
        return controller.withLock { $0 }.plan(view, isPreview: node != nil)
    }

    /// What is done for busy nodes, or why nothing can be. Nil while every node has every shard.
    package var relief: [String]? {
        cluster.map.hasLearners ? nil : controller.withLock { $0 }.load(in: view).advice
    }

    var fileGuard: FileGuard { FileGuard(controller: controller.withLock { $0 }, view: view) }

    /// All but the figures that take a look at the tables.
    private var view: ClusterView {
        let lone = ClusterMap(
            epoch: 1, nodes: [.init(number: cluster.node, peerAddress: "", url: "")])
        let owners = shards.map
        let sources = owners.dataShards.map {
            ($0, cluster.sources(of: $0) + (shards.isLocal($0) ? [cluster.node] : []))
        }
        return ClusterView(
            map: cluster.isAlone ? lone : cluster.map, owners: owners, nowMs: shards.monotonicMs,
            isLeader: shards.leads(ShardMap.meta), nodes: reports.nodes(), shards: reports.shards(),
            down: store.downShards, rates: reports.commandRates(), stocks: media.stocks,
            sizes: media.sizes, work: work.all, sources: Dictionary(uniqueKeysWithValues: sources),
            split: splits.underWay,
            fileBytesPerSecond: cluster.layout.policy.moveRate(or: fileBytesPerSecond))
    }

    // MARK: Each second

    /// Lets the controller observe. The leader of the meta shard then carries out its orders.
    package func tick() {
        guard shards.isCaughtUp else { return }
        var view = view
        let map = view.map
        compareSite(with: map)
        var next = controller.withLock { $0 }
        next.observe(view)
        controller.withLock { [next] in $0 = next }
        // The leader goes by the tables of other nodes for the shards that it lacks.
        let mayMeasure =
            view.isLeader ? view.split == nil && view.mixedShard == nil : !map.hasLearners
        let isMeasuring = mayMeasure && splits.beginSizeCheck()
        // Any node stores its file's labels, since the leader's file may have none. After a restore
        // that waits until most voters are back: the files may still need correcting.
        if !map.isUniform, map.layout == nil { changeLayout({ _ in }) { _ in } }
        guard view.isLeader else { return }
        if isMeasuring { view.largeShard = splits.largeShard }
        let due = next.plan(view).steps.filter { $0.order != nil }
        // Of two maps with one epoch, or two splits, the second would be refused.
        if let step = due.first(where: \.isSplit) { carryOut(step, under: map) }
        if let step = due.first(where: { !$0.isSplit }) {
            carryOut(step, under: map)
        } else if let layout = map.layout, layout.leaders.count < view.rates.count {
            changeLayout({ _ in }) { _ in }
        }
    }

    /// Whatever is refused is ordered again with the next tick, if it is still due then.
    private func carryOut(_ step: ClusterPlan.Step, under map: ClusterMap) {
        let told: Answer<Split> = { [notice] in
            if case .success = $0 { notice("\(step.action): \(step.reason)") }
        }
        switch step.order {
        case nil: break
        case .split(let shard, let slot):
            splits.split(shard, at: UInt64(slot.rawValue), answer: told)
        case .partAccounts(let shard): splits.splitByKind(shard, answer: told)
        case .storeSets(let sets):
            let news = sets.filter { !map.replicaSets.contains($0) }.map(Self.words)
            propose(after: map, telling: news) { $0.sets = sets }
        case .endJoining(let nodes):
            maps.propose { [notice] result in
                if case .success = result { notice("the nodes \(nodes) may vote from now on") }
            } change: { map in
                for place in try nodes.map(map.place) where map.nodes[place].isJoining {
                    (map.nodes[place].isJoining, map.nodes[place].site.isStandby) = (false, false)
                }
            }
        case .takeVotes(let lost):
            propose(after: map, telling: []) { $0.voters.removeAll(where: lost.contains) }
        case .lead(let shard, let node):
            notice("shard \(shard) goes to node \(node), which is less busy")
            changeLayout({ _ in }) { layout in
                if !layout.leaders[shard].isPinned { layout.leaders[shard].node = node }
            }
        }
    }

    private func propose(
        after planned: ClusterMap, telling news: [String], _ change: (inout ShardLayout) -> Void
    ) {
        maps.propose { [notice] result in
            if case .success = result { for sentence in news { notice(sentence) } }
        } change: { map in
            guard map.epoch == planned.epoch, var layout = map.layout else {
                throw ServiceError(.conflict, "the map has changed")
            }
            change(&layout)
            map.layout = layout
        }
    }

    private func compareSite(with map: ClusterMap) {
        guard let site = configuredSite.withLock({ $0.take() }), site != Site(),
            site != map.site(of: cluster.node)
        else { return }
        notice(
            "this node's file says \(Self.words(site)), but the cluster's map says "
                + "\(Self.words(map.site(of: cluster.node))). The map counts: change it with "
                + "'magpie admin label-node'")
    }

    private static func words(_ set: ReplicaSet) -> String {
        let move = set.move.map {
            "; node \($0.target) fetches them to relieve \($0.source)"
                + (set.relieved.contains($0.source) ? ", which is too busy" : "")
        }
        return "the files of shard \(set.shard) are on the nodes \(set.voters)" + (move ?? "")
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
            try fileGuard.check($0)
        } change: { map in
            var layout = map.layout ?? cluster.layout
            try change(&layout)
            map.layout = layout
        }
    }
}

extension ClusterPlan.Step {
    fileprivate var isSplit: Bool {
        switch order {
        case .split, .partAccounts: true
        default: false
        }
    }
}
