import ChatEngine
import ChatModel
import Platform
import Replication
import ShardStore

/// One search for messages that are due to expire, through the shards that fall to this node: of
/// each, one follower does it, so that its leader keeps its time for commands. It proposes ranges,
/// and apply checks them again. What is refused or lost is found by the next pass.
// Its steps follow each other, so one thread at a time has it.
final class RetentionPass: @unchecked Sendable {
    /// Up to where all members had read, and when that was seen, by the monotonic clock.
    typealias Receipts = [ConversationID: (seq: EntrySequence, seenMs: Milliseconds)]

    private static let pageSize = 128
    /// Passes take at most one part in so many of the time.
    private static let pauseFactor: Milliseconds = 100
    private static let pauseMsMax: Milliseconds = 600_000

    private let node: ChatNode
    private var shards: ArraySlice<ShardID>
    private var last: ConversationID?
    private var receipts: Receipts
    private var nextReceipts: Receipts = [:]
    private var spentMs: Milliseconds = 0

    /// Makes a pass after a pause, and so on.
    static func schedule(on node: ChatNode, afterMs: Milliseconds = 0, _ receipts: Receipts = [:]) {
        let pauseMs = max(node.configuration.retentionPauseMs, min(afterMs, pauseMsMax))
        node.later(after: .milliseconds(pauseMs)) { [weak node] in
            if let node { RetentionPass(node, receipts).step() }
        }
    }

    private init(_ node: ChatNode, _ receipts: Receipts) {
        (self.node, self.receipts) = (node, receipts)
        let cluster = node.cluster
        shards =
            node.store.reports.get().filter { report in
                let there = report.voters.filter { $0 == cluster.node || cluster.isConnected($0) }
                let followers = there.filter { $0 != report.leader }.sorted()
                let chosen =
                    followers.isEmpty
                    ? report.leader : followers[Int(report.shard) % followers.count]
                return chosen == cluster.node
            }.map(\.shard).filter { $0 != ShardMap.meta }[...]
    }

    /// A server without retention finds nothing here, and needs no read barrier.
    private func step() {
        guard let slots = shards.first.flatMap(node.shards.slots) else {
            return Self.schedule(on: node, afterMs: spentMs * Self.pauseFactor, nextReceipts)
        }
        node.onUpkeepLane(.any, orNextShard(look)) { [self] in
            try $0.retained(in: slots, after: last, limit: Self.pageSize)
        }
    }

    @Sendable private func look(at page: [ConversationID]) {
        if page.isEmpty { return nextShard() }
        let found: Answer<[DueRange]> = orNextShard { [self] in propose($0, of: page) }
        node.onUpkeepLane(.all, found) { [self] queries in
            let startMs = node.monotonicMs
            defer { spentMs += node.monotonicMs - startMs }
            return try page.flatMap { try due(in: $0, queries) }
        }
    }

    /// Magpie's clients show what the server has, so a message stays for a while after the last
    /// member has read it. Only this node knows since when: after a restart the wait begins again.
    private func due(in conversation: ConversationID, _ queries: ChatNode.Queries) throws
        -> [DueRange]
    {
        let (nowMs, receipt) = (node.monotonicMs, receipts[conversation])
        let isRipe = receipt.map { nowMs >= $0.seenMs + node.configuration.receivedGraceMs } == true
        let read = try queries.readByAll(in: conversation)
        let ranges = try queries.dueRanges(
            in: conversation, received: isRipe ? min(receipt?.seq ?? 0, read ?? 0) : 0,
            wallMs: node.seams.clock.wallMilliseconds())
        let isDone = receipt == nil || isRipe && ranges.isEmpty
        nextReceipts[conversation] = read.flatMap { isDone ? ($0, nowMs) : receipt }
        return ranges
    }

    /// The uploaders' links end first: behind the erasure nobody would know them.
    private func propose(_ ranges: [DueRange], of page: [ConversationID]) {
        let failed: Answer<Void> = { [self] _ in nextShard() }
        let uploads = Set(ranges.flatMap(\.uploads)).sorted()
        node.propose(together: uploads.map(Command.retireBlob), orRefuse: failed) { [self] _ in
            node.propose(together: ranges.map(\.command), orRefuse: failed) { [self] hasChanged in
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
        (shards, last) = (shards.dropFirst(), nil)
        step()
    }
}
