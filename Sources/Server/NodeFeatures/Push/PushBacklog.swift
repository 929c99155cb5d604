import ChatEngine
import ChatModel
import NodeCore
package import RaftCore
import Replication
import Synchronization

/// Messages of one conversation that came close together, and become one push.
struct Burst: Equatable, Sendable {
    let conversation: ConversationID
    var seqs: ClosedRange<EntrySequence>
    /// The shard's cursor must not pass this until the burst is pushed.
    var start: PushCursor
    /// The log entry of its last message.
    var lastIndex: LogIndex
    /// When this node learned of its first and of its last message, by the monotonic clock.
    let openedMs: Milliseconds
    var extendedMs: Milliseconds
    /// Who heard of the last message, if they are few. Nobody else can have it to read.
    var members: [UserID]?
    /// It is one call that rings, which waits for nothing and takes no other message.
    var isRing = false

    static let membersMax: Int = 16

    func isDue(_ nowMs: Milliseconds) -> Bool {
        isRing || nowMs >= extendedMs + PushLimits.readingMs
    }
}

/// Where the messages behind each shard's push cursor stand. Every node keeps it, so that the next
/// leader goes on at once; the leader takes bursts out, the others drop them as the cursor moves.
///
/// A shard has a *gap* when it may lack some: after a start, a snapshot, an overflow or a lost
/// leadership. Its leader then sweeps the rows for them.
package final class PushBacklog: Sendable {
    private struct Shard {
        /// The newest burst of each conversation that is no ring.
        var newest: [ConversationID: Burst] = [:]
        var older: [Burst] = []
        var applied: LogIndex
        /// Messages of log entries up to this one may be missing.
        var gapUpTo: LogIndex?
        /// Behind the last message. Other entries leave it, or each move of the cursor would call
        /// for another.
        var end: PushCursor?

        var count: Int { newest.count + older.count }

        mutating func add(_ burst: Burst) {
            if burst.isRing { return older.append(burst) }
            if let full = newest.updateValue(burst, forKey: burst.conversation) {
                older.append(full)
            }
        }

        mutating func remove(where isRemoved: (Burst) -> Bool) -> [Burst] {
            let removed = older.filter(isRemoved) + newest.values.filter(isRemoved)
            if removed.isEmpty { return [] }
            older.removeAll(where: isRemoved)
            newest = newest.filter { !isRemoved($0.value) }
            return removed
        }
    }

    private let shards: Mutex<[Shard]>
    /// Of one shard.
    private var burstsMax: Int {
        // Half of it takes a page of a sweep.
        max(PushLimits.burstsMax / sharers.load(ordering: .relaxed), 2 * PushLimits.sweepPage)
    }
    private let sharers = Atomic(1)

    /// - Parameter applied: how far each shard is in the tables; what follows will be noted.
    package init(applied: [LogIndex]) {
        shards = Mutex(applied.map { Shard(applied: $0, gapUpTo: $0) })
    }

    /// Divides the room among the shards that have conversations.
    func divide(among map: ShardMap) {
        sharers.store(map.owners(of: .conversations).count, ordering: .relaxed)
    }

    private func change<Value: Sendable>(_ shard: GroupID, _ body: (inout Shard) -> Value) -> Value
    {
        shards.withLock { shards in
            while shards.count <= shard {
                shards.append(Shard(applied: 0, gapUpTo: 0))
            }
            return body(&shards[Int(shard)])
        }
    }

    // MARK: Live lane

    /// Notes what an entry of the log did; true when it has a message.
    func note(_ shard: GroupID, at index: LogIndex, _ events: [Event], nowMs: Milliseconds) -> Bool
    {
        change(shard) { shard in
            shard.applied = index
            var hasMessage = false
            for event in events {
                switch event {
                case .entry(let entry, let audience):
                    guard entry.mayBePushed(to: audience) else { continue }
                    add(entry, for: audience, at: index, to: &shard, nowMs: nowMs)
                    hasMessage = true
                case .pushCursor(let cursor):
                    _ = shard.remove { $0.lastIndex < cursor.index }
                    if let gap = shard.gapUpTo, gap < cursor.index { shard.gapUpTo = nil }
                default: break
                }
            }
            return hasMessage
        }
    }

    private func add(
        _ entry: ChatModel.Entry, for audience: Audience, at index: LogIndex, to shard: inout Shard,
        nowMs: Milliseconds
    ) {
        let conversation = entry.conversation
        let members = audience.members.count <= Burst.membersMax ? audience.members : nil
        shard.end = PushCursor(index: index + 1, ms: entry.atMs &+ 1)
        let isRing = entry.isRing
        if !isRing, var burst = shard.newest[conversation],
            nowMs < burst.openedMs + PushLimits.burstMs
        {
            burst.seqs = burst.seqs.covering(entry.seq...entry.seq)
            (burst.lastIndex, burst.extendedMs, burst.members) = (index, nowMs, members)
            shard.newest[conversation] = burst
        } else if shard.count < burstsMax {
            let burst = Burst(
                conversation: conversation, seqs: entry.seq...entry.seq,
                start: PushCursor(index: index, ms: entry.atMs), lastIndex: index, openedMs: nowMs,
                extendedMs: nowMs, members: members, isRing: isRing)
            shard.add(burst)
        } else {
            shard.gapUpTo = index
        }
    }

    /// The child takes the bursts of its slots along. It has a gap, for those that the parent's
    /// leader has taken out and may not finish.
    func note(_ split: Split, at index: LogIndex) {
        let (bursts, end) = change(split.parent) {
            ($0.remove { split.takes($0.conversation.slot) }, $0.end)
        }
        change(split.child) { child in
            child = Shard(applied: index, gapUpTo: index, end: end)
            for burst in bursts { child.add(burst) }
        }
    }

    /// A shard's rows came from another node, or (index 0) were dropped.
    func noteInstalled(_ shard: GroupID, upTo index: LogIndex) {
        change(shard) { $0 = Shard(applied: index, gapUpTo: index) }
    }

    // MARK: The leader

    /// Whether messages behind `cursor` may be missing. If so, the caller is to sweep for them.
    func takeGap(_ shard: GroupID, behind cursor: PushCursor) -> Bool {
        change(shard) { $0.gapUpTo.take().map { $0 >= cursor.index } ?? false }
    }

    /// Whether a page of a sweep fits, and leaves room for new messages.
    func hasRoom(_ shard: GroupID) -> Bool { change(shard) { $0.count <= burstsMax / 2 } }

    /// Adds what a sweep from `cursor` has found. The backlog may have a part of it.
    func add(
        _ found: [RecentMessages], to shard: GroupID, from cursor: PushCursor, nowMs: Milliseconds
    ) {
        change(shard) { shard in
            for recent in found {
                var burst =
                    shard.newest[recent.conversation]
                    ?? Burst(
                        conversation: recent.conversation, seqs: recent.seqs, start: cursor,
                        lastIndex: shard.applied, openedMs: nowMs, extendedMs: nowMs)
                burst.seqs = burst.seqs.covering(recent.seqs)
                (burst.start, burst.members) = (burst.start.earlier(cursor), nil)
                shard.newest[recent.conversation] = burst
                shard.end = PushCursor(
                    index: shard.applied + 1, ms: max(shard.end?.ms ?? 0, recent.lastAtMs &+ 1))
            }
        }
    }

    /// Drops what began before a time.
    func drop(_ shard: GroupID, before ms: Milliseconds) {
        change(shard) { _ = $0.remove { $0.start.ms < ms } }
    }

    /// Whether ``takeDue(_:nowMs:)`` would give anything.
    func hasDue(_ shard: GroupID, nowMs: Milliseconds) -> Bool {
        change(shard) {
            $0.older.contains { $0.isDue(nowMs) } || $0.newest.values.contains { $0.isDue(nowMs) }
        }
    }

    /// Takes the bursts that members have had their time to read, oldest first.
    func takeDue(_ shard: GroupID, nowMs: Milliseconds) -> [Burst] {
        change(shard) { $0.remove { $0.isDue(nowMs) } }
            .sorted { ($0.start.index, $0.conversation) < ($1.start.index, $1.conversation) }
    }

    /// The caller has lost bursts that it took, or a gap.
    func giveUp(_ shard: GroupID) { change(shard) { $0.gapUpTo = $0.applied } }

    /// Whether nothing is left to take.
    func isEmpty(_ shard: GroupID) -> Bool { change(shard) { $0.count == 0 && $0.gapUpTo == nil } }

    /// How far the cursor may go for what is here; nil when it must stay.
    func limit(_ shard: GroupID) -> PushCursor? {
        change(shard) { shard in
            guard shard.gapUpTo == nil, let end = shard.end else { return nil }
            return (shard.older + shard.newest.values).reduce(end) { $0.earlier($1.start) }
        }
    }
}

extension ClosedRange {
    /// The least range that holds both.
    func covering(_ other: Self) -> Self {
        Swift.min(lowerBound, other.lowerBound)...Swift.max(upperBound, other.upperBound)
    }
}

extension ChatModel.Entry {
    /// Whether it is a message, an edit that may have added a mention, or a reaction in what may be
    /// a direct conversation.
    fileprivate func mayBePushed(to audience: Audience) -> Bool {
        if isMessage { return true }
        if body.addedReaction != nil { return audience.members.count == 2 }
        guard case .edit(_, let content) = body else { return false }
        return !content.mentions.isEmpty
    }
}
