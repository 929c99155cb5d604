import ChatEngine
import ChatModel
import ChatNode
import LSMTree
import RaftCore
import Replication
import ShardStore

// What the rows of the nodes say about the diary.
extension Diary {
    /// Shows the checker one node's logs. Nil when they cannot be read now.
    @discardableResult
    func look(at member: SimulatedMember) -> [[ChatModel.Entry]]? {
        guard let rows = rows(of: member), let times = try? rows.blobs.innerTimes() else {
            return nil
        }
        return try? rooms.map { room in
            let shard = rows.shards.shard(of: room.slot)
            let innerMs = times[rows.shards.place(of: room.slot)]
            var log: [ChatModel.Entry] = []
            try rows.view.scan(
                .entries, from: KeySchema.entry(room, 0), to: KeySchema.entry(room, .max),
                isReversed: false
            ) { key, value in
                log.append(try StoredEntry(key: key, value: value).entry)
                return true
            }
            let expired = world.marks.count(.expired)
            checker.saw(log, innerMs: innerMs, in: "node \(member.number)")
            if OldRules(try rows.cluster.level(of: UInt16(shard))).hasOneTime { return log }
            check(innerMs, of: shard, on: member)
            if world.marks.count(.expired) > expired, try rows.stampMs(of: UInt16(shard)) != innerMs
            {
                world.marks.reach(.expiredAfterLeap)
            }
            return log
        }
    }

    /// The newest inner time that a replica of a conversation's shard has applied.
    func innerMs(of room: ConversationID) -> Milliseconds {
        world.members.compactMap(rows).compactMap {
            try? $0.blobs.innerTimes()[$0.shards.place(of: room.slot)]
        }.max() ?? 0
    }

    /// The stamp can leap when a clock jumps or is put right, and from then on with each leader.
    private func check(_ innerMs: Milliseconds, of shard: GroupID, on member: SimulatedMember) {
        let isVacant = member.node?.store.owners.vacant.contains(shard) == true
        let terms = (isVacant ? world.members : [member]).compactMap {
            $0.node?.store.replicator.replica(of: shard)?.term
        }
        guard let term = terms.max(), term > 0 || !isVacant else { return }
        let firstMs = firstInnerMs[shard] ?? innerMs
        firstInnerMs[shard] = firstMs
        let jumps = world.marks.count(.clockJumped)
        checker.innerTimePassed(
            ms: innerMs - min(innerMs, firstMs), trueMs: world.nowMs,
            leaps: jumps == 0 ? 0 : jumps + 1 + term)
    }

    func shard(of room: ConversationID) -> GroupID {
        world.map.shard(of: room.slot)
    }

    /// Why the rows of a node must not be read at this moment, or nil.
    func obstacle(at member: SimulatedMember) -> String? {
        guard let node = member.node else { return "it is down" }
        if !node.store.tree.isQuiet { return "its tree is busy" }
        return node.awaitsChild ? "it awaits the child of a split" : nil
    }

    private func rows(of member: SimulatedMember) -> ChatQueries<ModelRows>? {
        obstacle(at: member) == nil ? member.rows : nil
    }
}
