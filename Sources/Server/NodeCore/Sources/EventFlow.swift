package import ChatModel
package import RaftCore
package import Replication
package import ShardStore

#if PlantedBugs
    import Bytes
#endif

/// Whoever tells this node's sockets.
package protocol EventAudience: AnyObject {
    func onlineUsers() -> [UserID]
    func publish(_ events: [Event])
    /// Tells the node's workers of events that no replica here will apply.
    func noteRemote(_ events: [Event])
    func note(turn: Turn, of shard: ShardID)
    func type(
        _ conversation: ConversationID, _ user: UserID, _ thread: EntrySequence?,
        _ audience: Audience?)
    /// Events are lost.
    func noteMissed()
    func recheckAllWatches()
}

/// Tells each entry of a shard once and in order, whether this node applied it or a source did.
///
/// An entry's index is the same on all nodes. So a node that changes its source asks for what lies
/// behind the last index that it has told, and the new source's backlog has it. While a replica
/// arrives or leaves, entries come both ways, and the first to come is told.
// Confined to the live lane.
package final class EventFlow: @unchecked Sendable {
    private struct Line {
        var backlog: EventBacklog
        var toldIndex: LogIndex
        var toldTurn: Turn
        var toldMs: Milliseconds = 0

        init(behind entry: AppliedEntry) {
            (backlog, toldIndex, toldTurn) = (EventBacklog(behind: entry), entry.index, entry.turn)
        }
    }

    package weak var audience: (any EventAudience)?
    package let sources: Sources
    package let subscribers: Subscribers
    private let store: ShardStore
    private let innerTimes: InnerTimes
    /// By the numbers of their shards.
    private var lines: [Line] = []
    /// No backlog is kept until some node lacks some shard.
    private var keepsBacklog = false
    private var second = 0
    private var hasMissed = false

    package init(
        sources: Sources, subscribers: Subscribers, store: ShardStore, innerTimes: InnerTimes
    ) {
        self.sources = sources
        self.subscribers = subscribers
        self.store = store
        self.innerTimes = innerTimes
        sources.flow = self
        subscribers.flow = self
    }

    var onlineUsers: [UserID] { audience?.onlineUsers() ?? [] }

    /// A shard that is new here begins at index 0, which for the child of a split is its birth.
    private func place(of shard: ShardID) -> Int {
        while lines.count <= shard {
            lines.append(Line(behind: AppliedEntry(shard: ShardID(lines.count))))
        }
        return Int(shard)
    }

    private func line(of shard: ShardID) -> Line {
        let place = place(of: shard)
        return lines[place]
    }

    /// The index of the last entry whose events this node has published.
    package func toldIndex(of shard: ShardID) -> LogIndex { line(of: shard).toldIndex }

    func newestEntry(of shard: ShardID) -> AppliedEntry { line(of: shard).backlog.newest }

    /// What a new subscriber has missed; nil if that is not known any more.
    func entries(of shard: ShardID, after index: LogIndex) -> [AppliedEntry]? {
        keepsBacklog = true
        return line(of: shard).backlog.entries(after: index)
    }

    // MARK: This node's replicas

    /// Says where a shard stands at the start.
    package func begin(behind entry: AppliedEntry) {
        let place = place(of: entry.shard)
        lines[place] = Line(behind: entry)
        audience?.note(turn: entry.turn, of: entry.shard)
    }

    /// Publishes an entry that was applied here, and keeps it for nodes that lack its shard.
    package func take(local entry: AppliedEntry, commandBytes: Int, isSplit: Bool) {
        guard keepsBacklog else {
            audience?.publish(entry.events)
            return begin(behind: entry)
        }
        let place = place(of: entry.shard)
        let isNext = lines[place].toldIndex == lines[place].backlog.newest.index
        lines[place].backlog.append(entry, commandBytes: commandBytes, second: second)
        subscribers.pass(entry, isForAll: isSplit)
        if isNext, entry.index > lines[place].toldIndex {
            tell(entry, entry.events)
        } else {
            catchUp(entry.shard)
            audience?.publish(entry.events.filter { !$0.isForSockets })
        }
        trim(place)
    }

    /// A snapshot has replaced a shard's rows, or they are gone.
    package func noteReplaced(upTo entry: AppliedEntry) {
        let place = place(of: entry.shard)
        lines[place].backlog = EventBacklog(behind: entry)
        subscribers.dismiss(entry.shard)
        catchUp(entry.shard)
    }

    /// Tells what the replica here is ahead of the sockets.
    private func catchUp(_ shard: ShardID) {
        let line = line(of: shard)
        guard line.backlog.newest.index > line.toldIndex else { return }
        if let entries = line.backlog.entries(after: line.toldIndex) {
            for entry in entries { tell(entry, entry.events.filter(\.isForSockets)) }
        } else if !store.owners.remote.contains(shard) {
            hasMissed = true
            tell(line.backlog.newest, [])
        }
    }

    private func tell(_ entry: AppliedEntry, _ events: [Event]) {
        // A child's turn would claim its parent's last entries, which may still be on their way.
        if toldIndex(of: entry.shard) == 0,
            let birth = store.owners.map.splits.first(where: { $0.child == entry.shard }),
            line(of: birth.parent).toldTurn < birth.turn
        {
            hasMissed = true
        }
        announceMissed()
        lines[Int(entry.shard)].toldIndex = entry.index
        lines[Int(entry.shard)].toldTurn = entry.turn
        lines[Int(entry.shard)].toldMs = entry.innerMs
        audience?.publish(events)
        audience?.note(turn: entry.turn, of: entry.shard)
    }

    /// One word covers all shards that have a new source at once.
    private func announceMissed() {
        if exchange(&hasMissed, with: false) { audience?.noteMissed() }
    }

    // MARK: Sources

    func noteSource(hasGap: Bool, wasDown: Bool) {
        #if PlantedBugs
            if PlantedBug.switchWithoutMissed.isOn { return }
        #endif
        if hasGap || wasDown { hasMissed = true }
    }

    func noteTime(of entry: AppliedEntry) { innerTimes.note(entry.innerMs, of: entry.shard) }

    func take(remote entry: AppliedEntry) {
        guard entry.index > toldIndex(of: entry.shard) else { return }
        let hasRows =
            !store.owners.vacant.contains(entry.shard) && store.owners.map.all.contains(entry.shard)
        if !hasRows { audience?.noteRemote(entry.events) }
        tell(entry, hasRows ? entry.events.filter(\.isForSockets) : entry.events)
        if hasRows { catchUp(entry.shard) }
    }

    /// Follows which shards are remote.
    package func steer() {
        let remote = store.owners.remote
        if !remote.isEmpty || !store.cluster.map.hasLearners { keepsBacklog = true }
        guard keepsBacklog else { return }
        for shard in remote.sorted() { subscribers.dismiss(shard) }
        for shard in lines.indices { catchUp(ShardID(shard)) }
        sources.steer()
    }

    /// The channel to a node has opened or closed.
    package func noteChannel(to node: NodeNumber) {
        subscribers.close(node)
        sources.close(node)
    }

    // MARK: Time

    /// The switchboard calls it each second.
    package func tick() {
        steer()
        subscribers.tick()
        guard keepsBacklog else { return }
        second += 1
        sources.tick()
        for place in lines.indices { trim(place) }
        let told = lines.map { (ms: $0.toldMs, index: $0.toldIndex) }
        store.runCompletion { [store] in
            for (shard, told) in zip(ShardID(0)..., told) {
                store.note(timeMs: told.ms, of: shard, at: told.index)
            }
        }
    }

    private func trim(_ place: Int) {
        let bytesMax = SourceLimits.backlogBytesMax / lines.count
        lines[place].backlog.trim(before: second - SourceLimits.backlogSeconds, bytesMax: bytesMax)
    }

    /// Sends what this turn has to say to other nodes.
    package func flush() {
        announceMissed()
        sources.flush()
        subscribers.flush()
    }

    /// Closes the links to sources and subscribers.
    package func stop() {
        sources.stop()
        subscribers.close(nil)
    }
}
