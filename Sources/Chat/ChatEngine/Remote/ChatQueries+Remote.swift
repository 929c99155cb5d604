package import ChatModel
import LSMTree

/// What a query does so that it needs few round trips, and outlives a shard that is down. None of
/// it costs anything on a node that has all shards.
extension ChatQueries {
    /// A part of a walk takes at most so many steps that each need round trips of their own.
    package static var remoteStepsMax: Int { 25 }

    /// Whether this read has asked for a shard that is down.
    package var hasMetSilence: Bool { view.remote?.silent.isEmpty == false }

    /// Whether a shard is read from this node's own rows.
    package func isLocal(_ shard: UInt32) -> Bool { view.remote?.shards.contains(shard) != true }

    /// The same for the shard of a slot.
    package func isLocal(_ slot: Slot) -> Bool {
        view.remote == nil || isLocal(shards.shard(of: slot))
    }

    /// Whether a walk through a list looks at a conversation.
    package func isInScope(_ conversation: ConversationID) -> Bool {
        scope?.contains(shards.shard(of: conversation.slot)) ?? true
    }

    /// The same rows, with lists narrowed to the conversations of some shards.
    package func narrowed(to scope: Set<UInt32>?) -> Self {
        var narrow = self
        narrow.scope = scope
        return narrow
    }

    /// The same for another node's request. Throws ``ServiceError/slotMoved`` unless the shards are
    /// local, and have the slots that the asker means.
    package func narrowed(toAnswerFor versions: [ShardVersion]) throws -> Self {
        guard
            versions.allSatisfy({
                shards.soleKind(of: $0.shard) == .conversations && isLocal($0.shard)
                    && $0 == ShardVersion($0.shard, in: shards)
            })
        else { throw ServiceError.slotMoved }
        return narrowed(to: Set(versions.map(\.shard)))
    }

    /// The same rows, with lists narrowed to the shards that are not down.
    func narrowedToAnswering() throws -> Self {
        guard view.remote != nil else { return self }
        let all = shards.owners(of: .conversations)
        try prefetch(all) { try feeds.turn(of: UInt16($0)) }
        return narrowed(to: Set(all).subtracting(view.remote?.silent ?? []))
    }

    /// Goes before a loop over independent items, so that one round trip fetches for all of them.
    /// Whatever else goes wrong, the loop itself meets again.
    package func prefetch<Item>(
        _ items: @autoclosure () throws -> some Sequence<Item>, _ read: (Item) throws -> some Any
    ) throws {
        try view.prefetch(items(), read)
    }

    /// Prefetches for a loop that reads only one conversation, unless that is local.
    package func prefetch<Item>(
        in conversation: ConversationID, _ items: @autoclosure () throws -> some Sequence<Item>,
        _ read: (Item) throws -> some Any
    ) throws {
        if !isLocal(conversation.slot) { try prefetch(items(), read) }
    }

    /// Goes before a loop over the marks of all members, which lie side by side.
    func prefetchMarks(in conversation: ConversationID) throws {
        if isLocal(conversation.slot) { return }
        let marks = Array(KeySchema.marks(conversation, .server).dropLast(16))
        try prefetch([KeySchema.members(conversation), marks]) {
            try view.scan(.conversations, prefix: $0) { _, _ in true }
        }
    }

    /// Fetches the rows about files from all shards that answer, for a pass over all of them.
    package func prefetchMedia() throws {
        try prefetch(view.remote?.shards.sorted() ?? []) { shard in
            try shards.slots(of: shard).map {
                try view.remote?.require(.media, shards.range(of: $0), of: shard)
            }
        }
    }

    /// Returns nil if `read` needs a shard that is down. Nil must never grant anything.
    package func unlessSilent<Value>(_ read: () throws -> Value) throws -> Value? {
        do { return try read() } catch RemoteError.silent { return nil }
    }

    /// Reads something for each item. The result is partial if that needs a shard that is down.
    package func collect<Item, Value>(
        _ items: some Collection<Item>, _ read: (Item) throws -> Value?
    )
        throws -> (values: [Value], isPartial: Bool)
    {
        var (values, isPartial, isPending) = ([Value](), false, false)
        for item in items {
            do {
                if let value = try read(item) { values.append(value) }
            } catch RemoteError.pending { isPending = true } catch RemoteError.silent {
                isPartial = true
            }
        }
        if isPending { throw RemoteError.pending }
        return (values, isPartial)
    }
}

extension RowView {
    /// ``ChatQueries/prefetch(_:_:)`` for code that has only the rows.
    func prefetch<Item>(
        _ items: @autoclosure () throws -> some Sequence<Item>, _ read: (Item) throws -> some Any
    ) throws {
        guard remote != nil else { return }
        var isPending = false
        for item in try items() {
            do { _ = try read(item) } catch {
                if case RemoteError.pending = error { isPending = true }
            }
        }
        if isPending { throw RemoteError.pending }
    }
}
