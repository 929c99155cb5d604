package import ChatModel
package import Replication
package import ShardStore

/// Decides when a shard should leave a busy node, or be split so that a half can. It is a step
/// function of the nodes' reports.
///
/// After a move, both nodes must be less busy than the source was, by the policy's gain. So the way
/// back never pays under the same load, and a steady load comes to rest.
package struct LoadPlanner: Sendable {
    /// A change that would relieve a busy node.
    package struct Remedy: Equatable, Sendable {
        /// The shard that causes the work.
        package let shard: ShardID
        /// Where the shard, or one of its halves, would go.
        package let move: ReplicaSet.Move
        /// Where the shard must be split first. The halves are measured before one moves.
        package let slot: Slot?
        /// The share of an apply lane that is won.
        package let gain: Double
        /// Whether it waits for a cooldown or a warmup.
        package let isHeld: Bool
        /// When all damping is over.
        package let dueMs: Milliseconds
    }

    /// What can be done for a busy node.
    package enum Verdict: Equatable, Sendable {
        case remedy(Remedy)
        /// Its shards have changed, and its meters still show the time before.
        case measuring
        /// One conversation causes most of its work.
        case oneConversation(ConversationID, shard: ShardID)
        /// Most of its work is on shards that all nodes have.
        case accounts
        /// No node could take a shard or a half with enough gain.
        case noTarget
    }

    /// A node whose apply lane is above the policy's threshold.
    package struct Finding: Equatable, Sendable {
        /// Its number.
        package let node: NodeNumber
        /// The share of the time in which that lane worked.
        package let busyRatio: Double
        /// What can be done.
        package let verdict: Verdict
    }

    private struct Watch {
        let seenSinceMs: Milliseconds
        var slots: [ClosedRange<Slot>] = []
        /// From then on its meters show only these slots.
        var measuredMs: Milliseconds = 0
        /// Since when it has been busy and had a remedy, without a break.
        var gainSinceMs: Milliseconds?
    }

    /// The busy nodes, beginning with the busiest.
    package private(set) var findings: [Finding] = []
    private var watches: [NodeNumber: Watch] = [:]
    private var sets: [ReplicaSet] = []
    /// When each voter of each set got it. Moves before this process began are unknown, so each
    /// replica starts with a cooldown.
    private var arrivals: [[NodeNumber: Milliseconds]] = []
    private var policy = PlacementPolicy()
    private var nowMs: Milliseconds = 0

    package init() {}

    /// The remedy that comes next if the load lasts.
    package var next: Remedy? {
        for finding in findings {
            if case .remedy(let remedy) = finding.verdict, !remedy.isHeld { return remedy }
        }
        return nil
    }

    /// Returns the remedy that is due, if any. `hasRoom` says whether a node's disk can take slots.
    package mutating func step(
        _ map: ClusterMap, work: ClusterWork, maySplit: Bool, nowMs: Milliseconds,
        hasRoom: (NodeNumber, ClosedRange<Slot>) -> Bool
    ) -> Remedy? {
        let rules = SetRules(map, lost: [])
        (policy, self.nowMs, findings) = (map.layout?.policy ?? policy, nowMs, [])
        let loads = work.nodes.filter { !map.hasLearners && rules.fitNodes.contains($0.key) }
            .sorted { ($0.value.busyRatio, $1.key) > ($1.value.busyRatio, $0.key) }
        follow(map.replicaSets, nodes: loads.map(\.key))
        for (node, own) in loads {
            let isBusy = own.busyRatio >= policy.busyRatio
            let isMeasured = nowMs >= watches[node]?.measuredMs ?? 0
            let options =
                isBusy && isMeasured
                ? remedies(for: node, work: work, rules: rules, hasRoom: hasRoom) : []
            let best = options.filter { maySplit || $0.slot == nil }.max { merit($0) < merit($1) }
            let sinceMs = watches[node]?.gainSinceMs ?? nowMs
            watches[node]?.gainSinceMs = best == nil ? nil : sinceMs
            guard isBusy else { continue }
            let verdict = isMeasured ? best.map(Verdict.remedy) ?? obstacle(in: own) : .measuring
            findings.append(Finding(node: node, busyRatio: own.busyRatio, verdict: verdict))
        }
        guard !policy.isPaused, let next, next.dueMs <= nowMs,
            sets.contains(where: { $0.shard == next.shard && $0.move == nil })
        else { return nil }
        return next
    }

    /// A split cannot be undone, so it has to gain twice as much as a move.
    private func merit(_ remedy: Remedy) -> (Int, Double) {
        (remedy.isHeld ? 0 : 1, remedy.slot == nil ? 2 * remedy.gain : remedy.gain)
    }

    private mutating func follow(_ present: [ReplicaSet], nodes: [NodeNumber]) {
        arrivals = present.map { set in
            let known = sets.place(of: set.firstSlot).map { arrivals[$0] }
            return Dictionary(uniqueKeysWithValues: set.voters.map { ($0, known?[$0] ?? nowMs) })
        }
        sets = present
        watches = watches.filter { nodes.contains($0.key) }
        let moving = present.compactMap(\.move).flatMap { [$0.source, $0.target] }
        for node in nodes {
            var watch = watches[node] ?? Watch(seenSinceMs: nowMs)
            let slots = present.indices.filter { present[$0].voters.contains(node) }
                .map(present.slots)
            if slots != watch.slots || moving.contains(node) {
                (watch.slots, watch.measuredMs) = (slots, nowMs + NodeWork.windowMs)
            }
            watches[node] = watch
        }
    }

    private func remedies(
        for node: NodeNumber, work: ClusterWork, rules: SetRules,
        hasRoom: (NodeNumber, ClosedRange<Slot>) -> Bool
    ) -> [Remedy] {
        guard let own = work.nodes[node], let source = watches[node] else { return [] }
        let sustainedMs = (source.gainSinceMs ?? nowMs) + policy.sustainMs
        // A move may last long, and other remedies must not wait behind it.
        let moving = sets.compactMap(\.move).flatMap { [$0.source, $0.target] }
        var found: [Remedy] = []
        for (place, set) in sets.enumerated() where set.voters.allSatisfy(watches.keys.contains) {
            guard let arrivedMs = arrivals[place][node], let shard = own[set.shard] else {
                continue
            }
            for other in rules.fitNodes where !set.nodes.contains(other) {
                let move = ReplicaSet.Move(source: node, target: other)
                guard let target = watches[other], let theirs = work.nodes[other],
                    rules.flaws(of: set.after(move).voters) <= rules.flaws(of: set.voters)
                else { continue }
                let warmMs = max(source.seenSinceMs, target.seenSinceMs) + policy.warmupMs
                let freeMs = max(warmMs, arrivedMs + policy.cooldownMs)
                for (slots, share) in Self.parts(of: shard, in: sets.slots(at: place)) {
                    let gain = own.gain(giving: shard.busyRatio * share, to: theirs)
                    guard gain >= policy.gainRatio, hasRoom(other, slots) else { continue }
                    found.append(
                        Remedy(
                            shard: set.shard, move: move,
                            slot: slots.width == shard.slotCount ? nil : shard.loadMedian,
                            gain: gain, isHeld: nowMs < freeMs || moving.contains(other),
                            dueMs: max(freeMs, sustainedMs, target.measuredMs)))
                }
            }
        }
        return found
    }

    /// The whole shard and its halves, each with its share of the shard's work.
    private static func parts(of shard: NodeWork.Shard, in slots: ClosedRange<Slot>)
        -> [(ClosedRange<Slot>, Double)]
    {
        guard shard.slotCount == slots.width else { return [] }
        guard let middle = shard.loadMedian, slots.isDivided(by: middle) else {
            return [(slots, 1)]
        }
        return [
            (slots, 1), (slots.lowerBound...middle.previous, 1 - shard.upperShare),
            (middle...slots.upperBound, shard.upperShare),
        ]
    }

    private func obstacle(in own: NodeWork) -> Verdict {
        let half = own.commandRatio / 2
        for shard in own.shards where shard.busyRatio * shard.topShare > half {
            if let top = shard.top { return .oneConversation(top, shard: shard.shard) }
        }
        let movable = sets.compactMap { own[$0.shard]?.busyRatio }.reduce(0, +)
        return movable < half ? .accounts : .noTarget
    }
}
