import ChatEngine
import ChatModel
package import NodeCore
import Replication
import ShardStore

/// Proposes the commands by which `ChatEngine/OldData` makes up for what old levels have left
/// undone. The leader of each shard goes through it once, step by step.
package final class Migrations: Sendable {
    private let shards: Shards

    package init(shards: Shards) { self.shards = shards }

    /// Begins in each data shard after a second. The node must be ready.
    package func start() {
        shards.forEachDataShard { [self] in
            indexMentions(of: $0, after: .seconds(1))
            listAccounts(of: $0, from: nil, after: .seconds(1))
        }
    }

    /// The shard's rows say how far this is, so a restart or another leader goes on from there.
    private func indexMentions(of shard: GroupID, after pause: Duration) {
        let again: Answer<Void> = { [self] _ in indexMentions(of: shard, after: .seconds(5)) }
        step(shard, .conversations, after: pause, again) {
            try $0.oldData.nextMentionStep(in: $1)
        } then: { [self] commands in
            if commands.isEmpty { return }
            shards.propose(inTurn: commands, orRefuse: again) { [self] in
                indexMentions(of: shard, after: .milliseconds(50))
            }
        }
    }

    private func listAccounts(of shard: GroupID, from key: [UInt8]?, after pause: Duration) {
        let again: Answer<Void> = { [self] _ in
            listAccounts(of: shard, from: key, after: .seconds(1))
        }
        step(shard, .accounts, after: pause, again) {
            try $0.oldData.unlistedUsers(slots: $1, from: key)
        } then: { [self] found in
            let commands = found.users.map { Command.people(.account($0, .list)) }
            shards.propose(together: commands, orRefuse: again) { [self] _ in
                if found.next != nil { listAccounts(of: shard, from: found.next, after: .zero) }
            }
        }
    }

    /// The pause between two steps leaves the processor to those who chat.
    private func step<Found: Sendable>(
        _ shard: GroupID, _ kind: Slot.Kind, after pause: Duration, _ again: @escaping Answer<Void>,
        _ query: @escaping @Sendable (Queries, ClosedRange<Slot>) throws -> Found,
        then next: @escaping @Sendable (Found) -> Void
    ) {
        let job: @Sendable () -> Void = { [shards] in
            guard !shards.isStopping, let slots = shards.map.slots(of: shard, kind) else { return }
            guard shards.leads(shard) else { return again(.success(())) }
            shards.onUpkeepLane(.any, unlessRefused(again, next)) { try query($0, slots) }
        }
        // A follower asks for ever whether it leads.
        if pause >= .seconds(1) { return shards.onTick(after: pause, job) }
        shards.later(after: pause, job)
    }
}
