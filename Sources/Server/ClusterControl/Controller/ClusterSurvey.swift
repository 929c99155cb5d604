import ChatMedia
import ChatModel
import ShardStore

/// Compares how a cluster stands with how it should, and puts the difference into words.
struct ClusterSurvey {
    private typealias Step = ClusterPlan.Step

    private let view: ClusterView
    private let layout: ShardLayout
    private let sets: SetSteps?
    private let load: LoadSurvey
    private let moves: [Balancer.Move]
    private let dueMove: Balancer.Move?

    init(
        view: ClusterView, sets: SetSteps?, load: LoadSurvey, moves: [Balancer.Move],
        dueMove: Balancer.Move?
    ) {
        (self.view, layout, self.sets, self.load) = (view, view.layout, sets, load)
        (self.moves, self.dueMove) = (moves, dueMove)
    }

    private var map: ClusterMap { view.map }
    private var nodes: [NodeReport] { view.nodes }
    private var shards: [ShardReport] { view.shards }
    private var rows: RowSurvey { RowSurvey(view: view) }

    var plan: ClusterPlan {
        let (spread, planner, down) = (sets?.spread, sets?.planner, view.down)
        let allVoters =
            [voters]
            + (planner?.sets ?? []).map { set in map.nodes.filter { set.voters.contains($0.number) }
            }
        let fileSteps = sets?.steps ?? []
        let shortfalls = planner.flatMap { spread?.shortfalls(after: $0) } ?? []
        let restoreRisks: [String] = spread?.restoreRisks ?? []
        let survived = FailureDomain.allCases.filter { allVoters.allSatisfy($0.isSurvived) }.map(
            \.rawValue)
        let arrivals = map.nodes.filter { !$0.isLeaving }.compactMap(arrival)
        var rowSteps = rows.steps + nodes.compactMap(rows.awaitedReport)
        if !map.hasLearners, spread == nil {
            rowSteps.append(
                Step(action: "this node counts the files", reason: "moves depend on them"))
        }
        let risks: [[String]] = [
            down.map(\.outage), nodeRisks, nodes.flatMap(\.troubles),
            shortfalls.map { "N\($0.text.dropFirst())." },
            FailureDomain.allCases.compactMap(risk), restoreRisks, load.limits,
        ]
        return ClusterPlan(
            policy: layout.policy, files: layout.sets.isEmpty ? [] : spread?.shares ?? [],
            voters: layout.voters, leaders: layout.leaders.map(\.node),
            pinned: layout.leaders.indices.filter { layout.leaders[$0].isPinned },
            survives: down.isEmpty ? (voters.count >= 3 ? ["node"] : []) + survived : [],
            risks: Array(risks.joined()),
            steps: Array(
                [
                    splitSteps.filter { step in
                        step.order != nil || !fileSteps.contains { $0.action == step.action }
                    },
                    JoinSteps(view: view).steps, arrivals, load.steps, fileSteps, rowSteps,
                    handOvers,
                    map.nodes.compactMap(departure),
                    moves.map(step),
                ].joined()))
    }

    private var voters: [ClusterMap.Node] { map.nodes.filter { layout.voters.contains($0.number) } }

    private var nodeRisks: [String] {
        let few = "With fewer than three voters, the loss of one stops the service. Add nodes."
        let groups = [layout.voters] + layout.sets.map(\.voters)
        let absent = nodes.filter { !$0.isConnected && !$0.isReachedByOthers }.map(\.number)
        let away = absent.filter(groups.joined().contains).map { node in
            layout.sets.isEmpty || groups.dropFirst().joined().contains(node)
                ? "Voter \(node) cannot be reached, so less is survived now. Start or replace it."
                : "Node \(node) cannot be reached. Others have its files, but it still has a vote "
                    + "in shard 0. Start or remove it."
        }
        let spare = groups.map { ($0.count - 1) / 2 - $0.count(where: absent.contains) }.min() ?? 0
        let weakest = zip([ShardMap.meta] + layout.sets.map(\.shard), groups).filter {
            ($1.count - 1) / 2 - $1.count(where: absent.contains) <= max(spare, -1)
        }
        let names = weakest.map { "\($0.0)" }.joined(separator: ", ")
        let isPartial = !map.hasLearners || shards.contains { $0.role == "remote" }
        let scope = isPartial ? " in shard \(names)" : ""
        let margin =
            spare < 0
            ? "No majority is left\(scope). Start the voters. If they are lost for good, see "
                + "docs/operate/clusters.md#quorum-is-lost."
            : "The loss of one more voter stops the service\(scope)."
        return (voters.count < 3 ? [few] : []) + away + (away.isEmpty || spare > 0 ? [] : [margin])
    }

