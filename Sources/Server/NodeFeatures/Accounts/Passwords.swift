import ChatEngine
import ChatModel
package import NodeCore
package import Platform
package import Secrets
import Session
import ShardStore

/// Hashes and checks passwords. A hash takes long, so it runs on lanes of its own. When their
/// queue is full, sign-ins get `unavailable`.
///
/// A command carries the finished credential. Hashing it when it is applied would hold up all other
/// commands, and applying must be deterministic, while the salt is random.
package final class Passwords: Sendable {
    private let shards: Shards
    private let lanes: FairLanes
    private let cost: PasswordHash.Cost
    private let tries: SignInLimits
    private let random: any RandomSource

    package init(
        shards: Shards, lanes: FairLanes, cost: PasswordHash.Cost, tries: SignInLimits,
        random: any RandomSource
    ) {
        self.shards = shards
        self.lanes = lanes
        self.cost = cost
        self.tries = tries
        self.random = random
    }

    /// Runs `job` on a hash lane, when it is the asker's turn.
    func onHashLane<Value>(
        for asker: Asker, orRefuse answer: @escaping Answer<Value>,
        _ job: @escaping @Sendable () -> Void
    ) {
        if !lanes.run(for: asker, job) { shards.refuse(answer, .overloaded) }
    }

    /// What the rows keep of a password. Call it on a hash lane.
    func credential(_ password: String) -> [UInt8] {
        PasswordHash.credential(
            password: password, salt: random.bytes(PasswordHash.saltBytes), cost: cost)
    }

    /// Whether a password matches a credential. Call it on a hash lane. A missing credential costs
    /// as much time as a wrong password, so that nobody can probe for names.
    func matches(_ password: String, _ credential: [UInt8]?) -> Bool {
        let checked = credential ?? PasswordHash.decoy(cost: cost)
        return PasswordHash.verify(password: password, credential: checked) && credential != nil
    }

    /// Runs `next` on a hash lane if the password is the asker's, or if they have none.
    func check<Value>(
        _ password: String?, _ field: String, of identity: Identity,
        orRefuse answer: @escaping Answer<Value>, _ next: @escaping @Sendable () -> Void
    ) {
        let (user, device) = (identity.user, Asker.device(identity.device))
        shards.read(shards.fresh(user, for: identity), for: device, orRefuse: answer) {
            try $0.credential(user) ?? []
        } then: { [self] credential in
            onHashLane(for: device, orRefuse: answer) { [self] in
                // Each device counts its own tries, so strangers cannot lock its user out.
                let (place, nowMs) = ("\(identity.device)", shards.wallMs)
                guard tries.countTry(user, from: place, nowMs: nowMs) else {
                    return shards.refuse(answer, .tooManyTries)
                }
                if credential.isEmpty { return next() }
                guard matches(password ?? "", credential) else {
                    return shards.refuse(
                        answer, ServiceError(.permissionDenied, field: field, "does not match"))
                }
                tries.forgive(user, from: place)
                next()
            }
        }
    }

    /// Makes a password of 80 random bits that can be read out and typed on a phone.
    func newPassword() -> String {
        let alphabet = Array("abcdefghijkmnpqrstuvwxyz23456789")
        let groups = (0..<4).map { _ in String(random.bytes(4).map { alphabet[Int($0 % 32)] })
        }
        return groups.joined(separator: "-")
    }
}
