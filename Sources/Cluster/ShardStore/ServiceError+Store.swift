package import ClusterModel

/// What a store answers when a command or a read comes to nothing.
extension ServiceError {
    /// A queue is full.
    package static let overloaded = ServiceError(
        .unavailable, "the server is overloaded", retryAfterMs: StoreLimits.retryMs)
    /// The node takes nothing more.
    package static let stopping = ServiceError(
        .unavailable, "the node is stopping", retryAfterMs: StoreLimits.retryMs)
    /// The command may be in the log, or not.
    package static let unknownOutcome = ServiceError(
        .noQuorum,
        "no majority of the shard's nodes answered in time: the outcome is unknown; "
            + "send again with the same cid", retryAfterMs: StoreLimits.retryMs)
    /// The command is in no log.
    static let leaderless = ServiceError(
        .unavailable, "the shard has no leader yet", retryAfterMs: StoreLimits.retryMs)
    /// A read was confirmed, but the rows here did not get that far in time.
    static let behind = ServiceError(
        .noQuorum, "this node is still catching up with the others: try again, or use another node",
        retryAfterMs: StoreLimits.retryMs)
    /// A read could not be confirmed.
    static let noQuorum = ServiceError(
        .noQuorum,
        "no majority of the shard's nodes answers: nobody knows whether what is here is up to date",
        retryAfterMs: StoreLimits.retryMs)
}
