import ChatEngine
import ChatModel
import ChatNode
import ClusterControl
import NodeFeatures
import Routing
import Session
import ShardStore
import Synchronization
import WireProtocol

// What only a cluster without learners goes through.
extension SimulationRun {
    private var checksHolders: Bool { !world.options.hasLearners && world.verdict.violation == nil }

    func setLearners(_ hasLearners: Bool) {
        guard checksHolders else { return }
        var change = PlacementChange()
        change.hasLearners = hasLearners
        world.trace.note("an operator turns learners \(hasLearners ? "on" : "off")")
        insist("set the learners", on: world.members[0]) { [change] in
            $0.placements.change(change, answer: $1)
        }
    }

    /// Every node gives each person the lists and pages that the model gives.
    func compareWithModel() {
        for member in world.members where checksHolders {
            for identity in town.devices.prefix(town.people.count).map(\.identity) {
                let user = identity.user
                compare("the changes of \(user)", on: member) { node, answer in
                    node.ports.sockets.changes(since: .start, after: nil, for: identity) {
                        answer($0.map(\.changed))
                    }
                } model: {
                    try $0.feeds.changes(for: user, since: .start).changed
                }
                for haveLeft in [false, true] { compareList(of: identity, haveLeft, on: member) }
                for room in town.rooms where room.residents.contains(user) {
                    compare("the newest page of \(room.id) for \(user)", on: member) {
                        $0.conversations.page(
                            room.id, .newest, limit: 10, for: identity, answer: $1)
                    } model: {
                        try $0.page(of: room.id, asker: user, limit: 10)
                    }
                }
            }
        }
    }

    private func compareList(of identity: Identity, _ haveLeft: Bool, on member: SimulatedMember) {
        var next: String?
        repeat {
            let cursor = next
            let page = compare("the list of \(identity.user)", on: member) {
                $0.routes.call(
                    ConversationCalls.listConversations, (haveLeft, cursor, 2), by: identity,
                    answer: $1)
            } model: {
                try $0.list.conversations(
                    of: identity.user, cursor: cursor, limit: 2, haveLeft: haveLeft)
            }
            next = page?.cursor
        } while next != nil
    }

    @discardableResult
    private func compare<Value: Equatable & Sendable>(
        _ what: String, on member: SimulatedMember,
        _ ask: @escaping @Sendable (ChatNode, @escaping Answer<Value>) -> Void,
        model: (ChatQueries<ModelRows>) throws -> Value?
    ) -> Value? {
        guard let found = insist("read \(what)", on: member, ask), let due = askModel(what, model)
        else { return nil }
        if found == due { return found }
        explain()
        world.verdict.fail(
            .holders, "node \(member.number) gives \(what) as \(found), the model as \(due)")
        return nil
    }

    /// Waits until the trees can be read; nil when the run has failed.
    private func askModel<Value>(_ what: String, _ read: (ChatQueries<ModelRows>) throws -> Value?)
        -> Value?
    {
        var result: Result<Value?, any Error> = .success(nil)
        for _ in 0..<600 where world.verdict.violation == nil {
            result = Result { try world.serving.first?.rows.flatMap(read) }
            if let value = try? result.get() { return value }
            pass(ms: 100) { false }
        }
        _ = fail("the model does not give \(what): \(result)")
        return nil
    }

