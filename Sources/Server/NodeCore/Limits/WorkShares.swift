package import ChatModel
import Platform
import Session

/// For whom a node works: those who ask take turns, and each has a share of the node.
package enum Asker: Hashable, Sendable {
    case user(UserID)
    /// One device of a user, for what throws a thief out of an account: it must not wait until the
    /// thief's own device leaves something of the user's share.
    case device(DeviceID)
    /// Somebody who is not signed in; see ``SignInRequest/network``.
    case network(String)
    /// The node itself.
    case node
}

/// How much each asker may have a node do: ``Limits/workMs`` at once, and as much again in
/// ``Limits/workWindowMs``. Work is time on the node's lanes, whatever was asked and by which way.
package final class WorkShares: Sendable {
    /// Reading a request and writing its answer, in microseconds.
    package static let question = 300
    /// A change on its way through the log.
    package static let change = 300
    /// Telling one socket or one list.
    package static let telling = 5

    private let shares: RateLimiter<Asker>
    private let factor: RateFactor
    private let clock: any Clock

    init(_ limits: Limits, factor: RateFactor, clock: any Clock) {
        (self.factor, self.clock) = (factor, clock)
        shares = RateLimiter(
            burst: limits.workMs * 1_000, windowMs: limits.workWindowMs,
            keysMax: NodeLimits.senderBucketsMax, factor: factor)
    }

    /// How many requests were refused since the start.
    var refusals: UInt64 { shares.refusals }

    /// Why nothing is done for an asker now, or nil; `microseconds` are taken then.
    package func refusal(of asker: Asker, taking microseconds: Int = 0) -> ServiceError? {
        guard factor.value != nil, Self.isLimited(asker) else { return nil }
        return shares.take(asker, microseconds, nowMs: clock.wallMilliseconds()).map {
            ServiceError(
                .rateLimited, "you keep this server busier than others can bear; slow down",
                retryAfterMs: $0)
        }
    }

    /// Takes what an asker's work came to; when nothing is left, how long until something is.
    @discardableResult
    package func charge(_ asker: Asker, _ microseconds: Int) -> Milliseconds? {
        guard factor.value != nil, Self.isLimited(asker) else { return nil }
        return shares.charge(asker, microseconds, nowMs: clock.wallMilliseconds())
    }

    /// Does an asker's work and takes what it came to.
    package func measure<Value>(_ asker: Asker, _ work: () -> Value) -> Value {
        let start = clock.monotonicNanoseconds()
        defer {
            let spent = (clock.monotonicNanoseconds() &- start) / 1_000
            charge(asker, Self.question + Int(clamping: spent))
        }
        return work()
    }

    /// False for askers that stand for everybody.
    static func isLimited(_ asker: Asker) -> Bool {
        switch asker {
        case .user, .device: true
        // Behind a silent proxy all strangers are one.
        case .network(let network): !network.isEmpty
        case .node: false
        }
    }
}
