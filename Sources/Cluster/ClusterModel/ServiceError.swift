/// What went wrong, under the same names over HTTP and WebSocket.
package enum ErrorCode: String, Sendable, CaseIterable {
    case invalidArgument = "invalid_argument"
    case unauthenticated
    case permissionDenied = "permission_denied"
    case notFound = "not_found"
    case methodNotAllowed = "method_not_allowed"
    case unsupportedMediaType = "unsupported_media_type"
    case rangeNotSatisfiable = "range_not_satisfiable"
    case conflict
    case staleKeyEpoch = "stale_key_epoch"
    case gone
    case tooLarge = "too_large"
    case readOnly = "read_only"
    case rateLimited = "rate_limited"
    case `internal` = "internal"
    case unavailable
    case noQuorum = "no_quorum"
    case quotaExceeded = "quota_exceeded"

    /// The HTTP status that goes with the code.
    package var status: Int {
        switch self {
        case .invalidArgument: 400
        case .unauthenticated: 401
        case .permissionDenied: 403
        case .notFound: 404
        case .methodNotAllowed: 405
        case .conflict, .staleKeyEpoch: 409
        case .gone: 410
        case .tooLarge: 413
        case .unsupportedMediaType: 415
        case .rangeNotSatisfiable: 416
        case .readOnly: 423
        case .rateLimited: 429
        case .internal: 500
        case .unavailable: 503
        case .noQuorum: 504
        case .quotaExceeded: 507
        }
    }
}

/// A refusal that a client sees: nothing was changed, except with `no_quorum` (outcome unknown).
package struct ServiceError: Error, Equatable, Sendable {
    /// The stable code.
    package let code: ErrorCode
    /// One sentence that names the thing and, where there is one, the remedy.
    package let detail: String
    /// When to try again.
    package let retryAfterMs: Milliseconds?

    package init(_ code: ErrorCode, _ detail: String, retryAfterMs: Milliseconds? = nil) {
        self.code = code
        self.detail = detail
        self.retryAfterMs = retryAfterMs
    }

    /// Waiting may cure it.
    package var isPassing: Bool { [.unavailable, .noQuorum, .rateLimited].contains(code) }

    /// For what needs a higher ``ShardLevel`` than the cluster has reached.
    package static let olderNodes = ServiceError(
        .unavailable, "not every node runs this release yet: start or upgrade the others first")
    /// For a command that came too late for its blobs; the node looks them up again.
    package static let lookUpExpired = ServiceError(
        .unavailable, "the files had to be looked up again: repeat the request", retryAfterMs: 1_000
    )
    /// For a command that reached a shard behind its split; the node routes it again.
    package static let slotMoved = ServiceError(
        .unavailable, "the shard was just split: repeat the request", retryAfterMs: 100)
    /// For what needs a shard of which no node answers.
    package static let shardIsDown = ServiceError(
        .unavailable, "the nodes that keep this data cannot be reached: try again later",
        retryAfterMs: 2_000)
    /// For what users add while the disk has no room for it.
    package static let diskIsFull = ServiceError(
        .readOnly, "the server's disk is full; try again later", retryAfterMs: 60_000)
    /// For a reaction that its asker has put on the message before.
    package static let sameReaction = ServiceError(
        .conflict, "emoji: your reaction is already there")
    /// For the removal of a reaction that its asker does not have on the message.
    package static let noReaction = ServiceError(.conflict, "emoji: your reaction is not there")
    /// For a block and for a setting alike.
    package static let unwelcome = ServiceError(
        .permissionDenied, "this person does not accept messages or requests from you")
    /// For whatever a disabled or deleted account asks.
    package static let accountClosed = ServiceError(
        .permissionDenied, "this account is closed: ask the operator of this server")
    /// For a plain message, draft or import in an encrypted conversation.
    package static let onlyEncrypted = ServiceError(
        .permissionDenied, "this conversation is encrypted and takes no plain text")
    /// For what a bot asks about passwords, devices, invitations and the like.
    package static let onlyPeople = ServiceError(
        .permissionDenied, "a bot may not do this: an operator manages its account")
    /// For whatever treats a webhook as more than a sender.
    package static let webhookOnlyWrites = ServiceError(
        .conflict, "this is a webhook, which only writes to the group that it was made for")
    /// For a name that is no bot's.
    package static let noBot = ServiceError(
        .notFound, "no such bot: 'magpie admin bot list' shows all")
    /// For an id that is no webhook's, or that of one which is revoked.
    package static let noWebhook = ServiceError(.notFound, "no such webhook")
    /// For a code that is unknown, expired, used up or revoked.
    package static let invitationOver = ServiceError(
        .notFound, "this invitation is not valid any more: ask for another")
}

/// What became of a request to the node.
package typealias Answer<Value> = @Sendable (Result<Value, ServiceError>) -> Void
