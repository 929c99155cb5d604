import ChatEngine
package import ChatModel
import Platform
import Secrets
import Session
import ShardStore
import Synchronization

/// What tokens, links and the operator's proof are signed with, the same on all nodes: that with
/// which the cluster began, until an operator has made another. Then nothing that was signed before
/// is good any more.
final class SigningKey: Sendable {
    private struct State {
        var key: ClusterKey
        var whenChanged: @Sendable () -> Void = {}
    }

    private let state: Mutex<State>

    init(_ bytes: [UInt8]) { state = Mutex(State(key: ClusterKey(number: 0, bytes: bytes))) }

    var bytes: [UInt8] { state.withLock { $0.key.bytes } }

    /// How many there were before it.
    var number: UInt64 { state.withLock { $0.key.number } }

    /// Signs with a newer one from now on; false when it is none.
    func take(_ key: ClusterKey) -> Bool {
        let whenChanged = state.withLock { state -> (@Sendable () -> Void)? in
            guard key.number > state.key.number else { return nil }
            state.key = key
            return state.whenChanged
        }
        whenChanged?()
        return whenChanged != nil
    }

    /// `action` is called whenever there is another key, on some lane.
    func whenChanged(_ action: @escaping @Sendable () -> Void) {
        state.withLock { $0.whenChanged = action }
    }
}

extension ChatNode {
    /// 32 bytes that all nodes of the cluster know and nobody else, for one purpose: they tell
    /// nothing of those for another, nor of the key.
    package func secret(for purpose: String) -> [UInt8] {
        // No token begins with this letter: see ``TokenPurpose``.
        HMAC.sha256(key: signingKey.bytes, Array("secret \(purpose)".utf8))
    }

    /// `action` is called on some lane whenever the secrets have changed.
    package func whenSecretsChange(_ action: @escaping @Sendable () -> Void) {
        signingKey.whenChanged { [weak self] in self?.later(action) }
    }

    /// Makes another key for the whole cluster: everybody signs in again.
    package func changeKey(answer: @escaping Answer<Void>) {
        guard cluster.level >= .discreet else { return refuse(answer, .olderNodes) }
        let key = ClusterKey(number: signingKey.number + 1, bytes: seams.random.bytes(32))
        propose(.setKey(key), orRefuse: answer) { _ in answer(.success(())) }
    }

    /// Looks into the rows for the key that counts.
    func readKey() {
        if case .success(let key?) = attempt({ try $0.clusterKey() }) { take(key) }
    }

    /// Signs with a newer key from now on: tokens, tickets and sockets of before are over.
    func take(_ key: ClusterKey) {
        guard signingKey.take(key) else { return }
        store.runCompletion { [machine] in machine.take(keyNumber: key.number) }
    }
}
