package import ChatEngine
package import ChatModel
package import Platform
import Secrets

/// Secrets that all nodes of a cluster derive from its ``CurrentKey``, and the change of that key.
package final class ClusterSecrets: Sendable {
    private let shards: Shards
    private let random: any RandomSource

    package init(shards: Shards, random: any RandomSource) {
        self.shards = shards
        self.random = random
    }

    /// 32 bytes that all nodes of the cluster know and nobody else, for one purpose: they tell
    /// nothing of those for another, nor of the key.
    package func secret(for purpose: String) -> [UInt8] {
        // No token begins with this letter: see ``TokenPurpose``.
        HMAC.sha256(key: shards.key.bytes, Array("secret \(purpose)".utf8))
    }

    /// `action` is called whenever the secrets have changed, before any read barrier shows that.
    package func whenChanged(_ action: @escaping @Sendable () -> Void) {
        shards.key.whenChanged(action)
    }

    /// See ``ClusterKey/generation``.
    package var generation: UInt64 { shards.key.generation }

    /// Answers once this node has the cluster's newest key.
    package func confirm(answer: @escaping Answer<Void>) {
        shards.confirm(.of([]), renewingKey: true) {
            answer($0.map { .failure($0) } ?? .success(()))
        }
    }

    /// Makes another key for the whole cluster: everybody signs in again.
    package func changeKey(answer: @escaping Answer<Void>) {
        shards.propose(nextKey(signsOut: true), orRefuse: answer) { _ in answer(.success(())) }
    }

    /// The command that makes the key of a node that has gone worthless.
    package var parting: Command { nextKey(signsOut: false) }

    private func nextKey(signsOut: Bool) -> Command {
        .cluster(
            .setKey(
                shards.key.present.next(
                    random.bytes(32), signsOut: signsOut,
                    hasSecrets: shards.level.keepsDeviceSecrets)))
    }
}