    /// The holders of an album's shard stop. Other conversations go on, and no file is given up.
    /// By now, every file that is kept is also shown.
    func stopHolders() {
        guard checksHolders, let album = world.pick(world.album.rooms),
            settle(ms: 30_000, until: { world.isWhole }),
            let map = world.members[0].node?.store.cluster.map,
            let stopped = map.replicaSet(at: album.slot).map(map.dispensableNodes),
            let kept = askModel("the files' fates", world.files.keptFiles)
        else { return }
        world.trace.note("the holders \(stopped) of shard \(world.map.shard(of: album.slot)) stop")
        for member in world.members where stopped.contains(member.number) { member.kill() }
        pass(ms: 40_000) { false }
        for room in town.rooms {
            guard let voters = map.replicaSet(at: room.id.slot)?.voters,
                voters.count(where: stopped.contains) < 2, let member = world.pick(world.serving)
            else { continue }
            _ = entries(of: room, as: room.residents[0], on: member)
            clients.first { room.residents.contains($0.user) }?.send(to: room)
        }
        for client in clients {
            client.readLists()
            for room in client.rooms { client.readNewest(room, limit: 1) }
        }
        pass(ms: SimulatedWorld.callTimeoutMs) { false }
        if !pass(ms: 60_000, until: { clients.allSatisfy(\.pending.isEmpty) })
            || world.serving.isEmpty
        {
            explain()
            _ = fail("without the nodes \(stopped), shards that have a majority take no message")
        }
        for member in world.members { member.boot() }
        pass(ms: 120_000) { world.members.allSatisfy(\.isServing) }
        checkRows()
        guard let still = askModel("the files' fates", world.files.keptFiles),
            let blob = kept.keys.sorted().first(where: { still[$0] != kept[$0] })
        else { return }
        world.verdict.fail(
            .files, "a message shows \(blob), but it was condemned while \(stopped) were down")
    }

    /// A node hears no source while a message is sent: once within the sources' backlog, and
    /// once beyond. Its socket must learn of both, although no later message reveals the hole.
    func silenceSources() {
        let home = world.members[0]
        guard checksHolders, let reader = newcomer("listener", on: home),
            let writer = newcomer("speaker", on: home)?.identity
        else { return }
        func write(on member: SimulatedMember) -> Sent? {
            submit(
                .send(MessageContent(text: "unheard")), to: .user(reader.identity.user), by: writer,
                on: member)
        }
        guard let room = write(on: home)?.conversation else { return }
        let shard = world.map.shard(of: room.slot)
        guard let deaf = world.pick(world.serving.filter { !$0.isHolder(of: shard) }),
            let holder = world.serving.first(where: { $0.isHolder(of: shard) })
        else { return }
        let heard = Atomic<EntrySequence>(0)
        let socket = PlainSocket(to: deaf, token: reader.token) { frame in
            switch frame {
            case .entry(let entry): heard.max(entry.seq, ordering: .relaxed)
            case .gap(_, let head): heard.max(head, ordering: .relaxed)
            default: break
            }
        }
        func ping(until condition: () -> Bool, times: Int) {
            for _ in 0..<times where !pass(ms: 2_000, until: condition) { socket?.transmit(.ping) }
            pass(ms: 2_000, until: condition)
        }
        for silentMs: UInt64 in [2_000, 15_000] {
            ping(until: { false }, times: 2)
            world.trace.note("node \(deaf.number) hears no source for \(silentMs) ms")
            world.deafNode = deaf.number
            let seq = write(on: holder)?.seq ?? 0
            pass(ms: silentMs) { false }
            world.deafNode = nil
            ping(until: { heard.load(ordering: .relaxed) >= seq }, times: 15)
            guard socket?.isOpen == true, heard.load(ordering: .relaxed) < seq else { continue }
            world.verdict.fail(
                .streams,
                "a socket on node \(deaf.number) never hears of seq \(seq) of \(room), after the "
                    + "sources of shard \(shard) were silent for \(silentMs) ms")
        }
        socket?.close()
    }

    /// Exactly the holders have each shard, at times after all nodes had all of them again.
    func checkHolders() {
        guard checksHolders else { return }
        if world.isDrawn(4) {
            setLearners(true)
            checkRows()
            world.marks.reach(.learnersReturned)
            setLearners(false)
        }
        checkRows()
        for member in world.members {
            do {
                if let store = member.node?.store { try world.holdings?.checkLeftovers(in: store) }
            } catch {
                if !member.isUnsound { _ = fail("node \(member.number) cannot read: \(error)") }
            }
        }
    }
}
