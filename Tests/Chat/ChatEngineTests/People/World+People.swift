import ChatEngine
import ChatModel
import Testing

extension World {
    /// A world with the first users' accounts.
    init(accounts count: UInt64) throws {
        self.init()
        _ = try run((1...count).map { .user(.createAccount(Make.account($0))) })
    }

    @discardableResult
    mutating func change(_ user: UserID, _ change: AccountChange) throws -> CommandResult {
        try run(.people(.account(user, change)))
    }

    @discardableResult
    mutating func change(_ change: ServerChange) throws -> CommandResult {
        try run(.people(.server(change)))
    }

    /// Does an account's chores, as a node would, and answers the number of rounds.
    @discardableResult
    mutating func doChores(of user: UserID, besides unlisted: [ConversationID] = []) throws -> Int {
        var rounds = 0
        while try run(ask.chores.chores(of: user, besides: unlisted)).contains(.done) {
            rounds += 1
            try #require(rounds < 20)
        }
        return rounds
    }
}
