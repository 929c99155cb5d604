import ChatEngine
import ChatModel

/// What apply has seen since the ``BotWorker`` last looked. What does not fit is left to a sweep.
struct BotNotes {
    private static let countMax = 4_096

    /// Conversations of bots that have new entries.
    private(set) var seats: Set<BotSeat> = []
    /// Messages that may be slash commands.
    private(set) var commands: [(seat: BotSeat, seq: EntrySequence)] = []
    /// Accounts that have changed.
    private(set) var accounts: Set<UserID> = []
    /// The notes may lack something, so that only the rows can tell what is owed.
    var needsSweep = false

    mutating func note(_ entry: Entry, bots: [UserID]) {
        var isCommand = false
        if case .message(let message) = entry.body {
            isCommand = message.content.text.utf8.first == UInt8(ascii: "/")
        }
        for bot in bots {
            let seat = BotSeat(bot, in: entry.conversation)
            if seats.count < Self.countMax { seats.insert(seat) } else { needsSweep = true }
            if isCommand, commands.count < Self.countMax { commands.append((seat, entry.seq)) }
        }
    }

    mutating func note(account: UserID) {
        if accounts.count < Self.countMax { accounts.insert(account) } else { needsSweep = true }
    }
}
