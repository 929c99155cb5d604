import ChatMedia
import ChatModel
import Replication
import ShardStore

/// How a cluster's files are spread at one moment, and what follows from that.
struct Spread {
    let map: ClusterMap
    let rules: SetRules
    let stocks: [NodeNumber: StockReport]
    let sizes: FileSizes
    /// Nil while every node has all rows, so that only files move.
    let work: ClusterWork?
    private let freeShards: Int?
    /// One for each shard, without the moves that cannot end.
    private(set) var sets: [ReplicaSet]
    /// Balance goes by these for the disks that dip; see ``DiskDips``.
    var formerCapacities: [NodeNumber: UInt64] = [:]
    /// The nodes that take no writes at present.
    var closed: Set<NodeNumber> = []

    init(
        _ map: ClusterMap, sets: [ReplicaSet], rules: SetRules, stocks: [NodeNumber: StockReport],
        sizes: FileSizes, work: ClusterWork? = nil, freeShards: Int? = nil
    ) {
        (self.work, self.freeShards) = (work, freeShards)
        (self.map, self.sets, self.rules, self.stocks, self.sizes) = (
            map, sets, rules, stocks, sizes
        )
        for (place, set) in sets.enumerated() {
            guard let target = set.move?.target else { continue }
            let hasRoom = bytes(on: target) <= capacity(of: target) ?? .max
            if !hasRoom || !rules.fitNodes.contains(target) { self.sets[place].move = nil }
        }
    }

    var planner: SpreadPlanner {
        var capacities: [NodeNumber: UInt64] = [:]
        for node in stocks.keys {
            capacities[node] = capacity(of: node, forFiles: formerCapacities[node])
        }
        return SpreadPlanner(
            sets, rules: rules, capacities: capacities, fileBytes: movedBytes, work: work,
            policy: map.layout?.policy ?? PlacementPolicy(), freeShards: freeShards,
            closed: closed.union(formerCapacities.keys))
    }

    /// What a node has room for, of all that moves with shards.
    func capacity(of node: NodeNumber, forFiles: UInt64? = nil) -> UInt64? {
        let rows = work?.rowBytes(on: node) ?? 0
        return stocks[node].map { min(forFiles ?? $0.capacityBytes, .max - rows) + rows }
    }

    /// The files of some slots, and their rows if those move too.
    func movedBytes(in slots: ClosedRange<Slot>) -> UInt64 {
        sizes.bytes(in: slots) + (work?.rowBytes(in: slots) ?? 0)
    }

    func hasRoom(on node: NodeNumber, for slots: ClosedRange<Slot>) -> Bool {
        !closed.contains(node)
            && Double(bytes(on: node) + movedBytes(in: slots))
                < Double(capacity(of: node) ?? 0) * SpreadPlanner.fillMax
    }

    /// Whether nobody has the rows of a set to give. Its move must not hold up any other.
    func isSilent(_ set: ReplicaSet) -> Bool { work?.silent.contains(set.shard) == true }

    /// The bytes of the files, and of the rows of conversations, that a node keeps under a map.
    func bytes(on node: NodeNumber, under next: ClusterMap) -> UInt64 {
        let hasAll = next.replicaSets.isEmpty || next.site(of: node).isStandby
        return sets.indices.map { place -> UInt64 in
            let slots = sets.slots(at: place)
            if hasAll || sets[place].nodes.contains(node) { return movedBytes(in: slots) }
            return next.hasLearners ? work?.rowBytes(in: slots) ?? 0 : 0
        }.reduce(0, +)
    }

    func bytes(at place: Int) -> UInt64 { sizes.bytes(in: sets.slots(at: place)) }

    private func bytes(on node: NodeNumber) -> UInt64 {
        sets.indices.filter { sets[$0].nodes.contains(node) }.map(sets.slots).map(movedBytes)
            .reduce(0, +)
    }

    /// What a node lacks of a set; nil until it has said so under this map.
    func lack(of node: NodeNumber, at place: Int) -> StockReport.Lack? {
        guard let stock = stocks[node], stock.epoch == map.epoch, stock.lacks.count == sets.count
        else { return nil }
        return stock.lacks[place]
    }

    /// The sets with every move ended whose target has all files that can be had.
    var afterFilledMoves: [ReplicaSet] {
        sets.enumerated().map { place, set in
            guard let move = set.move, let lacking = lack(of: move.target, at: place)?.files else {
                return set
            }
            let present = set.voters.filter { stocks[$0] != nil }
            let unavoidable = present.map { lack(of: $0, at: place)?.files ?? 0 }.min() ?? 0
            return lacking <= unavoidable ? set.after(move) : set
        }
    }

    /// The sets without the moves that only balance; nil if there is none, or if repairs need the
    /// room that they make.
    var makingWayForRepairs: [ReplicaSet]? {
        var next = self
        for (place, set) in sets.enumerated() {
            guard let move = set.move,
                rules.flaws(of: set.after(move).voters) >= rules.flaws(of: set.voters)
            else { continue }
            next.sets[place].move = nil
        }
        return next.sets != sets && next.planner.steps.contains(where: \.isRepair) ? next.sets : nil
    }

    /// A warning if a restore, which begins on one node, would fit none of the present ones.
    var restoreRisks: [String] {
        let total = sizes.bytes(in: Slot(rawValue: 0)...Slot.last)
        guard total > stocks.values.map(\.capacityBytes).max() ?? .max else { return [] }
        return [
            "No node has room for all \(total / 1_000_000) MB of files. To restore a backup, you "
                + "need one disk that has."
        ]
    }

    /// The sets with those steps begun that wait for no other. A node takes part in one move at a
    /// time, and a lost one in none.
    func beginning(_ steps: [SpreadPlanner.Step]) -> [ReplicaSet] {
        var next = sets
        var busy = Set(
            sets.filter { !isSilent($0) }.compactMap(\.move).flatMap { [$0.source, $0.target] })
        var waiting = Set(sets.indices.filter { sets[$0].move != nil })
        for step in steps {
            let nodes = Set([step.move.source, step.move.target]).subtracting(rules.lost)
            if waiting.insert(step.place).inserted, busy.isDisjoint(with: nodes) {
                next[step.place].move = step.move
            }
            busy.formUnion(nodes)
        }
        return next
    }

    /// A sentence for each node that should give up files which no other can take.
    func shortfalls(after planner: SpreadPlanner) -> [(node: NodeNumber, text: String)] {
        map.nodes.map(\.number).filter { !rules.fitNodes.contains($0) }.compactMap { node in
            let places = sets.indices.filter { planner.sets[$0].voters.contains(node) }
            if places.isEmpty { return nil }
            let megabytes = (places.map(bytes(at:)).reduce(0, +) + 999_999) / 1_000_000
            let shards = places.map { "\(sets[$0].shard)" }.joined(separator: ", ")
            return (
                node,
                "node \(node) has a third copy of \(megabytes) MB of files "
                    + "(shard \(shards)) for which no other connected node has room in a "
                    + "fitting zone: add a node, or free disk space"
            )
        }
    }
}
