import ChatModel

/// The conversations in which one bot may have events, and whose turn it is.
///
/// It holds no events, only one line for each such conversation, so it is bounded by the bot's
/// memberships. A conversation is taken by one request at a time, which keeps its events in order.
struct BotQueue {
    private enum State: Equatable {
        case ready
        case taken(hasNews: Bool)
        case resting
    }

    private struct Line {
        var state = State.ready
        /// How far the bot has come, which may be further than its stored cursor.
        var position: BotEvent.Position?
        var failures = 0
    }

    private static let pauseSecondsMax = 60

    private var lines: [ConversationID: Line] = [:]
    private var ready: ArraySlice<ConversationID> = []

    var isEmpty: Bool { lines.isEmpty }
    var hasReady: Bool { !ready.isEmpty }

    /// A conversation may have new entries.
    mutating func note(_ conversation: ConversationID) {
        switch lines[conversation]?.state {
        case nil:
            lines[conversation] = Line()
            ready.append(conversation)
        case .taken: lines[conversation]?.state = .taken(hasNews: true)
        case .ready, .resting: break
        }
    }

    /// The conversation that has waited longest. It is taken until it is finished or has failed.
    mutating func take() -> (conversation: ConversationID, position: BotEvent.Position?)? {
        guard let conversation = ready.popFirst() else { return nil }
        lines[conversation]?.state = .taken(hasNews: false)
        return (conversation, lines[conversation]?.position)
    }

    /// The bot has come up to a position.
    mutating func finish(_ conversation: ConversationID, at end: BotEvent.Position, hasMore: Bool) {
        guard hasMore || lines[conversation]?.state == .taken(hasNews: true) else {
            return drop(conversation)
        }
        lines[conversation] = Line(position: end)
        ready.append(conversation)
    }

    /// A conversation that was taken is not to be served. With `unlessNoted`, it is looked at again
    /// if news has come since: the bot may have been added back while it was read.
    mutating func drop(_ conversation: ConversationID, unlessNoted: Bool = false) {
        let hasNews = lines.removeValue(forKey: conversation)?.state == .taken(hasNews: true)
        if hasNews, unlessNoted { note(conversation) }
    }

    /// Lets a conversation that was taken rest, and says for how long.
    mutating func fail(_ conversation: ConversationID) -> Duration {
        let failures = lines[conversation]?.failures ?? 0
        lines[conversation]?.state = .resting
        lines[conversation]?.failures = failures + 1
        return .seconds(min(1 << min(failures, 6), Self.pauseSecondsMax))
    }

    /// Ends the rest of one conversation.
    mutating func resume(_ conversation: ConversationID) {
        guard lines[conversation]?.state == .resting else { return }
        lines[conversation]?.state = .ready
        ready.append(conversation)
    }

    /// Ends all rests, as when the bot has another URL.
    mutating func resumeAll() {
        for conversation in lines.keys.sorted() {
            lines[conversation]?.failures = 0
            resume(conversation)
        }
    }
}
