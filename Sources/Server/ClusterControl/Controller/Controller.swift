import ChatMedia
import ChatModel
import Replication
import ShardStore

/// Decides how a cluster changes its map by itself: which nodes keep which shard, which shard
/// splits, who votes and who leads. It is a step function from a ``ClusterView`` to a
/// ``ClusterPlan``.
///
///     view ──▶ observe: who is away, which disk dips, which node is busy, and since when
///          ──▶ plan: steps in their order, each with its reason ──▶ `magpie admin plan`
///                         └── those that are due carry an order ──▶ ``Placements``
///
/// Every node observes each second, so that a new leader of the meta shard can go on. Only that
/// leader carries orders out, and only the map and the rows say how far they are.
struct Controller {
    /// What the leader of the meta shard is to do now.
    enum Order: Equatable, Sendable {
        case storeSets([ReplicaSet])
        case endJoining([NodeNumber])
        case takeVotes(from: Set<NodeNumber>)
        case split(ShardID, at: Slot)
        case partAccounts(ShardID)
        case lead(shard: Int, NodeNumber)
    }

    /// Nodes that are added one after the other are planned for together.
    private static let settleMs: Milliseconds = 10_000

    private var awaySinceMs: [NodeNumber: Milliseconds] = [:]
    private var alive: (nodes: [NodeNumber], sinceMs: Milliseconds) = ([], 0)
    private var dips: DiskDips = DiskDips()
    private var loadPlanner: LoadPlanner = LoadPlanner()
    private var dueRemedy: LoadPlanner.Remedy?
    private var balancer: Balancer = Balancer()
    private var dueLeader: Balancer.Move?

    /// Notes what matters only once it has lasted.
    mutating func observe(_ view: ClusterView) {
        let (map, nowMs, running) = (view.map, view.nowMs, view.alive)
        // A node that reaches no majority may be the one that is away.
        let isApart = running.count * 2 < map.nodes.count && !view.isLeader
        let away = map.nodes.map(\.number).filter { !isApart && !running.contains($0) }
        awaySinceMs = Dictionary(uniqueKeysWithValues: away.map { ($0, awaySinceMs[$0] ?? nowMs) })
        if alive.nodes != running { alive = (running, nowMs) }
        dips.step(
            view.stocks.mapValues(\.capacityBytes), sustainMs: map.layout?.policy.sustainMs ?? 0,
            nowMs: nowMs)
        dueRemedy = nil
        if map.hasLearners || map.replicaSets.isEmpty {
            loadPlanner = LoadPlanner()
        } else if let spread = spread(in: view, under: map) {
            dueRemedy = loadPlanner.step(
                map, work: view.work, maySplit: view.owners.freeShards > 0, nowMs: nowMs,
                hasRoom: spread.hasRoom)
        }
        let loads = view.nodes.filter(\.isReady).map { ($0.number, $0.load) }
        dueLeader = balancer.step(
            map, loads: Dictionary(uniqueKeysWithValues: loads), rates: view.rates, nowMs: nowMs)
    }

    /// What is left to do under the view's map. Under the preview of another map, the present
    /// load says nothing of leaders.
    func plan(_ view: ClusterView, isPreview: Bool = false) -> ClusterPlan {
        let sets = spread(in: view, under: view.map).map { spread in
            SetSteps(
                view, spread, isSettled: view.nowMs >= alive.sinceMs + Self.settleMs,
                remedy: dueRemedy, awaitsRemedy: loadPlanner.next != nil)
        }
        return ClusterSurvey(
            view: view, sets: sets, load: load(in: view, order: sets?.relief),
            moves: isPreview ? [] : balancer.moves, dueMove: dueLeader
        ).plan
    }

    /// What is done for the busy nodes.
    func load(in view: ClusterView, order: Order? = nil) -> LoadSurvey {
        LoadSurvey(
            map: view.map, findings: loadPlanner.findings, nowMs: view.nowMs,
            due: dueRemedy.map { ($0, order) })
    }

    /// How the files would stand under a map; nil unless it spreads them and they are counted.
    func spread(in view: ClusterView, under map: ClusterMap) -> Spread? {
        guard let layout = map.layout, layout.policy.spreadsFiles, let sizes = view.sizes else {
            return nil
        }
        let lost = awaySinceMs.filter { view.nowMs >= $1 + layout.policy.replaceAfterMs }
        let (rules, owners) = (SetRules(map, lost: Set(lost.keys)), view.owners)
        var sets = layout.sets
        if sets.isEmpty {
            let best = rules.bestVoters {
                (view.isFilled($0) ? 4 : 0) + (layout.voters.contains($0) ? 1 : 0)
            }
            guard let best else { return nil }
            sets = [
                ReplicaSet(shard: owners.dataShards[0], firstSlot: Slot(rawValue: 0), voters: best)
            ]
        }
        for shard in owners.dataShards {
            if let slots = owners.slots(of: shard) { sets.divide(at: slots.lowerBound, for: shard) }
        }
        var spread = Spread(
            map, sets: sets, rules: rules, stocks: view.stocks, sizes: sizes,
            work: map.hasLearners ? nil : view.work, freeShards: owners.freeShards)
        spread.formerCapacities = dips.formerCapacities
        spread.closed = Set(view.nodes.filter { $0.health?.takesWrites == false }.map(\.number))
        return spread
    }
}
