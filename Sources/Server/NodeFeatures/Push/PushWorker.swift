import ChatEngine
import ChatModel
import NodeCore
import Platform
import Replication
import ShardStore
import Synchronization

/// Pushes the messages of the shards that this node leads, at least once.
///
///     apply ──▶ backlog ── after 3 s: who has not read it? ──▶ queue ──▶ sender
///     rows ── sweep ──┘                       all before it is pushed ──▶ cursor
///
/// It works in rounds, and only while something waits. Reasons: docs/engine/chat.md.
// Confined to `lane`, except for `wake`, `stop` and `figures`.
final class PushWorker: @unchecked Sendable {
    /// What is known of a shard that is led here.
    private struct Lead {
        var cursor: PushCursor
        /// False until the shard has a cursor in its rows.
        var isStored: Bool
        /// Set during a sweep of the rows, with the key at which it goes on.
        var sweep: Sweep?
        var isMoving = false
        var movedMs: Milliseconds?
        /// A request was made since the last move, which a new leader would repeat.
        var hasPushed = false

        /// When the cursor may move again.
        var movableMs: Milliseconds {
            let (pushed, quiet) = PushLimits.cursorMs
            return movedMs.map { $0 + (hasPushed || !isStored ? pushed : quiet) } ?? 0
        }
    }

    private struct Sweep {
        var next: [UInt8]?
    }

    private static let round = Duration.milliseconds(250)

    let sender: any PushSender
    let figures = Mutex(PushReport())
    private let shards: Shards
    private let names: Names
    private let backlog: PushBacklog
    private let lane: any Lane
    /// Messages from before it are not pushed where the rows have no cursor.
    private let startedMs: Milliseconds
    private let isAwake = Atomic(false)
    private var leads: [GroupID: Lead] = [:]
    private var queue = PushQueue()
    private var isSweeping = false
    private var isSendingDue = false
    /// When a timer will wake the worker to move a cursor.
    private var plannedMs: Milliseconds = .max

    init(
        shards: Shards, names: Names, backlog: PushBacklog, sender: any PushSender, lane: any Lane
    ) {
        self.shards = shards
        self.names = names
        self.backlog = backlog
        self.sender = sender
        self.lane = lane
        startedMs = shards.wallMs
    }

    /// There may be work: a message, or other leaders.
    func wake() {
        guard !isAwake.exchange(true, ordering: .sequentiallyConsistent) else { return }
        lane.submit(after: Self.round) { [self] in begin() }
    }

    func stop() { lane.stop() }

    private var led: [GroupID] {
        shards.map.owners(of: .conversations).filter(shards.leads).sorted()
    }

    // MARK: Rounds

    private func begin() {
        let (led, nowMs) = (led, shards.monotonicMs)
        for shard in leads.keys.sorted() where !led.contains(shard) {
            leads[shard] = nil
            queue.forget(shard)
            backlog.giveUp(shard)
        }
        let wanting = led.filter { leads[$0] == nil || backlog.hasDue($0, nowMs: nowMs) }
        guard !wanting.isEmpty, shards.isCaughtUp else { return end() }
        // Subscriptions lie in other shards, and one that has ended must get no more.
        shards.confirm(.all) { [self] error in
            lane.submit { [self] in
                if error == nil { for shard in wanting { collect(shard, nowMs: nowMs) } }
                end()
            }
        }
    }

    private func end() {
        for (shard, lead) in leads where lead.sweep == nil {
            if backlog.takeGap(shard, behind: lead.cursor) { leads[shard]?.sweep = Sweep() }
        }
        if !isSweeping { sweep() }
        queue.resume(nowMs: shards.monotonicMs)
        send()
        moveCursors()
        // In this order, so that a message that comes now finds the worker asleep or is seen.
        isAwake.store(false, ordering: .sequentiallyConsistent)
        let led = led
        if queue.count > 0 || led != leads.keys.sorted() || led.contains(where: hasWork) {
            return wake()
        }
        let lagging = leads.filter { backlog.limit($0) ?? $1.cursor != $1.cursor }
        if let dueMs = lagging.values.map(\.movableMs).min() { wake(atMs: dueMs) }
    }

    private func hasWork(_ shard: GroupID) -> Bool {
        guard let lead = leads[shard] else { return true }
        return !lead.isStored || lead.isMoving || lead.sweep != nil || !backlog.isEmpty(shard)
    }

    private func wake(atMs dueMs: Milliseconds) {
        guard dueMs < plannedMs else { return }
        plannedMs = dueMs
        lane.submit(after: .milliseconds(dueMs - min(dueMs, shards.monotonicMs))) { [self] in
            if plannedMs == dueMs { plannedMs = .max }
            wake()
        }
    }

    // MARK: From messages to devices

    /// Queues the bursts that are due. A new leader first reads where to go on.
    private func collect(_ shard: GroupID, nowMs: Milliseconds) {
        guard leads[shard] != nil else { return takeOver(shard) }
        let due = backlog.takeDue(shard, nowMs: nowMs)
        // Most bursts have no subscriber, which one look at each of their members tells.
        var members: Set<UserID> = []
        for burst in due { for user in burst.members ?? [] { members.insert(user) } }
        let subscribed = try? shards.attempt { queries in
            Set(try members.sorted().filter(queries.push.hasSubscriptions))
        }.get()
        for burst in due {
            if let subscribed, burst.members?.contains(where: subscribed.contains) == false {
                continue
            }
            // Rows that can't be read are logged, and would fail again.
            _ = shards.attempt { queries in
                try queries.push.visitSubscribers(
                    of: burst.conversation, before: burst.seqs.upperBound
                ) {
                    queue.add(burst, of: shard, to: $0, $1, at: sender.service(of: $2))
                }
            }
        }
    }

