import ChatEngine
import ChatModel
import ChatNode
import ClusterControl
import Session
import Synchronization

// What every node shows in the end.
extension SimulationRun {
    /// Reads every conversation and every feed from every node.
    func readEverything() {
        for member in world.members {
            logs = []
            for room in town.rooms {
                guard let reader = town.people.first(where: room.residents.contains) else {
                    continue
                }
                guard let entries = entries(of: room, as: reader, on: member) else { return }
                // Clocks of leaders may differ, and people see no time go back for that.
                let nowMs = world.clock.wallMilliseconds() + 60_000
                world.history.finish(
                    room.id, entries, founders: room.founders, nowMs: nowMs,
                    on: "node \(member.number)")
                readAsGuest(room, entries, on: member)
                readThreads(room, entries, as: reader, on: member)
                checkClients(room, head: entries.last?.seq ?? 0)
                logs.append(WholeLog(room: room, entries: entries))
                if world.verdict.violation != nil { return }
            }
            readFeeds(member)
            checkStrangers(member)
        }
    }

    /// Runs the world until a read from the person's first device ends; nil when the run failed.
    func read<Value: Sendable>(
        _ what: String, as person: UserID, on member: SimulatedMember,
        _ start: (WholeReads, @escaping WholeReads.Done<Value>) -> Void
    ) -> Value? {
        guard let device = town.devices.first(where: { $0.identity.user == person }) else {
            preconditionFailure("every person has a device")
        }
        return read(what, as: device.identity, on: member, start)
    }

    func read<Value: Sendable>(
        _ what: String, as identity: Identity, on member: SimulatedMember,
        _ start: (WholeReads, @escaping WholeReads.Done<Value>) -> Void
    ) -> Value? {
        let person = identity.user
        let result = Mutex<Value?>(nil)
        start(WholeReads(world: world, member: member, identity: identity)) { value in
            result.withLock { $0 = value }
        }
        if !pass(ms: 60_000, until: { result.withLock { $0 != nil } }) {
            world.verdict.fail(.liveness, "node \(member.number) does not give \(person) \(what)")
        }
        return world.verdict.violation == nil ? result.withLock { $0 } : nil
    }

    func entries(of room: Town.Room, as person: UserID, on member: SimulatedMember) -> [Entry]? {
        read("a conversation", as: person, on: member) { $0.entries(of: room.id, done: $1) }
    }

    /// All nodes come to the same rows, and those of different partitions agree.
    func checkRows() {
        guard
            settle(
                ms: world.moves == nil ? 60_000 : 300_000,
                until: {
                    // The later checks read rows, which may wake a tree's compaction lane.
                    world.isLevel && world.splitter.isAtRest && world.moves?.isAtRest != false
                        && world.holdings?.problem == nil
                })
        else {
            explain()
            if let problem = world.holdings?.problem { world.verdict.fail(.holders, problem) }
            return world.verdict.fail(.liveness, "the nodes do not come to the same index")
        }
        world.compareRows()
        for member in world.members {
            guard let row = try? member.rows?.cluster.misplacedTableRow() else { continue }
            world.verdict.fail(.ownership, "node \(member.number): \(row)")
        }
        checkMaps()
        guard settle(ms: 60_000, until: { world.feedProblem(of: town.people) == nil }) else {
            let problem = world.feedProblem(of: town.people) ?? ""
            return world.verdict.fail(.streams, problem)
        }
    }

    /// All nodes have applied the same, so they go by the same map.
    private func checkMaps() {
        for member in world.members {
            if let map = member.node?.reports.clusterMap {
                world.ownership.goes(member.number, by: map)
            }
        }
        world.ownership.finish(world.members.map(\.number))
    }

    /// Like ``pass(ms:until:)``, for conditions that are dear to ask.
    func settle(ms: UInt64, until condition: () -> Bool) -> Bool {
        for _ in 0..<(ms / 500) {
            if condition() || world.verdict.violation != nil { return true }
            let next = world.nowMs + 500
            pass(ms: 600) { [world] in world.nowMs >= next }
        }
        return condition()
    }

    private func checkClients(_ room: Town.Room, head: EntrySequence) {
        for client in clients where room.residents.contains(client.user) {
            let whole = client.session.whole(room.id)
            if whole != head {
                world.verdict.fail(
                    .streams,
                    "client \(client.index) has \(room.id) up to seq \(whole) after "
                        + "its last pings, the log ends at \(head)")
            }
        }
    }

    /// Each person's list shows the rooms they belong to, at their heads, and no others.
    private func readFeeds(_ member: SimulatedMember) {
        for person in town.people {
            let feed = read("the list of changes", as: person, on: member) { $0.feed(done: $1) }
            guard let feed else { return }
            for log in logs where log.room.founders.contains(person) {
                check(feed.last { $0.conversation == log.room.id }, log, of: person, on: member)
            }
        }
    }

    /// Who was put out of a room sees nothing of those they share no other room with, though these
    /// are online.
    private func checkStrangers(_ member: SimulatedMember) {
        for log in logs {
            guard let guest = log.room.guest, !log.hasMember(guest) else { continue }
            let strangers = log.room.founders.filter { person in
                person != guest && !logs.contains { $0.hasMember(person) && $0.hasMember(guest) }
            }
            if strangers.isEmpty { continue }
            let views = read("the presence of others", as: guest, on: member) {
                $0.presence(of: strangers, done: $1)
            }
            for view in views ?? [] where view.isRevealing {
                world.verdict.fail(
                    .membership,
                    "node \(member.number) shows \(view.user) to \(guest), who was "
                        + "put out of \(log.room.id)")
            }
        }
    }

    private func check(
        _ view: ChangedView?, _ log: WholeLog, of person: UserID, on member: SimulatedMember
    ) {
        guard let last = log.entries.last else { return }
        if !log.hasMember(person) {
            if let view, !view.hasLeft {
                world.verdict.fail(
                    .streams,
                    "node \(member.number) lists \(last.conversation) for \(person), "
                        + "who was put out of it")
            }
            return
        }
        if view?.hasLeft != false || view?.head != last.seq {
            world.verdict.fail(
                .streams,
                "node \(member.number) lists \(last.conversation) for \(person) up to "
                    + "seq \(view?.head ?? 0), the log ends at \(last.seq)")
        }
        if let view { checkUnread(view, log, of: person, on: member) }
    }
}
