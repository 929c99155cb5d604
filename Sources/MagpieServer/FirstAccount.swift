import ChatModel
import ChatNode
import Platform
import Secrets
import Session
import Synchronization

/// Links with which the first account is made while registration is closed. They are good for one
/// use on any node of a cluster, since they hold only as long as there is no account.
final class FirstAccount: Sendable {
    private static let purpose: UInt8 = 1
    private static let lifeMs: Milliseconds = 7 * 86_400_000

    private let node: ChatNode
    private let clock: any Clock
    private var key: [UInt8] { node.secret(for: "first account") }
    /// Somebody makes it right now.
    private let isTaken = Atomic(false)

    init(node: ChatNode, clock: any Clock) {
        self.node = node
        self.clock = clock
    }

    /// A code for a link; refused when there are accounts.
    func invite() async throws(ServiceError) -> String {
        guard try await !hasAccounts() else {
            throw ServiceError(
                .conflict,
                "there are accounts already; 'magpie admin user add NAME' makes further ones")
        }
        let end = clock.wallMilliseconds() + Self.lifeMs
        let payload = withUnsafeBytes(of: end.bigEndian) { [UInt8]($0) }
        return SealedToken.seal(purpose: Self.purpose, payload: payload, key: key)
    }

    /// See ``GatewayHost/admit(invite:)``.
    func admit(_ invite: String?) async throws(ServiceError) -> @Sendable () -> Void {
        guard let invite else {
            throw ServiceError(
                .permissionDenied,
                "registration is closed here: ask the operator of this server for an account")
        }
        guard let payload = SealedToken.open(invite, purpose: Self.purpose, key: key),
            payload.reduce(0, { $0 << 8 | UInt64($1) }) > clock.wallMilliseconds()
        else {
            throw ServiceError(
                .permissionDenied, "this link is not valid any more: ask the operator for another")
        }
        guard !isTaken.exchange(true, ordering: .acquiring) else {
            throw ServiceError(
                .rateLimited, "somebody uses this link right now", retryAfterMs: 2_000)
        }
        let release: @Sendable () -> Void = { [self] in isTaken.store(false, ordering: .releasing) }
        do throws(ServiceError) {
            guard try await !hasAccounts() else {
                throw ServiceError(
                    .permissionDenied,
                    "there are accounts here by now, so this link is over: sign in, or ask "
                        + "the operator")
            }
            return release
        } catch {
            release()
            throw error
        }
    }

    private func hasAccounts() async throws(ServiceError) -> Bool {
        try await withCheckedContinuation { continuation in
            node.hasAccounts { continuation.resume(returning: $0) }
        }.get()
    }
}
