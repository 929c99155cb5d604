package import ChatEngine
import ChatModel
package import NodeCore
import Routing
import Session
import WireProtocol

/// What operators do about accounts.
package struct AccountAdmin: Feature {
    private typealias Calls = AccountAdminCalls
    private typealias NewPassword = Calls.NewPassword

    private let shards: Shards
    private let names: Names
    private let accounts: AccountChanges
    private let passwords: Passwords
    private let registrations: Registrations
    private let signIns: SignIns
    private let quota: MediaQuota

    package init(
        shards: Shards, names: Names, accounts: AccountChanges, passwords: Passwords,
        registrations: Registrations, signIns: SignIns, quota: MediaQuota
    ) {
        (self.shards, self.names, self.quota) = (shards, names, quota)
        (self.accounts, self.passwords) = (accounts, passwords)
        (self.registrations, self.signIns) = (registrations, signIns)
    }

    /// Handles ``AccountAdminCalls``.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.read(Calls.listAccounts) { try $1.accounts($0.input) }
        routes.read(Calls.showAccount) { try $1.wholeAccount(user(named: $0.input, $1), quota) }
        routes.table.on(Calls.addAccount, add)
        routes.plan(Calls.resetPassword, resetPassword)
        let changes: [(Endpoint<String, AccountView>, AccountChange)] = [
            (Calls.signOutAccount, .signOut), (Calls.enableAccount, .setDisabled(false)),
            (Calls.makeOperator, .setOperator(true)), (Calls.restrictAccount, .setRestricted(true)),
            (Calls.unrestrictAccount, .setRestricted(false)),
        ]
        for (endpoint, change) in changes {
            routes.plan(endpoint) { call, queries in
                let user = try user(named: call.input, queries)
                return .run { answer in
                    accounts.change(
                        user, change, answer: unlessRefused(answer) { show(user, answer) })
                }
            }
        }
        for (endpoint, how) in [
            (Calls.disableAccount, Dismissal.disable), (Calls.removeOperator, .demote),
        ] {
            routes.plan(endpoint) { call, queries in
                let (name, keeps) = call.input
                return try dismiss(name, how, sparingPrograms: keeps, by: call.asker, queries) {
                    user, _, answer in show(user, answer)
                }
            }
        }
        routes.plan(Calls.deleteAccount) { call, queries in
            let (name, erases, keeps) = call.input
            return try dismiss(
                name, erases ? .erase : .delete, sparingPrograms: keeps, by: call.asker, queries
            ) { _, completion, answer in answer(.success(completion)) }
        }
    }

    func user(named name: String, _ queries: Queries) throws -> UserID {
        try queries.user(named: name, names).id
    }

    /// Answers with an account that has just been changed.
    func show(_ user: UserID, _ answer: @escaping Answer<AccountView>) {
        shards.read(.any, for: .node, afterChange(answer)) { try $0.wholeAccount(user, quota) }
    }

    /// An account whose owner is to change the password. The device that comes with it is nobody's.
    private func add(_ call: Call<(String, String?)>, answer: @escaping Answer<NewPassword>) {
        let ((name, displayName), password) = (call.input, passwords.newPassword())
        var wish = Registration(
            username: name, password: password, displayName: displayName, deviceName: "operator")
        wish.isByOperator = true
        let made: Answer<SignedIn> = unlessRefused(answer) { made in
            let owner = Identity(
                user: made.user.id, device: made.device, expiresAtMs: made.expiresAtMs)
            // The account exists, and only this answer has its password. Nobody has the token.
            signIns.signOut(owner, device: made.device) { _ in
                answer(.success(NewPassword(username: made.user.username, password: password)))
            }
        }
        registrations.register(wish, answer: made)
    }

    private func resetPassword(_ call: Call<String>, _ queries: Queries) throws
        -> Plan<NewPassword>
    {
        let user = try queries.user(named: call.input, names)
        return .run { answer in
            passwords.onHashLane(for: .node, orRefuse: answer) {
                let password = passwords.newPassword()
                let credential = passwords.credential(password)
                accounts.change(user.id, .setPassword(credential: credential, keeping: nil)) {
                    answer(
                        $0.map { NewPassword(username: user.username, password: password) })
                }
            }
        }
    }

    private func dismiss<Output>(
        _ name: String, _ dismissal: Dismissal, sparingPrograms: Bool, by asker: Identity?,
        _ queries: Queries,
        then finish: @escaping @Sendable (UserID, Completion, @escaping Answer<Output>) -> Void
    ) throws -> Plan<Output> {
        let user = try user(named: name, queries)
        if user == asker?.user {
            throw ServiceError(.conflict, "you would lock yourself out: ask another operator")
        }
        let wasOperator = try queries.account(user).isOperator
        return .run { answer in
            accounts.dismiss(
                user, by: dismissal.change(sparingPrograms: sparingPrograms),
                wasOperator: wasOperator, answer: unlessRefused(answer) { finish(user, $0, answer) }
            )
        }
    }
}
