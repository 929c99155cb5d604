import ChatModel
import NIOCore
import Session
import Synchronization

/// What the clients of one network may take of the front end, see ``IPAddress/network``, so that
/// one stranger leaves room for others. A school or an office is one network, too.
final class Crowd: Sendable {
    private let connectionsMax: Int
    private let open = Mutex<[String: Int]>([:])
    private let crowded = Atomic<UInt64>(0)
    private let arrivals: RateLimiter<String>
    private let requests: RateLimiter<String>
    let rateFactor: RateFactor

    init(_ configuration: GatewayConfiguration) {
        connectionsMax = configuration.connectionsMax / 2
        let factor = RateFactor(configuration.rateFactor)
        func limiter(_ burst: Int, _ windowMs: Milliseconds) -> RateLimiter<String> {
            RateLimiter(burst: burst, windowMs: windowMs, keysMax: 65_536, factor: factor)
        }
        rateFactor = factor
        // 100 a second for long, and 500: a TLS handshake costs as much as many requests.
        arrivals = limiter(10_000, 100_000)
        requests = limiter(20_000, 40_000)
    }

    /// Refusals since the start.
    var refusals: (connections: UInt64, requests: UInt64) {
        (arrivals.refusals + crowded.load(ordering: .relaxed), requests.refusals)
    }

    /// Counts a connection; false when the network has too many.
    func enter(_ network: String) -> Bool {
        if network.isEmpty { return true }
        let nowMs = Self.nowMs
        if arrivals.take(network, nowMs: nowMs) != nil { return false }
        return open.withLock { open in
            let count = open[network] ?? 0
            guard count < connectionsMax else {
                crowded.add(1, ordering: .relaxed)
                return false
            }
            open[network] = count + 1
            return true
        }
    }

    /// A connection that was counted has ended.
    func leave(_ network: String) {
        if network.isEmpty { return }
        open.withLock { open in
            let left = (open[network] ?? 1) - 1
            open[network] = left == 0 ? nil : left
        }
    }

    /// Counts a request; otherwise says why it is not answered.
    func refusal(ofRequestFrom network: String) -> ServiceError? {
        if network.isEmpty { return nil }
        return requests.take(network, nowMs: Self.nowMs).map {
            ServiceError(
                .rateLimited, "too many requests from your network; slow down", retryAfterMs: $0)
        }
    }

    private static var nowMs: Milliseconds { NIODeadline.now().uptimeNanoseconds / 1_000_000 }
}
