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
///
/// Programs tell errors apart by ``code``, ``reason`` and ``field``, which never change. An error
/// that code compares with must have a reason.
package struct ServiceError: Error, Equatable, Sendable {
    /// While it is set, every error has other words. Tests show by it that nothing reads them.
    package static let isReworded: TaskLocal<Bool> = TaskLocal(wrappedValue: false)

    package let code: ErrorCode
    /// Tells it from the other errors of its code; nil if the code says all.
    package let reason: String?
    /// The part of the request that is at fault.
    package let field: String?
    package let retryAfterMs: Milliseconds?
    private let sentence: String

    /// The text names the thing and, where there is one, the remedy.
    package init(
        _ code: ErrorCode, field: String? = nil, _ text: String, reason: String? = nil,
        retryAfterMs: Milliseconds? = nil
    ) {
        (self.code, self.reason, self.field) = (code, reason, field)
        (sentence, self.retryAfterMs) = (text, retryAfterMs)
    }

    /// For a field whose value no request may have.
    package static func invalid(_ field: String, _ text: String) -> ServiceError {
        ServiceError(.invalidArgument, field: field, text)
    }

    /// One sentence for people, which begins with the field if there is one.
    package var detail: String {
        (field.map { "\($0): " } ?? "") + (Self.isReworded.get() ? sentence.uppercased() : sentence)
    }

    /// The same error under another code.
    package func with(code: ErrorCode) -> ServiceError {
        ServiceError(code, field: field, sentence, reason: reason, retryAfterMs: retryAfterMs)
    }

    /// Errors with a reason are equal whatever their words are.
    package static func == (left: Self, right: Self) -> Bool {
        guard left.code == right.code, left.reason == right.reason else { return false }
        return left.reason != nil
            || left.field == right.field && left.sentence == right.sentence
                && left.retryAfterMs == right.retryAfterMs
    }

    /// Waiting may cure it.
    package var isPassing: Bool { [.unavailable, .noQuorum, .rateLimited].contains(code) }

    /// For what needs a higher ``ShardLevel`` than the cluster has reached.
    package static let olderNodes = ServiceError(
        .unavailable, "not every node runs this release yet: start or upgrade the others first",
        reason: "older_nodes")
    /// For a command that reached a shard behind its split; the node routes it again.
    package static let slotMoved = ServiceError(
        .unavailable, "the shard was just split: repeat the request", reason: "slot_moved",
        retryAfterMs: 100)
    /// For what needs a shard of which no node answers.
    package static let shardIsDown = ServiceError(
        .unavailable, "the nodes that keep this data cannot be reached: try again later",
        reason: "shard_down",
        retryAfterMs: 2_000)
}

/// What became of a request to the node.
package typealias Answer<Value> = @Sendable (Result<Value, ServiceError>) -> Void
