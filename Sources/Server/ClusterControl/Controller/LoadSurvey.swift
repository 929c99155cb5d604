import ChatModel
import ShardStore

/// Puts the findings of ``LoadPlanner`` into words, for `magpie admin plan` and `hot`.
struct LoadSurvey {
    let map: ClusterMap
    let findings: [LoadPlanner.Finding]
    let nowMs: Milliseconds
    /// The remedy that is due, with its order unless something else comes first.
    var due: (remedy: LoadPlanner.Remedy, order: Controller.Order?)?

    var steps: [ClusterPlan.Step] { findings.compactMap(step) }

    /// Why busy nodes stay so. The Server page shows these, so they name no conversation.
    var limits: [String] { findings.compactMap(limit) }

    /// All that is done, planned or impossible.
    var advice: [String] {
        let moves: [String] = map.replicaSets.compactMap { set in
            guard let move = set.move, set.relieved.contains(move.source) else { return nil }
            return "Shard \(set.shard) is moving from the busy node \(move.source) to node "
                + "\(move.target)."
        }
        let hints: [String] = findings.compactMap {
            guard case .oneConversation(let id, _) = $0.verdict else { return nil }
            return "To see that conversation: magpie admin conversation show \(id)"
        }
        return moves + steps.map { "Next, \($0.action): \($0.reason)." } + limits
            + Set(hints).sorted()
    }

    private func state(_ finding: LoadPlanner.Finding) -> String {
        "\(finding.node) is \(percent(finding.busyRatio)) busy"
    }

    private func percent(_ ratio: Double) -> String { "\(Int((ratio * 100).rounded())) %" }

    private func step(for finding: LoadPlanner.Finding) -> ClusterPlan.Step? {
        if finding.verdict == .measuring {
            return ClusterPlan.Step(
                action: "node \(finding.node) is measured again",
                reason: "it was \(percent(finding.busyRatio)) busy, and its shards have changed")
        }
        guard case .remedy(let remedy) = finding.verdict else { return nil }
        let change =
            remedy.slot.map { "splits at slot \($0.rawValue), so that a half can move" } ?? "moves"
        let wait =
            map.layout?.policy.isPaused == true
            ? "; paused" : remedy.isHeld ? ", after the cooldown and warmup" : ", if that lasts"
        return ClusterPlan.Step(
            action: "shard \(remedy.shard) \(change) to node \(remedy.move.target)",
            reason: "node \(state(finding)), and would gain \(percent(remedy.gain))\(wait)",
            seconds: (remedy.dueMs - min(remedy.dueMs, nowMs)) / 1_000,
            order: due?.remedy == remedy ? due?.order : nil)
    }

    private func limit(in finding: LoadPlanner.Finding) -> String? {
        switch finding.verdict {
        case .remedy, .measuring: nil
        case .oneConversation(_, let shard):
            "Node \(state(finding)), mostly with one conversation in shard \(shard). A "
                + "conversation cannot be split, so more nodes would not help."
        case .accounts:
            "Node \(state(finding)), mostly with accounts and lists. Every node applies those, so "
                + "only faster cores would help."
        case .noTarget:
            "Node \(state(finding)), and no move would gain enough. Start any node that is down, "
                + "or add one with free disk space, in the same zone."
        }
    }
}
