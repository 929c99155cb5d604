import ChatEngine
package import ChatModel
package import Platform
package import Replication
package import ShardStore

/// Gives each remote shard a *source*: a near node that has it. The shard's commands and reads go
/// there, and their answers come back in one stream with its events. So a socket hears the same
/// order as if the shard were applied here.
// Confined to the live lane.
package final class Sources: @unchecked Sendable {
    private struct Choice {
        var node: NodeNumber?
        var isSubscribed = false
        /// When the shard last lost its source.
        var orphanedMs: Milliseconds
        var avoided: [NodeNumber: Milliseconds] = [:]
    }

    weak var flow: EventFlow?
    private let store: ShardStore
    private let clock: any Clock
    private let random: any RandomSource
    private var choices: [ShardID: Choice] = [:]
    private var links: [NodeNumber: SourceLink] = [:] {
        didSet { orderedLinks = links.values.sorted { $0.end.node < $1.end.node } }
    }
    private var orderedLinks: [SourceLink] = []
    /// The store bounds their bytes.
    private var waitingCommands: [(command: RemoteCommand, sinceMs: Milliseconds)] = []
    private var waitingSlots: Set<Slot> = []
    private var waitingCalls: [SourceLink.Call] = []
    private var down: Set<ShardID> = []
    private var isRetryDue = false
    private var isStopped = false

    package init(store: ShardStore, clock: any Clock, random: any RandomSource) {
        self.store = store
        self.clock = clock
        self.random = random
    }

    private var nowMs: Milliseconds { clock.monotonicNanoseconds() / 1_000_000 }

    // MARK: Choosing

    /// Follows which shards are remote, and who has them. A source stays for as long as it serves.
    func steer() {
        let (remote, cluster) = (store.owners.remote, store.cluster)
        if isStopped || remote.isEmpty && choices.isEmpty { return }
        for shard in choices.keys.sorted() where !remote.contains(shard) {
            unsubscribe(shard)
            choices[shard] = nil
            down.remove(shard)
        }
        let health = cluster.health
        for shard in remote.sorted() {
            let choice = choices[shard] ?? Choice(orphanedMs: nowMs)
            choices[shard] = choice
            let all = cluster.sources(of: shard).filter { nowMs >= choice.avoided[$0] ?? 0 }
            let ready = all.filter(cluster.isReady)
            let fit =
                [ready.filter { health[$0]?.takesWrites != false }, ready].first { !$0.isEmpty }
                ?? all
            if let node = choice.node, fit.contains(node) { continue }
            unsubscribe(shard)
            if let node = nearest(among: fit, for: shard) { subscribe(shard, at: node) }
        }
        isRetryDue = true
    }

    /// Among equally near nodes, the leader saves commands and barriers a hop.
    private func nearest(among nodes: [NodeNumber], for shard: ShardID) -> NodeNumber? {
        let (map, own) = (store.cluster.map, store.cluster.node)
        let (site, leader) = (
            map.site(of: own), map.layout?.leaders.dropFirst(Int(shard)).first?.node
        )
        func distance(_ node: NodeNumber) -> Int {
            let other = map.site(of: node)
            let stays = map.isHolder(node, ofShard: shard, in: store.owners.map)
            return [stays, other.region == site.region, other.zone == site.zone, node == leader]
                .reduce(0) { 2 * $0 + ($1 ? 0 : 1) }
        }
        return Placement.rank(nodes, seed: UInt64(own) << 32 | UInt64(shard)).min {
            distance($0) < distance($1)
        }
    }

    private func subscribe(_ shard: ShardID, at node: NodeNumber) {
        guard let flow else { return }
        if links[node] == nil {
            links[node] = SourceLink(
                SourceLinkEnd(id: random.word(), to: node, over: store.cluster))
            links[node]?.end.say(.users(flow.onlineUsers, areOnline: true))
        }
        choices[shard]?.node = node
        links[node]?.end.say(.subscribe(shard, after: flow.toldIndex(of: shard)))
    }

    private func unsubscribe(_ shard: ShardID, hasFailed: Bool = false) {
        guard var choice = choices[shard], let node = choice.node.take() else { return }
        links[node]?.end.say(.unsubscribe(shard))
        if exchange(&choice.isSubscribed, with: false) { choice.orphanedMs = nowMs }
        if hasFailed { choice.avoided[node] = nowMs + SourceLimits.avoidMs }
        choices[shard] = choice
    }

    /// Ends the link to a node, on which frames may be lost. Its reads begin again.
    func close(_ node: NodeNumber) {
        guard let link = links.removeValue(forKey: node) else { return }
        link.end.close()
        for (shard, choice) in choices where choice.node == node {
            unsubscribe(shard, hasFailed: true)
        }
        link.giveUp(before: .max, with: isStopped ? .stopping : .slotMoved)
        steer()
    }

    private func link(for shard: ShardID) -> SourceLink? {
        guard let choice = choices[shard], choice.isSubscribed else { return nil }
        return choice.node.flatMap { links[$0] }
    }

    // MARK: Asking

    /// Tells all sources whether a user is online here.
    package func note(_ user: UserID, isOnline: Bool) {
        if links.isEmpty { return }
        for link in orderedLinks { link.end.say(.users([user], areOnline: isOnline)) }
    }

    /// A command waits while an earlier one of its slot waits, or is on its way to another source.
    package func send(_ command: RemoteCommand, sinceMs: Milliseconds? = nil) {
        let (slot, nowMs) = (command.slot, nowMs)
        let shard = store.owners.shard(of: slot)
        if let link = link(for: shard), !waitingSlots.contains(slot),
            links.values.allSatisfy({ $0 === link || $0.slots[slot] == nil })
        {
            return link.send(command, of: shard, nowMs: nowMs)
        }
        if let error = refusal(of: shard, sinceMs: sinceMs ?? nowMs) {
            return command.answer(.failure(error))
        }
        waitingCommands.append((command, sinceMs ?? nowMs))
        waitingSlots.insert(slot)
    }

    /// Divides a request among the sources of its shards.
    func send(_ call: SourceLink.Call) {
        if case .rows(_, isFirst: false) = call.request.body {
            let shard = call.request.shards[0].shard
            guard
                let link = links.values.first(where: { $0.pins[call.read]?.contains(shard) == true }
                )
            else { return call.fail(.slotMoved) }
            return link.send(call)
        }
        var part = call
        for link in orderedLinks {
            part.request.shards = call.request.shards.filter { self.link(for: $0.shard) === link }
            if !part.request.shards.isEmpty { link.send(part) }
        }
        for version in call.request.shards where link(for: version.shard) == nil {
            part.request.shards = [version]
            if let error = refusal(of: version.shard, sinceMs: call.sinceMs) {
                part.fail(error)
            } else {
                waitingCalls.append(part)
            }
        }
    }

    /// Why there is no use in waiting for a shard's source.
    private func refusal(of shard: ShardID, sinceMs: Milliseconds) -> ServiceError? {
        if isStopped { return .stopping }
        if down.contains(shard) || nowMs >= sinceMs + SourceLimits.callMsMax { return .shardIsDown }
        return store.owners.remote.contains(shard) ? nil : .slotMoved
    }

    func release(_ read: UInt64) { for link in orderedLinks { link.release(read) } }

    // MARK: Hearing

    /// Handles a source's frame, unless it belongs to an earlier link.
    package func take(_ frame: SourceFrame<NoteFromSource>, from node: NodeNumber) {
        guard let link = links[node], link.end.id == frame.link, link.end.accepts(frame.number)
        else { return }
        // A command that came too late is tried again within its answer, by the shard's new time.
        for case .applied(let entry) in frame.notes { flow?.noteTime(of: entry) }
        for note in frame.notes {
            switch note {
            case .subscribed(let shard, let hasGap):
                guard choices[shard]?.node == node else { break }
                choices[shard]?.isSubscribed = true
                isRetryDue = true
                flow?.noteSource(hasGap: hasGap, wasDown: down.remove(shard) != nil)
            case .unsubscribed(let shard):
                guard choices[shard]?.node == node else { break }
                unsubscribe(shard, hasFailed: true)
                steer()
            case .applied(let entry):
                if self.link(for: entry.shard) === link { flow?.take(remote: entry) }
            case .typing(let id, let user, let audience, let thread):
                flow?.audience?.type(id, user, thread, audience)
            case .result(let number, let result): link.finish(command: number, result)
            case .reply(let number, let reply): link.finish(call: number, reply)
            }
        }
        if waitingSlots.contains(where: isFree) { isRetryDue = true }
    }

    private func isFree(_ slot: Slot) -> Bool {
        link(for: store.owners.shard(of: slot)) != nil
            && links.values.allSatisfy { $0.slots[slot] == nil }
    }

    // MARK: Time

    /// The switchboard calls it each second.
    func tick() {
        steer()
        for link in orderedLinks {
            let node = link.end.node
            link.end.tick(patience: SourceLimits.silentSecondsMax)
            link.giveUp(before: nowMs - min(nowMs, SourceLimits.callMsMax), with: .overloaded)
            // What waits at a hanging disk would hold up the commands behind it.
            if !choices.values.contains(where: { $0.node == node }),
                link.isIdle || store.cluster.health[node]?.disk == .hanging
            {
                close(node)
            }
        }
        let orphans = choices.filter {
            !$1.isSubscribed && nowMs >= $1.orphanedMs + SourceLimits.orphanMsMax
        }.keys
        guard !down.isSuperset(of: orphans) else { return }
        down.formUnion(orphans)
        // A block may have been acknowledged there of which this node has not heard.
        flow?.audience?.recheckAllWatches()
    }

    /// Sends what this turn has to say.
    func flush() {
        if exchange(&isRetryDue, with: false) {
            waitingSlots = []
            for (command, sinceMs) in exchange(&waitingCommands, with: []) {
                send(command, sinceMs: sinceMs)
            }
            for call in exchange(&waitingCalls, with: []) { send(call) }
        }
        for link in orderedLinks {
            link.sendDueCommands()
            link.end.flush()
            if link.end.isBroken { close(link.end.node) }
        }
        if isRetryDue { flush() }
    }

    /// Answers all that waits.
    func stop() {
        (isStopped, isRetryDue) = (true, true)
        for node in links.keys.sorted() { close(node) }
        flush()
    }
}
