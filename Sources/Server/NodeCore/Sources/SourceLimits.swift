import ChatModel

/// The bounds of what nodes do for those that lack a shard.
enum SourceLimits {
    /// Notes go out as a frame once they have so many bytes, and otherwise at the end of the turn.
    static let frameBytes = 512 << 10
    /// A node gives a source up after so many seconds without a frame; a source waits twice as
    /// long.
    static let silentSecondsMax = 3
    /// A shard is down once it has had no source for so long. Until then, calls wait for one.
    static let orphanMsMax: Milliseconds = 3_000
    /// A source that has failed is not chosen again for so long.
    static let avoidMs: Milliseconds = 500
    /// No call waits longer to be sent, no sent one for its answer, and no read to begin again.
    static let callMsMax: Milliseconds = 10_000
    /// The weight of a link's unanswered requests: a quarter of what its connection queues.
    static let linkWeightMax = 8 << 20
    /// Reads of one node that wait for other nodes, or hold snapshots there.
    static let readsMax = 8_192
    /// What one read for a user may fetch.
    static let readBytesMax = 64 << 20
    /// A node keeps the events of so many seconds for those that change their source.
    static let backlogSeconds = 10
    /// It keeps at most so many bytes of them, for all shards together.
    static let backlogBytesMax = 32 << 20
}
