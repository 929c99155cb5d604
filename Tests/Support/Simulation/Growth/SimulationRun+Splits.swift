import ChatEngine
import ChatModel
import ChatNode
import ClusterControl
import NodeFeatures
import Replication
import Session
import ShardStore

extension SimulationRun {
    // Confined to the thread that steps the scheduler.
    private final class Burst: @unchecked Sendable {
        var count = 0
        var answers = 0
        /// By the order of sending.
        var seqs: [Int: EntrySequence] = [:]
    }

    /// One user sends without waiting while their group goes to a new shard. Another node misses
    /// the split, and is asked for the group before it has caught up.
    func splitBehindNode() {
        let (home, behind) = (world.members[0], world.members[world.members.count - 1])
        guard world.options.splits > 0, let user = newcomer("splitter", on: home)?.identity,
            case .conversation(let room, _) = insist(
                "found a group", on: home,
                {
                    $0.changes.submit(
                        .createGroup(members: [], title: "upper", cid: nil), by: user, answer: $1)
                }),
            room.slot != world.map.slots(of: world.map.shard(of: room.slot))?.lowerBound,
            settle(ms: 60_000, until: { world.isWhole && world.isLevel })
        else { return }
        for other in world.members where other !== behind {
            world.network.cut(from: behind.number, to: other.number)
            world.network.cut(from: other.number, to: behind.number)
        }
        pass(ms: 15_000) { false }
        let parent = world.map.shard(of: room.slot)
        let split = insist("split a shard", on: home) {
            $0.splits.split(parent, at: UInt64(room.slot.rawValue), answer: $1)
        }
        guard let split, let head = send(through: split, to: room, by: user, on: home) else {
            return
        }
        world.network.healAll()
        let page = insist("read the group", on: behind) {
            $0.conversations.page(room, .after(head - 1), limit: 1, for: user, answer: $1)
        }
        if page?.entries.isEmpty == true {
            world.verdict.fail(
                .durability, "node \(behind.number) lacks seq \(head) of \(room) after a split")
        }
        checkRows()
    }

    /// Returns the highest seq that was acknowledged.
    private func send(
        through split: Split, to room: ConversationID, by user: Identity, on home: SimulatedMember
    ) -> EntrySequence? {
        guard let node = home.node else { return nil }
        let burst = Burst()
        let holder = world.members.first { $0.isHolder(of: split.parent) }?.node ?? node
        pass(ms: 60_000) { holder.store.owners.map.nextShard > split.child }
        while burst.count < 200, holder.store.replicator.leader(of: split.child) == nil {
            let number = burst.count
            let message = MessageRequest.send(
                .conversation(room), cid: world.messageID(ofRequest: world.nextRequestNumber()),
                content: MessageContent(text: "in order"))
            burst.count += 1
            node.changes.submit(.message(message), by: user) { result in
                burst.answers += 1
                if case .success(.sent(let sent)) = result { burst.seqs[number] = sent.seq }
            }
            pass(ms: 1 + UInt64(number / 16)) { false }
            checkTurn(of: room, on: home)
        }
        pass(ms: 60_000) { burst.answers == burst.count }
        let seqs = burst.seqs.sorted { $0.key < $1.key }.map(\.value)
        if burst.answers < burst.count || !zip(seqs, seqs.dropFirst()).allSatisfy(<) {
            world.verdict.fail(
                .order,
                "\(burst.count) messages through a split got \(burst.answers) answers: \(seqs)")
        }
        return seqs.last
    }

    /// A change that the parent made behind the split would be missing from feeds.
    private func checkTurn(of room: ConversationID, on member: SimulatedMember) {
        guard (try? member.rows?.cluster.isAheadOfShard(room)) == true else { return }
        world.verdict.fail(.ownership, "\(room) was changed by a shard that does not own it")
    }
}
