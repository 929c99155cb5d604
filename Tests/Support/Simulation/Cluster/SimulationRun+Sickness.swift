import ChatModel
import ChatNode
import ClusterControl
import NodeFeatures
import Session
import ShardStore
import Synchronization

extension SimulationRun {
    private enum Sickness: CaseIterable { case hangingDisk, brokenLink, oneWayLink, slowLink }

    /// One part of a leader falls sick and stays so. Ten seconds later, the first try of a client
    /// must succeed on every node that has no share in that part.
    func serveBesideSickPart() {
        guard let room = world.diary.lastingRoom else { return }
        let shard = world.diary.shard(of: room)
        guard pass(ms: 60_000, until: { world.serving.count == world.members.count }),
            let sick = world.members.first(where: {
                $0.node?.store.leadership.leads(shard) == true
            }), sick.node?.reports.shards().allSatisfy({ $0.voters.count >= 3 }) == true,
            let other = world.pick(world.members.filter { $0 !== sick }),
            let sickness = world.pick(Sickness.allCases)
        else { return }
        world.trace.note("node \(sick.number) has a \(sickness), beside node \(other.number)")
        requireService(
            on: strike(sickness, sick, beside: other), in: room,
            beside: "the \(sickness) of node \(sick.number)")
        world.marks.reach(.servedBesideSickPart)
        world.network.healAll()
        sick.machine?.stallDisk(until: 0)
        if !pass(ms: 120_000, until: { world.serving.count == world.members.count }) {
            _ = fail("node \(sick.number) does not recover from its \(sickness)")
        }
    }

    /// A follower goes back in time: a snapshot of its disk is put back, or a clone that has run
    /// beside it takes its place. The others must serve throughout, and it must come back with all
    /// that was acknowledged.
    func serveBesideOldCopy() {
        guard let room = world.diary.lastingRoom, pass(ms: 60_000, until: { world.isWhole })
        else { return }
        let shard = world.diary.shard(of: room)
        let voters = world.members.filter {
            $0.node?.voters(of: shard).contains($0.number) == true
        }
        let followers = voters.filter { $0.node?.store.leadership.leads(shard) == false }
        guard voters.count >= 3, let member = world.pick(followers) else { return }
        let clone = world.isDrawn(2) ? SimulatedClone(of: member) : nil
        let copy = clone?.disk ?? member.disk.copy()
        let what = "the \(clone == nil ? "snapshot" : "clone") of node \(member.number)"
        world.trace.note("\(what) is made")
        requireService(on: world.members, in: room, beside: what)
        if clone?.hasBeenReady == true { world.verdict.fail(.recovery, "\(what) serves alone") }

        member.kill()
        member.isCorrupt = true
        world.replicas.wiped(member.number)
        world.holdings?.reverted(member.number)
        if let clone {
            clone.takeOver()
            pass(ms: 5_000) { clone.hasStopped }
            clone.kill()
        }
        member.disk.revert(to: copy)
        member.boot()
        requireService(on: world.members.filter { $0 !== member }, in: room, beside: what)
        guard pass(ms: 120_000, until: { world.isWhole && world.isLevel }) else {
            explain()
            _ = fail("node \(member.number) does not recover from \(what)")
            return
        }
        world.marks.reach(clone == nil ? .revertedNodeRecovered : .cloneRecovered)
    }

    /// Sends for ten seconds. Then the first try must succeed on each of these nodes.
    private func requireService(
        on served: [SimulatedMember], in room: ConversationID, beside trouble: String
    ) {
        let endMs = world.nowMs + graceMs
        while world.nowMs < endMs, world.verdict.violation == nil {
            if let member = world.pick(served) { send(to: room, on: member) { _ in } }
            pass(ms: min(1_000, endMs - world.nowMs)) { false }
        }
        for member in served where world.verdict.violation == nil {
            let outcome = Mutex<SimulatedWorld.Outcome<CommandResult>?>(nil)
            send(to: room, on: member) { result in outcome.withLock { $0 = result } }
            pass(ms: 6_000) { outcome.withLock { $0 != nil } }
            if case .sent = outcome.withLock({ $0?.value }) { continue }
            explain()
            world.verdict.fail(
                .progress,
                "node \(member.number) serves nobody beside \(trouble): "
                    + "\(outcome.withLock { $0 ?? .silence })")
        }
    }

    /// The ten seconds of a server, whose ticks take 50 ms and whose channels die in 3 s.
    private var graceMs: UInt64 {
        let timeoutMs = NetworkProfile().timeoutNanoseconds / 1_000_000
        return 200 * UInt64(world.options.tickMs) + max(timeoutMs, 3_000) - 3_000
    }

    /// Returns the members that must go on serving.
    private func strike(
        _ sickness: Sickness, _ sick: SimulatedMember, beside other: SimulatedMember
    ) -> [SimulatedMember] {
        switch sickness {
        case .hangingDisk:
            sick.machine?.stallDisk(until: world.clock.monotonicNanoseconds() + 600_000_000_000)
            return world.members.filter { $0 !== sick }
        case .brokenLink:
            world.network.cut(from: sick.number, to: other.number, isTimely: true)
            world.network.cut(from: other.number, to: sick.number, isTimely: true)
            return world.members
        case .oneWayLink: world.network.cut(from: sick.number, to: other.number, isTimely: true)
        case .slowLink:
            world.network.slow(from: sick.number, to: other.number, nanoseconds: 2_000_000_000)
        }
        return world.members.filter { $0 !== sick && $0 !== other }
    }

    private func send(
        to room: ConversationID, on member: SimulatedMember,
        done: @escaping @Sendable (SimulatedWorld.Outcome<CommandResult>) -> Void
    ) {
        let request = MessageRequest.send(
            .conversation(room), cid: world.messageID(ofRequest: world.nextRequestNumber()),
            content: MessageContent(text: "who is sick?"))
        let writer = world.diary.people[0]
        world.call(
            member, { $0.changes.submit(.message(request), by: writer, answer: $1) }, done: done)
    }
}
