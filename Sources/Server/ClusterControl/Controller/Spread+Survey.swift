import ChatMedia
import ChatModel
import ShardStore

/// The part of `magpie admin plan` that is about files.
extension Spread {
    var shares: [ClusterPlan.Share] {
        sets.enumerated().map {
            ClusterPlan.Share(shard: $1.shard, nodes: $1.voters, bytes: bytes(at: $0))
        }
    }

    /// The moves under way, then all that is planned, then the copies that are left to drop.
    func steps(
        of planner: SpreadPlanner, split: (shard: ShardID, slot: Slot)?, bytesPerSecond: UInt64
    ) -> [ClusterPlan.Step] {
        func step(_ move: ReplicaSet.Move, at place: Int, left: UInt64, _ note: String)
            -> ClusterPlan.Step
        {
            ClusterPlan.Step(
                action:
                    "shard \(sets[place].shard) moves from node \(move.source) "
                    + "to node \(move.target)",
                reason: reason(for: move, of: sets[place]) + note, bytes: left,
                seconds: left / max(1, bytesPerSecond), subject: .move(sets[place].shard, move))
        }
        var steps: [ClusterPlan.Step] = sets.enumerated().compactMap { place, set in
            guard let move = set.move else { return nil }
            let total = bytes(at: place)
            // A report from just before another move began or ended is good enough to show.
            let told = stocks[move.target]?.lacks.dropFirst(place).first.flatMap {
                $0.files > 0 ? $0 : nil
            }
            let left = min(total, (lack(of: move.target, at: place) ?? told)?.bytes ?? total)
            var running = step(
                move, at: place, left: left,
                stocks[move.target] == nil ? "; it waits for node \(move.target)" : "")
            running.percent = Int((total - left) * 100 / max(1, total))
            return running
        }
        let paused = map.layout?.policy.isPaused == true ? "; paused" : ""
        for planned in planner.steps where planned.isRepair || split == nil {
            steps.append(
                step(
                    planned.move, at: planned.place,
                    left: movedBytes(in: sets.slots(at: planned.place)),
                    planned.isRepair ? "" : paused))
        }
        if let split {
            steps.append(
                ClusterPlan.Step(
                    action: "shard \(split.shard) splits",
                    reason: "its parts can then move to emptier disks" + paused, subject: .split))
        } else if map.replicaSets.isEmpty {
            steps.append(
                ClusterPlan.Step(
                    action: "each shard gets three nodes", reason: "the placement asks for it",
                    subject: .firstSets))
        }
        let absent = rules.fitNodes.filter { node in
            stocks[node] == nil && map.replicaSets.contains { $0.voters.contains(node) }
        }
        steps += absent.map {
            ClusterPlan.Step(
                action: "other nodes take the files of node \($0)",
                reason: "if it stays away for \((map.layout?.policy.replaceAfterMs ?? 0) / 1_000) s"
            )
        }
        return steps
            + stocks.sorted { $0.key < $1.key }.filter { $1.surplusBytes > 0 }.map { node, stock in
                ClusterPlan.Step(
                    action:
                        "node \(node) drops \((stock.surplusBytes - 1) / 1_000_000 + 1) "
                        + "MB of files",
                    reason: "each goes once its three nodes have confirmed it")
            }
    }

    private func reason(for move: ReplicaSet.Move, of set: ReplicaSet) -> String {
        if !map.staying.contains(move.source) { return "node \(move.source) leaves" }
        if rules.lost.contains(move.source) { return "node \(move.source) stays away" }
        if map.site(of: move.source).isStandby { return "node \(move.source) is a standby" }
        if set.relieved.contains(move.source) { return "node \(move.source) is too busy" }
        return "that spreads the \(work == nil ? "files" : "rows and files") better"
    }
}
