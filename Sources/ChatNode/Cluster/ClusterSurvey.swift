import ChatMedia
import ChatModel
import ShardStore

/// Compares how a cluster stands with how it should, and puts the difference into words.
struct ClusterSurvey {
    private typealias Step = ClusterPlan.Step

    let map: ClusterMap
    let layout: ShardLayout
    let nodes: [NodeReport]
    let shards: [ShardReport]
    let rowBytes: UInt64
    let fileBytesPerSecond: UInt64
    let split: Split?
    let moves: [Balancer.Move]
    let nowMs: Milliseconds

    var plan: ClusterPlan {
        let survived = FailureDomain.allCases.filter { $0.isSurvived(by: voters) }.map(\.rawValue)
        let arrivals = map.nodes.filter { !$0.isLeaving }.compactMap(arrival)
        return ClusterPlan(
            policy: layout.policy, voters: layout.voters, leaders: layout.leaders.map(\.node),
            pinned: layout.leaders.indices.filter { layout.leaders[$0].isPinned },
            survives: (voters.count >= 3 ? ["node"] : []) + survived,
            risks: nodeRisks + FailureDomain.allCases.compactMap(risk),
            steps: splitSteps + arrivals + handOvers + map.nodes.compactMap(departure)
                + moves.map(step))
    }

    private var voters: [ClusterMap.Node] { map.nodes.filter { layout.voters.contains($0.number) } }

    private var nodeRisks: [String] {
        let few = "With fewer than three voters, the loss of one stops the service. Add nodes."
        let away = nodes.filter { !$0.isConnected && layout.voters.contains($0.number) }.map {
            "Voter \($0.number) cannot be reached, so less is survived now. Start or replace it."
        }
        let spare = (voters.count - 1) / 2 - away.count
        let margin =
            spare < 0
            ? "No majority is left. If the voters are lost for good, see 'magpie recover --help'."
            : "The loss of one more voter stops the service."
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

    private func arrival(of node: ClusterMap.Node) -> Step? {
        let number = node.number
        let report = nodes.first { $0.number == number }
        let lacksVote =
            layout.voters.contains(number)
            && shards.contains { !$0.voters.contains(number) || $0.learners.contains(number) }
        let isNew = shards.contains { !($0.voters + $0.learners).contains(number) }
        let lacksRows = isNew || report?.isConnected == true && report?.isReady == false
        let allFiles = nodes.compactMap(\.media?.bytes).max() ?? 0
        let media = report?.media
        guard lacksVote || lacksRows || media?.isFilled == false else { return nil }
        let files =
            media?.isCompared == true ? media?.missingBytes ?? 0 : allFiles - (media?.bytes ?? 0)
        let rows = lacksRows ? rowBytes : 0
        let purpose =
            lacksVote
            ? "the placement needs its vote" : "it still lacks rows or files"
        return Step(
            action: lacksVote ? "node \(number) catches up and votes" : "node \(number) catches up",
            reason: purpose + (report?.isConnected == true ? "" : "; it is not connected yet"),
            bytes: rows + files,
            seconds: rows / StoreLimits.snapshotBytesPerSecond + files / max(1, fileBytesPerSecond))
    }

    private func departure(of node: ClusterMap.Node) -> Step? {
        let number = node.number
        if node.isLeaving {
            return Step(action: "node \(number) leaves", reason: "an operator removes it")
        }
        guard !layout.voters.contains(number),
            shards.contains(where: { $0.voters.contains(number) })
        else { return nil }
        return Step(
            action: "node \(number) stops voting",
            reason: node.site.isStandby
                ? "it is a standby" : "other voters meet the placement better")
    }

    private var splitSteps: [Step] {
        guard let split else { return [] }
        return [
            Step(
                action: "shard \(split.parent) splits",
                reason: "shard \(split.child) takes its slots from \(split.slot.rawValue) on")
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
            seconds: (move.dueMs - min(move.dueMs, nowMs)) / 1_000)
    }
}
