import ChatEngine
import ChatModel
import NodeCore
import Platform
import Replication
import ShardStore

/// One search through some shards for messages that are due to expire. It proposes ranges, and
/// apply checks them again. What is refused or lost is found by the next pass.
// Its steps follow each other, so one thread at a time has it.
final class RetentionPass: @unchecked Sendable {
    /// Up to where all members had read, and when that was seen, by the monotonic clock.
    typealias Receipts = [ConversationID: (seq: EntrySequence, seenMs: Milliseconds)]

    private static let pageSize = 128

    private let shards: Shards
    private let graceMs: Milliseconds
    private let done: @Sendable (_ spentMs: Milliseconds, Receipts) -> Void
    private var remaining: ArraySlice<ShardID>
    private var last: ConversationID?
    private var receipts: Receipts
    private var nextReceipts: Receipts = [:]
    private var spentMs: Milliseconds = 0

    /// - Parameters:
    ///   - graceMs: see ``NodeConfiguration/receivedGraceMs``.
    ///   - receipts: what the pass before has left.
    init(
        through remaining: [ShardID], of shards: Shards, graceMs: Milliseconds, receipts: Receipts,
        done: @escaping @Sendable (_ spentMs: Milliseconds, Receipts) -> Void
    ) {
        self.remaining = remaining[...]
        self.shards = shards
        self.graceMs = graceMs
        self.receipts = receipts
        self.done = done
    }

    func run() { step() }

    /// A server without retention finds nothing here, and needs no read barrier.
    private func step() {
        guard let shard = remaining.first, let slots = shards.map.slots(of: shard, .conversations)
        else {
            return done(spentMs, nextReceipts)
        }
        shards.onUpkeepLane(.any, orNextShard(look)) { [self] in
            try $0.retention.retained(in: slots, after: last, limit: Self.pageSize)
        }
    }

    @Sendable private func look(at page: [ConversationID]) {
        if page.isEmpty { return nextShard() }
        let found: Answer<[DueRange]> = orNextShard { [self] in propose($0, of: page) }
        shards.onUpkeepLane(.all, found) { [self] queries in
            let startMs = shards.monotonicMs
            defer { spentMs += shards.monotonicMs - startMs }
            try queries.prefetch(page) { try due(in: $0, queries) }
            // A conversation waits while the shard of one of its due files is down.
            return try page.flatMap { id in
                try queries.unlessSilent { try due(in: id, queries) } ?? []
            }
        }
    }

    /// Magpie's clients show what the server has, so a message stays for a while after the last
    /// member has read it. Only this node knows since when: after a restart the wait begins again.
    private func due(in conversation: ConversationID, _ queries: Queries) throws
        -> [DueRange]
    {
        if let step = try queries.retention.duePurge(of: conversation) { return [step] }
        let (nowMs, receipt) = (shards.monotonicMs, receipts[conversation])
        let isRipe = receipt.map { nowMs >= $0.seenMs + graceMs } == true
        let read = try queries.retention.readByAll(in: conversation)
        let ranges = try queries.retention.dueRanges(
            in: conversation, received: isRipe ? min(receipt?.seq ?? 0, read ?? 0) : 0,
            wallMs: shards.wallMs)
        let isDone = receipt == nil || isRipe && ranges.isEmpty
        // This pass never reads it, so a repeat of the query does no harm.
        nextReceipts[conversation] = read.flatMap { isDone ? ($0, nowMs) : receipt }
        // A range takes one entry for all its messages, so ranges go first.
        if ranges.contains(where: \.isFull) { return ranges }
        return try ranges + queries.retention.dueImports(in: conversation, wallMs: shards.wallMs)
    }

    /// The uploaders' links are revoked first: after the erasure, no row names them.
    private func propose(_ ranges: [DueRange], of page: [ConversationID]) {
        let failed: Answer<Void> = { [self] _ in nextShard() }
        let uploads = Set(ranges.flatMap(\.uploads)).sorted()
        shards.propose(together: uploads.map { Command.blob(.retireBlob($0)) }, orRefuse: failed) {
            [self] _ in
            shards.propose(together: ranges.map(\.command), orRefuse: failed) { [self] hasChanged in
                if !hasChanged || !ranges.contains(where: \.isFull) { last = page.last }
                step()
            }
        }
    }

    private func orNextShard<Value>(_ next: @escaping @Sendable (Value) -> Void) -> Answer<Value> {
        { [self] result in
            guard case .success(let value) = result else { return nextShard() }
            next(value)
        }
    }

    private func nextShard() {
        (remaining, last) = (remaining.dropFirst(), nil)
        step()
    }
}