    private func risk(in domain: FailureDomain) -> String? {
        if domain.isSurvived(by: voters) || map.nodes.allSatisfy({ domain.label(of: $0).isEmpty }) {
            return nil
        }
        let bare = map.nodes.filter {
            !$0.site.isStandby && !$0.isLeaving && domain.label(of: $0).isEmpty
        }
        if !bare.isEmpty {
            let numbers = bare.map { "\($0.number)" }.joined(separator: ", ")
            return "Nodes without a \(domain): \(numbers). Use 'magpie admin label-node'."
        }
        let fatal = domain.fatalLosses(for: voters)
        let finding =
            "No majority survives the loss of \(domain) \(fatal.joined(separator: " or ")). "
        let staying = map.nodes.filter { !$0.isLeaving }
        if domain.objection(toSurvivingWith: staying.filter { !$0.site.isStandby }) == nil {
            return finding + "'magpie admin placement set --survive \(domain)' would change that."
        }
        guard
            let standby = staying.first(where: {
                $0.site.isStandby && !(fatal + [""]).contains(domain.label(of: $0))
            })
        else {
            return finding + "Put voters into three \(domain)s, or add a standby in another."
        }
        return finding + "You would go on from standby \(standby.number), with 'magpie recover'."
    }

    private func shouldVote(_ node: UInt16, in shard: ShardReport) -> Bool {
        (shard.slots.flatMap { map.replicaSet(at: $0.lowerBound) }?.voters ?? layout.voters)
            .contains(node)
    }

    private func arrival(of node: ClusterMap.Node) -> Step? {
        let number = node.number
        let report = nodes.first { $0.number == number }
        let lacksVote =
            shards.contains {
                shouldVote(number, in: $0)
                    && (!$0.voters.contains(number) || $0.learners.contains(number))
            }
        let isNew = shards.contains {
            self.rows.isEverywhere($0.shard) && !($0.voters + $0.learners).contains(number)
        }
        let isSick = report?.health.map { !$0.isInTouch || $0.disk == .hanging } ?? false
        let lacksRows = isNew || report?.isConnected == true && report?.isReady == false && !isSick
        // What a node fetches for a move is a step of its own.
        let media = layout.sets.contains { $0.move?.target == number } ? nil : report?.media
        let allFiles =
            (layout.sets.isEmpty ? nodes.compactMap(\.media?.bytes).max() : media?.bytes) ?? 0
        guard lacksVote || lacksRows || media?.isFilled == false else { return nil }
        let files =
            media?.isCompared == true ? media?.missingBytes ?? 0 : allFiles - (media?.bytes ?? 0)
        let rows = lacksRows ? view.rowBytes : 0
        let purpose =
            lacksVote
            ? "the placement needs its vote" : "it still lacks rows or files"
        let away = layout.voters.first { $0 != number && !view.alive.contains($0) }
        let wait =
            lacksVote ? away.map { "; a new node waits until node \($0) is back or gone" } : nil
        return Step(
            action: lacksVote ? "node \(number) catches up and votes" : "node \(number) catches up",
            reason: purpose
                + (report?.isConnected == true ? wait ?? "" : "; it is not connected yet"),
            bytes: rows + files,
            seconds: rows / StoreLimits.snapshotBytesPerSecond + files
                / max(1, view.fileBytesPerSecond))
    }

    private func departure(of node: ClusterMap.Node) -> Step? {
        let number = node.number
        if node.isLeaving {
            let unread = nodes.compactMap(\.media?.unverifiedBytes).max() ?? 0
            let wait =
                unread > 0 ? "; the others verify \(unread / 1_000_000) MB of files first" : ""
            return Step(action: "node \(number) leaves", reason: "an operator removes it" + wait)
        }
        guard shards.contains(where: { $0.voters.contains(number) && !shouldVote(number, in: $0) })
        else { return nil }
        return Step(
            action: "node \(number) stops voting" + (layout.sets.isEmpty ? "" : " in a shard"),
            reason: node.site.isStandby
                ? "it is a standby" : "other voters meet the placement better")
    }

    private var splitSteps: [Step] {
        if view.split == nil, view.mixedShard == nil, let (shard, slot) = view.largeShard {
            let reason = "it has over \(layout.policy.shardBytes / 1_000_000) MB of rows"
            return [
                Step(
                    action: "shard \(shard) splits", reason: reason, order: .split(shard, at: slot))
            ]
        }
        guard let split = view.split, map.hasLearners || !split.isByKind else { return [] }
        return [
            Step(
                action: "shard \(split.parent) splits",
                reason: "shard \(split.child) takes \(split.share)")
        ]
    }

    private var handOvers: [Step] {
        shards.compactMap { shard in
            guard let leader = layout.leaders.dropFirst(Int(shard.shard)).first,
                shard.leader != leader.node
            else { return nil }
            let region = layout.policy.leaderRegion
            let usual =
                region.isEmpty
                ? "leaders are spread over the voters" : "leaders belong in \(region)"
            let isReady = nodes.contains { $0.number == leader.node && $0.isReady }
            return Step(
                action: "node \(leader.node) leads shard \(shard.shard)",
                reason: (leader.isPinned ? "an operator chose it" : usual)
                    + (isReady ? "" : "; it is not ready yet"))
        }
    }

    private func step(for move: Balancer.Move) -> Step {
        Step(
            action: "node \(move.node) leads shard \(move.shard)",
            reason: "it is less busy than the leader, if that lasts",
            seconds: (move.dueMs - min(move.dueMs, view.nowMs)) / 1_000,
            order: move == dueMove ? .lead(shard: move.shard, move.node) : nil)
    }
}
