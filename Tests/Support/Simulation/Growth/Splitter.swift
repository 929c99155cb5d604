import ChatEngine
import ChatModel
import ChatNode
import ClusterControl
import Replication
import ShardStore

/// An operator who splits shards during the storm. A split is over too soon for random faults to
/// meet it, so each has a stage at which fate strikes.
// Confined to the thread that steps the scheduler.
final class Splitter: @unchecked Sendable {
    private unowned let world: SimulatedWorld

    init(world: SimulatedWorld) { self.world = world }

    func start(with nemesis: Nemesis) {
        for _ in 0..<world.options.splits {
            world.later(ms: UInt64(world.draw(500_000))) { [self] in ask(nemesis) }
        }
        guard world.options.splitsByKind else { return }
        // It comes early, so that both halves are often split again.
        world.later(ms: UInt64(world.draw(250_000))) { [self] in ask(nemesis, byKind: true) }
    }

    /// Whether every node has finished every split that was reserved.
    var isAtRest: Bool {
        world.members.allSatisfy { member in
            world.noteSplits(of: member)
            return (try? member.rows?.cluster.nextSplitStep() == nil) == true
        }
    }

    private func ask(_ nemesis: Nemesis, byKind: Bool = false) {
        guard world.isStormy, let member = world.pick(world.members),
            let shard = world.pick(world.map.dataShards)
        else { return }
        world.call(member) {
            if byKind {
                member.node?.splits.splitByKind(shard, answer: $1)
            } else {
                member.node?.splits.split(shard, at: nil, answer: $1)
            }
        } done: { [self] (outcome: SimulatedWorld.Outcome<Split>) in
            guard let split = outcome.value, let victim = world.pick(world.members),
                let stage = world.pick([
                    ReachMark.struckReserved, .struckMoving, .struckUnborn, .struckNewborn,
                ])
            else { return world.later(ms: 10_000) { [self] in ask(nemesis, byKind: byKind) } }
            world.trace.note("an operator has reserved \(split)")
            ambush(victim, at: stage, of: split, untilMs: world.nowMs + 20_000, nemesis)
        }
    }

    private func ambush(
        _ victim: SimulatedMember, at stage: ReachMark, of split: Split, untilMs: UInt64,
        _ nemesis: Nemesis
    ) {
        guard world.isStormy, world.nowMs < untilMs else { return }
        guard let store = victim.node?.store, Self.stage(of: split, in: store) == stage else {
            return world.later(ms: 1) { [self] in
                ambush(victim, at: stage, of: split, untilMs: untilMs, nemesis)
            }
        }
        world.marks.reach(stage)
        nemesis.strike()
        guard victim.isRunning, world.isDrawn(2) else { return }
        world.trace.note(.powerCut, UInt64(victim.number))
        victim.cutPower(seed: world.generator.next())
        // After a long absence the node needs snapshots of both halves.
        world.later(ms: world.isDrawn(2) ? 500 : 90_000) { victim.boot() }
    }

    private static func stage(of split: Split, in store: ShardStore) -> ReachMark {
        if store.replicator.has(split.child) { return .struckNewborn }
        if store.position(of: split.child) != nil { return .struckUnborn }
        return store.owners.map.splits.contains(split) ? .struckMoving : .struckReserved
    }
}
