package import ChatModel
package import Replication
package import ShardStore

/// Plans which three nodes keep the files of each shard. It is a pure function.
///
/// First it repairs the sets that break a rule. Then it moves shards from fuller disks to emptier
/// ones, the most useful move first. Each step is planned on top of those before it, so the room
/// for all of them is reserved before the first begins.
///
/// Without learners, rows and work move with the files. It then leaves busy shards to
/// ``LoadPlanner``, and evens out the disks with the others.
package struct SpreadPlanner {
    /// A move that has not begun.
    package struct Step: Equatable, Sendable {
        /// The index of the set.
        package let place: Int
        /// Who takes whose place.
        package let move: ReplicaSet.Move
        /// The source is lost, must not vote, or stands in the wrong zone or region.
        package let isRepair: Bool
    }

    /// A slot weighs this much beside its files, so that a cluster spreads before it has any.
    private static let slotBytes: UInt64 = 1 << 10
    /// Its weight beside rows, whose estimate jumps with each flush and compaction.
    private static let rowSlotBytes: UInt64 = 64 << 10
    /// A shard counts as idle below this share of the policy's gain.
    private static let idleShare = 0.1
    /// No move fills more of a disk's room for files.
    package static let fillMax = 0.95
    /// A move must leave its target below this share of its source's fill.
    private static let moveGain = 0.95
    /// A split must bring the highest fill below this share of what it is without.
    private static let splitGain = 0.9
    /// No shard is split for balance that is below this share of a node's files.
    private static let grain = 0.25

    /// What is to be done, in order.
    package private(set) var steps: [Step] = []
    /// The sets once the moves under way and all steps are done.
    package private(set) var sets: [ReplicaSet]
    private let rules: SetRules
    private let capacities: [NodeNumber: UInt64]
    private let targets: [NodeNumber]
    /// These keep what they have, and get nothing more.
    private let closed: Set<NodeNumber>
    private let fileBytes: (ClosedRange<Slot>) -> UInt64
    private let work: ClusterWork?
    private let policy: PlacementPolicy
    private let freeShards: Int
    /// The work that the moves bring to each node.
    private var addedWork: [NodeNumber: Double] = [:]
    private var loads: [NodeNumber: (bytes: Double, weight: Double)] = [:]

    /// `capacities` has what the files of each connected node take, plus its room for more. Where
    /// rows move too, there is `work`, and both `capacities` and `fileBytes` include the rows.
    package init(
        _ sets: [ReplicaSet], rules: SetRules, capacities: [NodeNumber: UInt64],
        fileBytes: @escaping (ClosedRange<Slot>) -> UInt64, work: ClusterWork? = nil,
        policy: PlacementPolicy = PlacementPolicy(), freeShards: Int? = nil,
        closed: Set<NodeNumber> = []
    ) {
        self.closed = closed
        self.work = work
        self.policy = policy
        self.freeShards = freeShards ?? Int(ShardMap.dataShardsMax) - sets.count
        self.sets = sets.map { $0.move.map($0.after) ?? $0 }
        self.rules = rules
        self.capacities = capacities
        self.fileBytes = fileBytes
        targets = rules.fitNodes.filter { capacities[$0] != nil }
        for place in sets.indices {
            for node in self.sets[place].voters { add(place, to: node, times: 1) }
            if let move = sets[place].move { addWork(of: place, to: move.target) }
        }
        for place in sets.indices {
            while let step = repair(place) { take(step) }
        }
        while let step = bestBalancing { take(step) }
    }

    /// Where to split next, if smaller shards would relieve the fullest disk.
    package var usefulSplit: (shard: ShardID, slot: Slot)? {
        guard targets == rules.fitNodes, targets.count > ReplicaSet.size else { return nil }
        let total = Double(ReplicaSet.size) * Double(weight(of: Slot(rawValue: 0)...Slot.last))
        let evenFill = total / targets.map(capacity).reduce(0, +)
        guard evenFill < peakFill * Self.splitGain else { return nil }
        var (finer, first): ([ReplicaSet], (ShardID, Slot)?) = (sets, nil)
        let grainWeight = UInt64(total / Double(targets.count) * Self.grain)
        while finer.count < sets.count + freeShards {
            let heavy = finer.indices.map(finer.slots).filter { weight(of: $0) > grainWeight }
                .sorted { weight(of: $0) > weight(of: $1) }
            guard let slot = heavy.lazy.compactMap({ $0.median(by: weight) }).first,
                let place = finer.place(of: slot)
            else { break }
            first = first ?? (finer[place].shard, slot)
            finer.divide(at: slot, for: finer[place].shard)
        }
        let other = SpreadPlanner(
            finer, rules: rules, capacities: capacities, fileBytes: fileBytes, work: work,
            policy: policy, closed: closed)
        return other.peakFill < peakFill * Self.splitGain ? first : nil
    }

    private var peakFill: Double { targets.map { fill(of: $0) }.max() ?? 0 }

    private func weight(of slots: ClosedRange<Slot>) -> UInt64 {
        fileBytes(slots) + UInt64(slots.width) * (work == nil ? Self.slotBytes : Self.rowSlotBytes)
    }

    private func capacity(of node: NodeNumber) -> Double { Double(max(1, capacities[node] ?? 0)) }

    private func fill(of node: NodeNumber, adding weight: Double = 0) -> Double {
        ((loads[node]?.weight ?? 0) + weight) / capacity(of: node)
    }

    /// The nodes that could join a set and have room for its files.
    private func targets(for place: Int) -> [NodeNumber] {
        let bytes = Double(fileBytes(sets.slots(at: place)))
        return targets.filter { node in
            !sets[place].voters.contains(node) && !closed.contains(node)
                && (loads[node]?.bytes ?? 0) + bytes <= capacity(of: node) * Self.fillMax
        }
    }

    /// Those of them that would not have to give the shard away again because of load.
    private func calmTargets(for place: Int) -> [NodeNumber] {
        guard let work else { return targets(for: place) }
        let moved = work.busyRatio(in: sets.slots(at: place))
        let isIdle = moved < policy.gainRatio * Self.idleShare
        return targets(for: place).filter { node in
            let busy: Double = (work.nodes[node]?.busyRatio ?? 1) + addedWork[node, default: 0]
            return !sets[place].relieved.contains(node)
                && (isIdle || busy + moved < policy.busyRatio - policy.gainRatio)
        }
    }

    private func repair(_ place: Int) -> Step? {
        let set = sets[place]
        let (flaws, weight) = (
            rules.flaws(of: set.voters), Double(weight(of: sets.slots(at: place)))
        )
        if flaws == 0 { return nil }
        func cost(_ move: ReplicaSet.Move) -> (Int, Double) {
            (rules.flaws(of: set.after(move).voters), fill(of: move.target, adding: weight))
        }
        let moves = targets(for: place).flatMap { target in
            set.voters.map { ReplicaSet.Move(source: $0, target: target) }
        }
        guard let best = moves.min(by: { cost($0) < cost($1) }), cost(best).0 < flaws else {
            return nil
        }
        return Step(place: place, move: best, isRepair: true)
    }

    private var bestBalancing: Step? {
        var best: (step: Step?, gain: Double) = (nil, 0)
        for (place, set) in sets.enumerated() where set.voters.allSatisfy(targets.contains) {
            let weight = Double(weight(of: sets.slots(at: place)))
            for target in calmTargets(for: place) {
                let targetFill = fill(of: target, adding: weight)
                for source in set.voters where targetFill < fill(of: source) * Self.moveGain {
                    let move = ReplicaSet.Move(source: source, target: target)
                    let gain = weight * (fill(of: source) - targetFill)
                    guard gain > best.gain,
                        rules.flaws(of: set.after(move).voters) <= rules.flaws(of: set.voters)
                    else { continue }
                    best = (Step(place: place, move: move, isRepair: false), gain)
                }
            }
        }
        return best.step
    }

    private mutating func take(_ step: Step) {
        steps.append(step)
        sets[step.place] = sets[step.place].after(step.move)
        add(step.place, to: step.move.source, times: -1)
        add(step.place, to: step.move.target, times: 1)
        addWork(of: step.place, to: step.move.target)
    }

    private mutating func addWork(of place: Int, to node: NodeNumber) {
        let moved = work?.busyRatio(in: sets.slots(at: place)) ?? 0
        addedWork[node, default: 0] += moved
    }

    private mutating func add(_ place: Int, to node: NodeNumber, times: Double) {
        let (slots, load) = (sets.slots(at: place), loads[node] ?? (0, 0))
        loads[node] = (
            load.bytes + times * Double(fileBytes(slots)),
            load.weight + times * Double(weight(of: slots))
        )
    }
}