    private func takeOver(_ shard: GroupID) {
        guard
            case .success(let stored) = shards.attempt({ try $0.push.pushCursor(of: UInt16(shard)) }
            )
        else { return }
        if stored == nil { backlog.drop(shard, before: startedMs) }
        leads[shard] = Lead(
            cursor: stored ?? PushCursor(index: 0, ms: startedMs), isStored: stored != nil)
    }

    /// Finds in the rows what the backlog lacks, a page of each shard at a time.
    private func sweep() {
        isSweeping = false
        let nowMs = shards.wallMs
        for (shard, lead) in leads.sorted(by: { $0.key < $1.key }) {
            guard let sweep = lead.sweep, let slots = shards.map.slots(of: shard, .conversations),
                backlog.hasRoom(shard)
            else { continue }
            let page = try? shards.attempt {
                try $0.push.recentMessages(
                    in: slots, sinceMs: max(lead.cursor.ms, nowMs - min(nowMs, Push.lifeMs)),
                    from: sweep.next, limit: PushLimits.sweepPage)
            }.get()
            backlog.add(page?.found ?? [], to: shard, from: lead.cursor, nowMs: shards.monotonicMs)
            leads[shard]?.sweep = page?.next.map(Sweep.init)
            if page?.next != nil { isSweeping = true }
        }
        if isSweeping { lane.submit { [self] in sweep() } }
    }

    // MARK: Requests

    private func send() {
        // The loop itself goes on behind a request that ends inline.
        isSendingDue = true
        defer { isSendingDue = false }
        let nowMs = shards.wallMs
        while let (target, seqs) = queue.next() {
            shards.read(on: lane) { [self] in
                try push(of: seqs, to: target, $0, nowMs: nowMs)
            } then: { [self] in
                send($0, to: target)
            }
        }
        figures.withLock { ($0.waiting, $0.dropped) = (queue.count, queue.dropped) }
    }

    /// Whether the receiver blocks the sender may stand in a shard of other nodes. The snapshot
    /// ages during the fetch, so a push that is no longer current is postponed.
    private func push(
        of seqs: ClosedRange<EntrySequence>, to target: PushQueue.Target, _ queries: Queries,
        nowMs: Milliseconds
    ) throws -> Push? {
        let (id, user, device) = (target.conversation, target.user, target.device)
        let push = try queries.push.push(
            of: id, seqs, to: user, device, names, isRing: target.ring != nil, nowMs: nowMs)
        guard let push, let remote = queries.view.remote, remote.byteCount > 0 else { return push }
        let isCurrent = shards.attempt {
            try $0.push.isCurrent(push, for: device, madeFrom: queries, nowMs: nowMs)
        }
        guard try isCurrent.get() else { throw ServiceError(.unavailable, "the push is outdated") }
        return push
    }

    private func send(_ found: Result<Push?, ServiceError>, to target: PushQueue.Target) {
        switch found {
        case .success(let push?):
            let endpoint = push.subscription.endpoint
            return sender.send(push) { [self] outcome in
                lane.submit { [self] in finish(target, outcome, at: endpoint) }
            }
        case .failure(let error) where error.isPassing:
            queue.postpone(target, nowMs: shards.monotonicMs)
        case .success(nil), .failure: queue.finish(target, nil, nowMs: shards.monotonicMs)
        }
        goOn(behind: target)
    }

    private func finish(_ target: PushQueue.Target, _ outcome: PushOutcome, at endpoint: String) {
        figures.withLock { $0.count(outcome) }
        if case .gone = outcome {
            // If this fails, the next push meets the same answer.
            shards.propose(.push(.unsubscribe(target.user, target.device, endpoint: endpoint))) {
                _ in
            }
        }
        queue.finish(target, outcome, nowMs: shards.monotonicMs)
        leads[shards.shard(of: target.conversation.slot)]?.hasPushed = true
        goOn(behind: target)
    }

    private func goOn(behind target: PushQueue.Target) {
        let shard = shards.shard(of: target.conversation.slot)
        // A node that leads no more may have outdated rows.
        if leads[shard] == nil { queue.forget(shard) }
        if isSendingDue { return }
        isSendingDue = true
        lane.submit { [self] in send() }
    }

    // MARK: Cursors

    private func moveCursors() {
        let nowMs = shards.monotonicMs
        let movable = leads.filter { $1.sweep == nil && !$1.isMoving && nowMs >= $1.movableMs }
        if movable.isEmpty { return }
        let owed = queue.limits
        for (shard, lead) in movable.sorted(by: { $0.key < $1.key }) {
            let limit = backlog.limit(shard).map { $0.earlier(owed[shard] ?? $0) } ?? lead.cursor
            if limit != lead.cursor || !lead.isStored { move(shard, to: limit, nowMs: nowMs) }
        }
    }

    private func move(_ shard: GroupID, to cursor: PushCursor, nowMs: Milliseconds) {
        guard let slot = shards.map.slots(of: shard, .conversations)?.lowerBound else { return }
        leads[shard]?.isMoving = true
        leads[shard]?.movedMs = nowMs
        leads[shard]?.hasPushed = false
        shards.propose(.push(.moveCursor(slot, cursor))) { [self] result in
            lane.submit { [self] in
                leads[shard]?.isMoving = false
                guard result == .success(.done) else { return }
                leads[shard]?.cursor = cursor
                leads[shard]?.isStored = true
            }
        }
    }
}
