import Bytes
package import ChatModel
package import LSMTree

/// The replicated state machine of one shard: the same batches over the same rows give the same
/// rows, results and events on every replica.
///
/// A step function. It reads no clock and draws no random numbers, and its caches never show in
/// what it answers. All replicas must run with equal ``Limits``. A copy shares the caches, so
/// only one of the two may go on without ``forgetCaches()``.
package struct ChatEngine {
    package let shard: UInt16
    /// What commands may take; the same on every replica.
    package let limits: Limits
    private let newest: ShardLevel
    private let accountSlots: ClosedRange<Slot>?
    private var audiences: ConversationCache<Audience>
    private var conversations: ConversationCache<HotConversation>
    private var splits: SplitsRow?
    private var lastStamp: StampRow?
    private let stampKey: [UInt8]
    private var buffer: WriteBuffer = WriteBuffer()
    /// Lent to each batch. It grows to the size of one message at most.
    private var scratch: ByteWriter = ByteWriter(capacity: 512)

    /// An engine that knows rules up to level `newest`, and whose caches hold about
    /// `audienceMembersMax` members and `conversationsMax` conversations.
    ///
    /// - Parameter map: any map from the shard's birth up to its rows; nil if it began with all
    ///   slots. The rows tell only what the shard has given away, and not what it was born with.
    package init(
        shard: UInt16, in map: ShardMap? = nil, limits: Limits = Limits(),
        newest: ShardLevel = .newest, audienceMembersMax: Int = 1 << 18,
        conversationsMax: Int = 1_024
    ) {
        self.shard = shard
        self.limits = limits
        self.newest = newest
        stampKey = KeySchema.stamp(shard: shard)
        accountSlots = (map ?? ShardMap(only: UInt32(shard))).slots(of: UInt32(shard), .accounts)
        // An empty audience takes as much as eight members.
        audiences = ConversationCache(budget: audienceMembersMax) { $0.members.count + 8 }
        conversations = ConversationCache(budget: conversationsMax) { _ in 1 }
    }

    /// Applies a committed batch over the rows before it.
    ///
    /// `view` must show the rows after the shard's last batch. Refusals are results; what is thrown
    /// (a corrupt row, a command or a level of a later release) stops the shard, and nothing of the
    /// batch was applied.
    ///
    /// - Parameter isOnlyCopy: no peer could replace a damaged table, so last seen times do without
    ///   the rows in it.
    package mutating func apply(_ batch: CommandBatch, view: some RowView, isOnlyCopy: Bool = true)
        throws -> Applied
    {
        do {
            return try run(batch, view: view, isOnlyCopy: isOnlyCopy)
        } catch {
            forgetCaches()
            throw error
        }
    }

    /// The same for a batch that only sends messages and moves marks, with routine events.
    /// It may read `rowsMax` rows, and each conversation may have as many members.
    ///
    /// Nil for any other batch, and if a read fails. Then nothing was applied, and the caches have
    /// lost only the conversations of the batch.
    package mutating func applyBriefly(
        _ batch: CommandBatch, view: some RowView, isOnlyCopy: Bool = true, rowsMax: Int
    ) -> Applied? {
        var isBrief = true
        batch.commands.visit { bytes in
            guard isBrief, let conversation = CommandCodec.conversation(ofSendOrMark: bytes) else {
                return isBrief = false
            }
            isBrief = (audiences.peek(conversation)?.members.count ?? 0) <= rowsMax
        }
        guard isBrief else { return nil }
        let rows = BudgetedRows(view, rowsMax: rowsMax)
        if let applied = try? run(batch, view: rows, isOnlyCopy: isOnlyCopy), !rows.hasFailed,
            applied.events.allSatisfy(\.isRoutine)
        {
            return applied
        }
        batch.commands.visit { bytes in
            guard let conversation = CommandCodec.conversation(ofSendOrMark: bytes) else { return }
            _ = conversations.remove(conversation)
            // A message changes an audience only by founding a direct conversation.
            if (audiences.peek(conversation)?.members.count ?? 0) <= 2 {
                _ = audiences.remove(conversation)
            }
        }
        (splits, lastStamp) = (nil, nil)
        return nil
    }

    /// If it throws, the caches still hold what its commands have written so far.
    private mutating func run(_ batch: CommandBatch, view: some RowView, isOnlyCopy: Bool) throws
        -> Applied
    {
        let rows = RowTransaction(
            over: view, conversations: conversations,
            buffer: exchange(&buffer, with: WriteBuffer()),
            expecting: 4 * batch.commands.count + 1)
        defer {
            swap(&buffer, &rows.buffer)
            buffer.trim()
        }
        let last = try lastStamp ?? rows.row(.meta, stampKey, StampRow.self) ?? StampRow()
        var stamp = last.after(batch)
        guard stamp.level <= newest else { throw LaterRelease() }
        if stamp != last { rows.put(.meta, stampKey, stamp) }
        let applier = Applier(
            rows: rows, shard: shard, limits: limits, stamp: stamp, audiences: audiences)
        swap(&scratch, &applier.scratch)
        defer { swap(&scratch, &applier.scratch) }
        applier.splits = try splits ?? SplitsRow.read(rows, of: shard)
        (applier.accountSlots, applier.isOnlyCopy) = (accountSlots, isOnlyCopy)
        // The batch has the caches to itself, or its first change would copy them.
        forgetCaches()
        defer { (audiences, conversations) = (applier.audiences, rows.conversations) }
        var results: [CommandResult] = []
        results.reserveCapacity(batch.commands.count)
        applier.events.reserveCapacity(batch.commands.count)
        applier.turned.reserveCapacity(batch.commands.count)
        try batch.commands.visit { bytes in
            results.append(try applier.apply(try Self.decode(bytes, at: results.count)))
        }
        splits = applier.splits
        if applier.turn != stamp.turn {
            stamp.turn = applier.turn
            rows.put(.meta, stampKey, stamp)
        }
        lastStamp = stamp
        return Applied(
            batch: rows.batch(), results: results, events: applier.events,
            innerMs: stamp.innerMs, level: stamp.level, turn: stamp.turn,
            hasOtherTimes: stamp.hasOtherTimes(than: last),
            splits: applier.hasSplitNews ? applier.splits.splits : nil, turned: applier.turned)
    }

    /// Forgets what was cached: after rows came in another way than through ``apply(_:view:)``, or
    /// when an applied batch did not reach the tree.
    package mutating func forgetCaches() {
        audiences.removeAll()
        conversations.removeAll()
        (splits, lastStamp) = (nil, nil)
    }

    private static func decode(_ bytes: UnsafeRawBufferPointer, at index: Int) throws -> Command {
        do {
            return try CommandCodec.decode(bytes)
        } catch {
            throw EngineError.unknownCommand(index: index, found: "\(error)")
        }
    }
}

extension Event {
    /// True for what messages and marks usually cause, which is told without reading rows.
    fileprivate var isRoutine: Bool {
        switch self {
        case .entry(let entry, _): if case .message = entry.body { true } else { false }
        case .mark, .own, .unlisted: true
        default: false
        }
    }
}

/// What a batch came to.
package struct Applied: Sendable {
    /// All rows, to be applied at once.
    package var batch: WriteBatch
    /// One per command, in order.
    package var results: [CommandResult]
    /// In the order in which they happened; to be told once the rows are in the tree.
    package var events: [Event]
    /// What has expired by then may leave the disk.
    package var innerMs: Milliseconds
    package var level: ShardLevel
    package var turn: Turn
    /// A clock was put right: much that was written before has quite another time now.
    package var hasOtherTimes: Bool
    /// All splits of the shard, if one has begun, has moved all its rows, or is finished.
    package var splits: [Split]?
    /// What the batch took its turn for; empty if it took none.
    var turned: [RecentTurns.Key]
}
