import ChatEngine
package import ChatModel
package import Platform
import Secrets

/// Secrets that all nodes of a cluster derive from its ``CurrentKey``, and the change of that key.
package final class ClusterSecrets: Sendable {
    private let shards: Shards
    private let signingKey: CurrentKey
    private let random: any RandomSource

    package init(shards: Shards, signingKey: CurrentKey, random: any RandomSource) {
        self.shards = shards
        self.signingKey = signingKey
        self.random = random
    }

    /// 32 bytes that all nodes of the cluster know and nobody else, for one purpose: they tell
    /// nothing of those for another, nor of the key.
    package func secret(for purpose: String) -> [UInt8] {
        // No token begins with this letter: see ``TokenPurpose``.
        HMAC.sha256(key: signingKey.bytes, Array("secret \(purpose)".utf8))
    }

    /// `action` is called on some lane whenever the secrets have changed.
    package func whenChanged(_ action: @escaping @Sendable () -> Void) {
        signingKey.whenChanged { [weak shards] in shards?.later(action) }
    }

    /// Makes another key for the whole cluster: everybody signs in again.
    package func changeKey(answer: @escaping Answer<Void>) {
        guard shards.level.hasKeyChanges else { return shards.refuse(answer, .olderNodes) }
        let key = ClusterKey(number: signingKey.number + 1, bytes: random.bytes(32))
        shards.propose(.setKey(key), orRefuse: answer) { _ in answer(.success(())) }
    }
}
