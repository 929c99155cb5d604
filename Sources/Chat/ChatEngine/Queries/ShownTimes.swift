package import ChatModel

/// The times of a conversation as people see them. What a wrong clock dated ahead was written
/// before the clock was put right: just that is shown.
struct ShownTimes {
    private let falls: ClockFalls
    private let eras: EntryEras

    init(_ stamp: StampRow?, _ head: HeadRow) {
        falls = stamp?.falls ?? ClockFalls()
        eras = head.eras
    }

    /// A time that entry `seq` was given.
    func shown(_ ms: Milliseconds, of seq: EntrySequence) -> Milliseconds {
        min(ms, falls.limit(since: eras.falls(before: seq)) ?? ms)
    }

    func shown(_ entry: Entry) -> Entry {
        guard falls.count > 0 else { return entry }
        var entry = entry
        entry.atMs = shown(entry.atMs, of: entry.seq)
        if case .message(var message) = entry.body, let editedAtMs = message.editedAtMs {
            message.editedAtMs = shown(editedAtMs, of: message.revision)
            entry.body = .message(message)
        }
        return entry
    }
}

extension ChatQueries {
    /// Whether a shard's time is ahead of a clock by more than clocks differ.
    package func isAhead(_ shard: UInt16, of nowMs: Milliseconds) throws -> Bool {
        let stamp: StampRow? = try view.row(.meta, KeySchema.stamp(shard: shard))
        return stamp?.isAhead(of: nowMs) ?? false
    }

    /// The time of a shard's last batch; 0 before the first.
    package func stampMs(of shard: UInt16) throws -> Milliseconds {
        try view.row(.meta, KeySchema.stamp(shard: shard), StampRow.self)?.ms ?? 0
    }

    /// Nil while the shard's clock never fell: times are as they were written.
    func times(of conversation: ConversationID) throws -> ShownTimes? {
        let key = KeySchema.stamp(shard: shard(conversation.slot))
        guard let stamp: StampRow = try view.row(.meta, key), stamp.falls.count > 0 else {
            return nil
        }
        return try view.head(conversation).map { ShownTimes(stamp, $0) }
    }

    func times(of conversation: ConversationID, _ head: HeadRow) throws -> ShownTimes {
        let key = KeySchema.stamp(shard: shard(conversation.slot))
        return ShownTimes(try view.row(.meta, key), head)
    }
}
