import ChatEngine
import ChatModel
package import NodeCore
import Routing
import Secrets
import Session
import WireProtocol

/// Takes and gives people's identities and key backups.
package final class Identities: Feature {
    /// For a first identity or a first key epoch with the setting `encryption` off.
    static let encryptionIsOff: ServiceError = ServiceError(
        .permissionDenied, "the operator of this server has switched encryption off")

    private let isOffered: Bool
    private let shards: Shards
    private let rules: RulesInForce

    package init(shards: Shards, rules: RulesInForce, isOffered: Bool) {
        self.shards = shards
        self.rules = rules
        self.isOffered = isOffered
    }

    /// Handles the calls of ``EncryptionCalls`` that are about identities.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.table.on(EncryptionCalls.addIdentity, add)
        routes.read(EncryptionCalls.listOwnIdentities, scope: { .slots([]) }) {
            try $1.encryption.identities(of: $0.user)
        }
        routes.read(EncryptionCalls.listIdentities, scope: { .slots($0.map(\.slot)) }) {
            call, queries in
            try queries.prefetch(call.input) { try queries.user($0, asker: call.user) }
            return try call.input.compactMap { user in
                guard try queries.user(user, asker: call.user) != nil else { return nil }
                return try queries.encryption.identity(of: user).map {
                    UserIdentity(user: user, identity: $0)
                }
            }
        }
    }

    private func add(_ call: Call<OwnIdentity>, answer: @escaping Answer<Bool>) {
        let (new, identity, user) = (call.input, call.identity, call.user)
        shards.read(.slots([user.slot]), by: identity, orRefuse: answer) { [self] queries in
            try Self.checkFormat(of: new)
            guard try queries.encryption.isNew(new, of: user) else { return false }
            guard isOffered || new.version > 1 else { throw Self.encryptionIsOff }
            try checkRate(try queries.encryption.identityTimes(of: user))
            return true
        } then: { [self] isNew in
            guard isNew else { return confirm(new, isNew: false, answer) }
            shards.propose(.encryption(.addIdentity(user, new)), orRefuse: answer) { _ in
                self.confirm(new, isNew: true, afterChange(answer))
            }
        }
    }

    /// Answers once no node takes messages for an earlier identity.
    private func confirm(_ stored: OwnIdentity, isNew: Bool, _ answer: @escaping Answer<Bool>) {
        if stored.version == 1 { return answer(.success(isNew)) }
        shards.afterLeases { [shards] in
            shards.later(after: KeyEpochLeases.wait) { answer(.success(isNew)) }
        }
    }

    private static func checkFormat(of new: OwnIdentity) throws {
        guard PublicIdentity(new.identity)?.isOnCurve == true else {
            throw ServiceError.invalid("identity", "is not two points of P-256")
        }
        guard new.hasBackupLength else {
            throw ServiceError.invalid("backup", "has a wrong length")
        }
    }

    /// The rows count, so that neither another node nor a restart gives more. Two calls at once
    /// cannot pass together, since apply takes each version once.
    private func checkRate(_ times: [Milliseconds]) throws {
        let limits = rules.facts.limits
        guard limits.isRateLimited,
            let oldestMs = times.dropFirst(limits.identitiesPerDay - 1).first
        else { return }
        let (nowMs, dayMs) = (shards.wallMs, NodeLimits.dayMs)
        // A time far ahead was set by a wrong clock, and must not keep anybody waiting for it.
        guard oldestMs < nowMs + dayMs, nowMs < oldestMs + dayMs else { return }
        throw ServiceError(
            .rateLimited, "an account takes \(limits.identitiesPerDay) new identities a day",
            retryAfterMs: oldestMs + dayMs - nowMs)
    }
}

extension PublicIdentity {
    /// Whether both points are points of P-256.
    var isOnCurve: Bool { P256.isPoint(signingPoint) && P256.isPoint(agreementPoint) }
}
