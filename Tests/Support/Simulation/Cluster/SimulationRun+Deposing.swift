import ChatModel
import ChatNode
import NodeFeatures
import Session
import ShardStore

extension SimulationRun {
    /// A leader that is cut off takes messages, and its successor gives their places in the log to
    /// others while the senders still wait. Random faults seldom bring that about.
    func deposeLeader() {
        guard world.members.count > 2, let room = world.diary.lastingRoom else { return }
        let shard = world.diary.shard(of: room)
        func leader(among members: [SimulatedMember]) -> SimulatedMember? {
            func find() -> SimulatedMember? {
                members.first { $0.node?.store.leadership.leads(shard) == true }
            }
            if !pass(ms: 60_000, until: { find() != nil }) { _ = fail("nobody leads \(shard)") }
            return find()
        }
        guard let old = leader(among: world.members) else { return }
        let sends = Sends()
        // These bring the lease without which a node takes no message of the account.
        sendThree(sends, to: room, on: old)
        let others = world.members.filter { $0 !== old }
        for other in others {
            world.network.cut(from: old.number, to: other.number)
            world.network.cut(from: other.number, to: old.number)
        }
        sendThree(sends, to: room, on: old)
        guard let new = leader(among: others) else { return }
        let before = (open: sends.open, acknowledged: sends.acknowledged.count)
        sendThree(sends, to: room, on: new)
        if before.open > 0, sends.acknowledged.count > before.acknowledged {
            world.marks.reach(.leaderOvertaken)
        }
        world.network.healAll()
        pass(ms: 60_000) { sends.open == 0 }
        func lost() -> ClientMessageID? {
            let stored = world.diary.look(at: new)?.joined().compactMap(\.cid) ?? []
            return sends.acknowledged.first { !stored.contains($0) }
        }
        guard !pass(ms: 10_000, until: { lost() == nil }), let cid = lost() else { return }
        world.verdict.fail(
            .durability, "\(cid) was acknowledged as leaders changed, and is nowhere")
    }

    // Confined to the thread that steps the scheduler.
    private final class Sends: @unchecked Sendable {
        var open = 0
        var acknowledged: [ClientMessageID] = []
    }

    /// So far apart that each gets an entry of its own.
    private func sendThree(_ sends: Sends, to room: ConversationID, on member: SimulatedMember) {
        let writer = world.diary.people[0]
        for _ in 0..<3 {
            let cid = world.messageID(ofRequest: world.nextRequestNumber())
            let request = MessageRequest.send(
                .conversation(room), cid: cid, content: MessageContent(text: "who leads?"))
            sends.open += 1
            world.call(member, timeoutMs: 50_000) {
                $0.changes.submit(.message(request), by: writer, answer: $1)
            } done: { outcome in
                sends.open -= 1
                if case .sent = outcome.value { sends.acknowledged.append(cid) }
            }
            pass(ms: 2 * UInt64(world.options.tickMs)) { false }
        }
    }
}
