package import ChatModel
import ShardStore

/// Refusals that several features give.
extension ServiceError {
    package static let noUser = ServiceError(.notFound, "no such user")
    package static let noConversation = ServiceError(.notFound, "no such conversation")
    static let notHeld = ServiceError(
        .unavailable, "this node does not hold those rows: use another node",
        retryAfterMs: StoreLimits.retryMs)
    package static let tooManyTries = ServiceError(
        .rateLimited, "too many failed tries; wait a minute", retryAfterMs: 60_000)
}
