import ChatModel
import Synchronization

/// Spares a busy encrypted conversation a look-up for each message.
///
/// One comparison with the members' identities vouches for a key epoch for ``lengthMs``. The call
/// that replaces an identity waits longer than that before it answers. A comparison reads the
/// record and each member's account, which apply cannot do, since they lie in different shards.
/// It needs no read barrier while the node has a lease on the accounts.
final class KeyEpochLeases: Sendable {
    private static let lengthMs: Milliseconds = 250
    /// With room for clocks that run at different speeds.
    static let wait: Duration = .milliseconds(lengthMs + lengthMs / 5)
    private static let countMax: Int = 4_096

    /// By the hash of the key epoch.
    private let endsMs: Mutex<[ArraySlice<UInt8>: Milliseconds]> = Mutex([:])

    /// False for an encrypted message whose key epoch must be looked up.
    func covers(_ request: ChangeRequest, nowMs: @autoclosure () -> Milliseconds) -> Bool {
        guard request.isEncrypted else { return true }
        guard let hash = Self.hash(in: request) else { return false }
        return endsMs.withLock { $0[hash] ?? 0 } > nowMs()
    }

    /// Notes that a look-up which began at `startMs` has found the message's key epoch up to date.
    func renew(for request: ChangeRequest, from startMs: Milliseconds) {
        // A slice would keep the whole message.
        guard let hash = Self.hash(in: request).map({ Array($0)[...] }) else { return }
        endsMs.withLock {
            if $0.count >= Self.countMax { $0.removeAll() }
            $0[hash] = startMs + Self.lengthMs
        }
    }

    private static func hash(in request: ChangeRequest) -> ArraySlice<UInt8>? {
        guard case .message(let message) = request else { return nil }
        return message.change.content?.encrypted.flatMap { EncryptedMessage($0) }?.keyEpochHash
    }
}
