import ChatEngine
import ChatModel
package import NodeCore
import Replication
import ShardStore

/// Indexes the unread mentions that earlier releases have stored. The leader of each shard goes
/// through it once, step by step. The shard's rows say how far, so a restart or another leader goes
/// on from there.
package final class EarlierMentions: Sendable {
    private let shards: Shards

    package init(shards: Shards) { self.shards = shards }

    /// Begins the search in each data shard after a second.
    package func start() {
        shards.forEachDataShard { [self] in step($0, after: .seconds(1)) }
    }

    /// The pause between two steps leaves the processor to those who chat.
    private func step(_ shard: GroupID, after pause: Duration) {
        shards.later(after: pause) { [self] in
            guard !shards.isStopping, let slots = shards.map.slots(of: shard, .conversations) else {
                return
            }
            let again: Answer<Void> = { [self] _ in step(shard, after: .seconds(5)) }
            guard shards.isCaughtUp, shards.leads(shard), shards.level.indexesMentions else {
                return again(.success(()))
            }
            let found: Answer<[Command]> = unlessRefused(again) { [self] commands in
                if commands.isEmpty { return }
                shards.propose(inTurn: commands, orRefuse: again) { [self] in
                    step(shard, after: .milliseconds(50))
                }
            }
            shards.onUpkeepLane(.any, found) { try $0.nextMentionStep(in: slots) }
        }
    }
}
