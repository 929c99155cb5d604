import ChatEngine
import ChatModel
import ChatNode
import ClusterControl
import NodeCore
import Replication
import ShardStore

/// Keeps shards moving during the storm. It begins moves as the planner does, but without a reason,
/// and often back to the node that has just left. Now and then it brings the learners back.
// Confined to the thread that steps the scheduler.
final class Mover: @unchecked Sendable {
    private unowned let world: SimulatedWorld
    private var lastSources: [ShardID: NodeNumber] = [:]

    init(world: SimulatedWorld) { self.world = world }

    func start() {
        world.later(ms: 5_000 + world.around(ms: 15_000)) { [self] in
            guard world.isStormy else { return }
            if let member = world.pick(world.serving) {
                world.call(member) { [self] _, answer in
                    if let node = member.node { act(on: node, answer: answer) }
                } done: { (_: SimulatedWorld.Outcome<Void>) in
                }
            }
            start()
        }
    }

    private func act(on node: ChatNode, answer: @escaping Answer<Void>) {
        let map = node.store.cluster.map
        if map.hasLearners || world.isDrawn(30) {
            var change = PlacementChange()
            change.hasLearners = !map.hasLearners
            world.trace.note("an operator turns learners \(map.hasLearners ? "off" : "on")")
            return node.placements.change(change, answer: answer)
        }
        guard var layout = map.layout, node.store.owners.map.splits.allSatisfy(\.isFinished),
            let place = world.pick(layout.sets.indices.filter { layout.sets[$0].move == nil }),
            let move = pickMove(of: layout.sets[place], under: map)
        else { return }
        layout.sets[place].move = move
        lastSources[layout.sets[place].shard] = move.source
        let next = ClusterMap(epoch: map.epoch + 1, nodes: map.nodes, layout: layout)
        _ = node.store.submit(
            CommandCodec.encode(.cluster(.setMap(next))), to: ShardMap.meta,
            waiter: ChatWaiter { _ in })
    }

    private func pickMove(of set: ReplicaSet, under map: ClusterMap) -> ReplicaSet.Move? {
        let rules = SetRules(map, lost: [])
        let taken = set.voters + map.replicaSets.compactMap(\.move?.target)
        let moves = world.serving.map(\.number).filter { !taken.contains($0) }.flatMap { target in
            set.voters.map { ReplicaSet.Move(source: $0, target: target) }
        }.filter { rules.flaws(of: set.after($0).voters) == 0 }
        let back = moves.filter { $0.target == lastSources[set.shard] }
        return world.pick(back.isEmpty || world.isDrawn(2) ? moves : back)
    }
}

extension ClusterMap {
    /// As many nodes of a set as the meta shard can spare: two at least, if it has five voters.
    func dispensableNodes(of set: ReplicaSet) -> [NodeNumber] {
        let voters = layout?.voters ?? []
        return set.nodes.filter { !voters.contains($0) }
            + set.nodes.filter(voters.contains).prefix((voters.count - 1) / 2)
    }

    /// Who is to have which shard, for people.
    var account: String {
        let sets = replicaSets.map { set in
            "shard \(set.shard) on \(set.voters)"
                + (set.move.map { " (\($0.source) → \($0.target))" } ?? "")
        }
        return "map \(epoch), learners \(hasLearners ? "on" : "off"), standbys "
            + "\(nodes.filter(\.site.isStandby).map(\.number)): \(sets.joined(separator: ", "))"
    }
}
