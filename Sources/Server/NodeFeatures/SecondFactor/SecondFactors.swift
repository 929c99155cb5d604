import ChatEngine
import ChatModel
package import NodeCore
package import Platform
import Routing
import Secrets
import Session
import WireProtocol

/// Turns the second factor of an account on and off.
package struct SecondFactors: Feature {
    private typealias Proof = SecondFactorCalls.Proof

    private let shards: Shards
    private let passwords: Passwords
    private let admin: AccountAdmin
    private let random: any RandomSource

    package init(
        shards: Shards, passwords: Passwords, admin: AccountAdmin, random: any RandomSource
    ) {
        self.shards = shards
        self.passwords = passwords
        self.admin = admin
        self.random = random
    }

    /// Handles ``SecondFactorCalls``.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.plan(SecondFactorCalls.getSecondFactor, show)
        routes.plan(SecondFactorCalls.turnSecondFactorOn, turnOn)
        routes.plan(SecondFactorCalls.turnSecondFactorOff, turnOff)
        routes.plan(SecondFactorCalls.removeSecondFactor, remove)
    }

    private func show(_ call: Call<Void>, _ queries: Queries) throws -> Plan<SecondFactorView> {
        try requirePassword(of: call.user, queries)
        var view = try queries.secondFactor.state(of: call.user)
        if !view.isOn {
            // The secret is random, because one derived from the cluster's key would end with it.
            // The client sends it back, so an unfinished setup stores nothing that must expire.
            view.secret = OneTimeCode.text(ofSecret: random.bytes(OneTimeCode.secretBytes))
        }
        return .answer(view)
    }

    private func turnOn(_ call: Call<Proof>, _ queries: Queries) throws -> Plan<SecondFactorView> {
        try requirePassword(of: call.user, queries)
        var view = try queries.secondFactor.state(of: call.user)
        guard let secret = OneTimeCode.secret(ofText: call.input.secret) else {
            throw ServiceError.invalid("secret", "must be 32 characters of Base32")
        }
        // The asker knows this secret, so a wrong code is no guess and need not count.
        guard let step = TypedCode(call.input.code).step(secret: secret, nowMs: shards.wallMs)
        else {
            throw ServiceError.wrongCode
        }
        view.spareCodes = (0..<SecondFactorChange.spareCount).map { _ in passwords.newPassword() }
        (view.isOn, view.spareCodesLeft) = (true, view.spareCodes.count)
        let change = SecondFactorChange.turnOn(
            secret: secret, step: step, spareHashes: view.spareCodes.map { TypedCode($0).hash },
            by: call.identity.device)
        let commands = shards.signingOut(call.user, by: [.people(.secondFactor(call.user, change))])
        return propose(commands, ifPasswordOf: call, answering: view)
    }

    private func turnOff(_ call: Call<Proof>, _ queries: Queries) throws -> Plan<Void> {
        try requirePassword(of: call.user, queries)
        guard let secret = try queries.secondFactor.secret(of: call.user) else {
            return .answer(())
        }
        let proof = TypedCode(call.input.code).proof(under: secret, nowMs: shards.wallMs)
        let command = Command.people(.secondFactor(call.user, .turnOff(proof)))
        return propose([command], ifPasswordOf: call, answering: ())
    }

    /// An operator turns it off for somebody who has lost their codes.
    private func remove(_ call: Call<String>, _ queries: Queries) throws -> Plan<AccountView> {
        let user = try admin.user(named: call.input, queries)
        if user == call.asker?.user {
            throw ServiceError(.conflict, "turn your own second factor off with its code")
        }
        let commands = shards.signingOut(user, by: [.people(.secondFactor(user, .remove))])
        return .run { answer in
            shards.propose(inTurn: commands, orRefuse: answer) { admin.show(user, answer) }
        }
    }

    private func requirePassword(of user: UserID, _ queries: Queries) throws {
        guard try queries.account(user).kind == .password else {
            throw ServiceError(
                .permissionDenied, "only an account with a password has a second factor")
        }
    }

    private func propose<Output>(
        _ commands: [Command], ifPasswordOf call: Call<Proof>, answering output: Output
    ) -> Plan<Output> {
        .run { answer in
            passwords.check(call.input.password, "password", of: call.identity, orRefuse: answer) {
                shards.propose(inTurn: commands, orRefuse: answer) { answer(.success(output)) }
            }
        }
    }
}
