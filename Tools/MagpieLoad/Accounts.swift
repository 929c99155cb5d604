import ChatModel
import MagpieClient
import Synchronization
import WireProtocol

/// The users of a run, signed in.
final class Accounts: Sendable {
    /// One user.
    struct Account: Sendable {
        let username: String
        var id: UserID
        var token: String
    }

    private let accounts: Mutex<[Account]>
    private let password: String
    private let context: LoadContext

    /// Registers every name, or signs it in when it is taken, `parallelism` at a time: a server
    /// spends real work on each password.
    init(
        _ usernames: [String], password: String, parallelism: Int, _ context: LoadContext
    ) async throws {
        self.password = password
        self.context = context
        let all = try await context.step("users", usernames, parallelism: parallelism) { username in
            let answer = try await Self.enter(username, password, context)
            return Account(
                username: username, id: answer.user.id, token: answer.token)
        }
        accounts = Mutex(all)
    }

    /// One user as it is now.
    subscript(index: Int) -> Account { accounts.withLock { $0[index] } }

    /// A fresh token, when the old one is refused.
    func signInAgain(_ index: Int) async throws {
        let username = self[index].username
        let body = SignInRequest(username: username, password: password, deviceName: "magpie-load")
        let answer = try await context.persist {
            try await $0.send(SignInCalls.createSession(body))
        }
        accounts.withLock { $0[index].token = answer.token }
    }

    private static func enter(
        _ username: String, _ password: String, _ context: LoadContext
    ) async throws -> SignedIn {
        do {
            return try await context.persist { api in
                try await api.send(
                    SignInCalls.createAccount(
                        Registration(
                            username: username, password: password, displayName: nil,
                            deviceName: "magpie-load")))
            }
        } catch let error as ServiceError where error.code == .conflict {
            do {
                return try await context.persist { api in
                    try await api.send(
                        SignInCalls.createSession(
                            SignInRequest(
                                username: username, password: password, deviceName: "magpie-load")))
                }
            } catch let error as ServiceError where error.code == .unauthenticated {
                throw LoadFailure("user \(username) exists with another password (--tag)")
            }
        }
    }
}
