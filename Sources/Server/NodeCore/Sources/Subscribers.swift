import Bytes
package import ChatEngine
package import ChatModel
import RaftCore
package import Replication
package import ShardStore

/// Serves the nodes that have this one as a source; see ``Sources``.
// Confined to the live lane.
package final class Subscribers: @unchecked Sendable {
    /// Answers a question of the search for some shards.
    package typealias Search =
        @Sendable (QuestionKind, [UInt8], [ShardVersion], Asker, @escaping Answer<[UInt8]>) -> Void

    // Confined to the live lane.
    private final class Subscriber: @unchecked Sendable {
        var end: SourceLinkEnd<NoteFromSource>
        /// The users with a socket there.
        var online: Set<UserID> = []
        /// Its shards, each with the last entry of which it has heard.
        var shards: [ShardID: LogIndex] = [:]
        /// The snapshots of its reads.
        var pins: [UInt64: [ShardID: (rows: ClusterRows, splits: [Split])]] = [:]

        init(_ end: SourceLinkEnd<NoteFromSource>) { self.end = end }
    }

    weak var flow: EventFlow?
    /// Set once, before anything runs.
    package var search: Search?
    private let shards: Shards
    private let store: ShardStore
    private let smallGroupMembers: Int
    private var subscribers: [Subscriber] = []

    package init(shards: Shards, store: ShardStore, smallGroupMembers: Int) {
        self.shards = shards
        self.store = store
        self.smallGroupMembers = smallGroupMembers
    }

    /// Handles a subscriber's frame, which may begin a new link.
    package func take(_ frame: SourceFrame<NoteToSource>, from node: NodeNumber) {
        if !subscribers.contains(where: { $0.end.node == node && $0.end.id == frame.link }) {
            let end = SourceLinkEnd<NoteFromSource>(id: frame.link, to: node, over: store.cluster)
            guard frame.number == 0, !shards.isStopping else { return end.close() }
            close(node)
            subscribers.append(Subscriber(end))
        }
        guard let subscriber = subscribers.first(where: { $0.end.node == node }),
            subscriber.end.accepts(frame.number)
        else { return }
        for note in frame.notes {
            switch note {
            case .subscribe(let shard, let index): subscribe(subscriber, to: shard, after: index)
            case .unsubscribe(let shard): subscriber.shards[shard] = nil
            case .users(let users, areOnline: true): subscriber.online.formUnion(users)
            case .users(let users, areOnline: false): subscriber.online.subtract(users)
            case .command(let number, let slot, let bytes):
                submit(bytes, for: slot, number, of: subscriber)
            case .request(let number, let read, let user, let request):
                serve(request, read, for: user.map(Asker.user) ?? .node, of: subscriber) {
                    [shards] reply in
                    shards.live.runCompletion { subscriber.end.say(.reply(number: number, reply)) }
                }
            case .release(let read): subscriber.pins[read] = nil
            }
        }
    }

    /// Ends the link of a node, or of all.
    func close(_ node: NodeNumber?) {
        for subscriber in subscribers where subscriber.end.node == node ?? subscriber.end.node {
            subscriber.end.close()
            subscriber.pins = [:]
            subscribers.removeAll { $0 === subscriber }
        }
    }

    // MARK: Events

    private func subscribe(_ subscriber: Subscriber, to shard: ShardID, after index: LogIndex) {
        guard let flow, shards.map.soleKind(of: shard) == .conversations,
            !store.owners.remote.contains(shard)
        else { return subscriber.end.say(.unsubscribed(shard)) }
        let missed = flow.entries(of: shard, after: index)
        subscriber.shards[shard] = 0
        subscriber.end.say(.subscribed(shard, hasGap: missed == nil))
        for entry in missed ?? [] { pass(entry, to: subscriber) }
    }

    /// Sends the subscribers of a shard to look for a source again.
    func dismiss(_ shard: ShardID) {
        for subscriber in subscribers where subscriber.shards.removeValue(forKey: shard) != nil {
            subscriber.end.say(.unsubscribed(shard))
        }
    }

    /// - Parameter isForAll: those hear of the entry, too, whom none of its events concerns.
    func pass(_ entry: AppliedEntry, isForAll: Bool) {
        for subscriber in subscribers where subscriber.shards[entry.shard] != nil {
            pass(entry, to: subscriber, isForAll: isForAll)
        }
    }

    private func pass(_ entry: AppliedEntry, to subscriber: Subscriber, isForAll: Bool = false) {
        let events = entry.events.compactMap {
            $0.narrowed(to: subscriber.online, smallGroupMembers: smallGroupMembers)
        }
        guard isForAll || !events.isEmpty else { return }
        subscriber.shards[entry.shard] = entry.index
        subscriber.end.say(.applied(entry.with(events)))
    }

    /// Tells the subscribers of a conversation's shard that a user is typing.
    package func type(
        _ conversation: ConversationID, _ user: UserID, _ thread: EntrySequence?,
        _ audience: Audience?
    ) {
        for subscriber in subscribers
        where subscriber.shards[shards.shard(of: conversation.slot)] != nil {
            let level = store.cluster.level(with: subscriber.end.node)
            guard thread == nil || level.knowsTypingInThreads else { continue }
            let present = audience?.removing(user).narrowed(to: subscriber.online)
            if audience == nil || present != nil {
                subscriber.end.say(.typing(conversation, user, present, thread: thread))
            }
        }
    }

    // MARK: Commands and reads

    private func submit(
        _ command: [UInt8], for slot: Slot, _ number: UInt64, of subscriber: Subscriber
    ) {
        // A success comes on this lane, and must keep its place before the entry's events.
        let answer: Answer<CommandResult> = { [shards] result in
            if case .success = result { return subscriber.end.say(.result(number: number, result)) }
            shards.live.runCompletion { subscriber.end.say(.result(number: number, result)) }
        }
        // What stands in the log must be applied by every replica, now and at each start.
        guard CommandCodec.isReadable([command]) else { return answer(.failure(.olderNodes)) }
        if !store.submit(command, for: slot, waiter: ChatWaiter(answer)) {
            answer(.failure(.overloaded))
        }
    }

    private func serve(
        _ request: SourceRequest, _ read: UInt64, for asker: Asker, of subscriber: Subscriber,
        _ answer: @escaping Answer<[UInt8]>
    ) {
        let versions = request.shards
        guard let shard = versions.first?.shard, let slots = shards.map.slots(of: shard) else {
            return answer(.failure(.slotMoved))
        }
        switch request.body {
        case .question(let kind, let bytes):
            if kind.isOfSearch, let search {
                return search(kind, bytes, versions, asker, answer)
            }
            shards.readAdmitted(.all, for: asker, answer) {
                try $0.narrowed(toAnswerFor: versions).answer(kind, bytes)
            }
        case .rows(let wanted, isFirst: false):
            guard let pin = subscriber.pins[read]?[shard] else {
                return answer(.failure(.slotMoved))
            }
            shards.readAdmitted(.any, for: asker, answer) { _ in
                try Self.reply(wanted, pin.rows, pin.splits)
            }
        case .rows(let wanted, isFirst: true):
            guard subscriber.pins.count < 2 * SourceLimits.readsMax else {
                return answer(.failure(.overloaded))
            }
            subscriber.pins[read] = subscriber.pins[read] ?? [:]
            shards.readAdmitted(.of([slots.lowerBound]), for: asker, answer) { [shards] queries in
                let (rows, splits) = (
                    try queries.narrowed(toAnswerFor: versions).view,
                    queries.shards.splits(of: shard)
                )
                shards.live.runCompletion { subscriber.pins[read]?[shard] = (rows, splits) }
                return try Self.reply(wanted, rows, splits)
            }
        }
    }

    private static func reply(_ wanted: [WantedRows], _ rows: ClusterRows, _ splits: [Split]) throws
        -> [UInt8]
    {
        RowsReply(splits: splits, spans: try rows.snapshot.spans(for: wanted)).packed
    }

    // MARK: Time

    /// The switchboard calls it each second.
    func tick() {
        for subscriber in subscribers {
            subscriber.end.tick(patience: 2 * SourceLimits.silentSecondsMax)
        }
    }

    /// Sends what this turn has to say. Each frame ends with how far the shards have come.
    func flush() {
        for subscriber in subscribers where subscriber.end.hasNotes || subscriber.end.isBroken {
            for (shard, index) in subscriber.shards.sorted(by: <) {
                if let newest = flow?.newestEntry(of: shard), newest.index > index {
                    pass(newest, to: subscriber, isForAll: true)
                }
            }
            subscriber.end.flush()
            if subscriber.end.isBroken { close(subscriber.end.node) }
        }
    }
}
