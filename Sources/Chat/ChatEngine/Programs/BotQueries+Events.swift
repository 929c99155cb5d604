package import ChatModel
import LSMTree

/// The next events of one conversation for one bot.
package struct BotNews: Sendable {
    /// In their order.
    package var events: [BotEvent] = []
    /// Commands that lay among them, but are too old to be delivered.
    package var lateCommands: [SlashCommand] = []
    /// Where the bot stands once it has had the events.
    package var end: BotEvent.Position
    /// There are entries behind ``end``.
    package var hasMore = false
}

/// What bots are told. It comes from pages, so a bot sees what any member sees, and never a text
/// that is erased.
extension BotQueries {
    /// One question looks at about so many entries.
    static var entriesPerBotQuestion: Int { 2_000 }
    /// Remote rows are newer than this node's accounts. So long a message waits for its author's.
    private static var authorWaitMs: Milliseconds { 60_000 }

    /// The news of several seats, in their order. One whose shard is down has a failure.
    package func news(
        at seats: [(seat: BotSeat, known: BotEvent.Position?)], limit: Int, nowMs: Milliseconds
    ) throws -> [Result<BotNews?, ServiceError>] {
        try chat.collect(seats) { seat, known -> Result<BotNews?, ServiceError>? in
            let found = try chat.unlessSilent {
                try news(at: seat, after: known, limit: limit, nowMs: nowMs)
            }
            return found.map { .success($0) } ?? .failure(.shardIsDown)
        }.values
    }

    /// Up to `limit` events behind a position, or behind the bot's cursor if that is further. Nil
    /// unless the bot is a member.
    package func news(
        at seat: BotSeat, after known: BotEvent.Position?, limit: Int, nowMs: Milliseconds
    ) throws -> BotNews? {
        guard let cursor = try ProgramRules.cursor(view, of: seat.bot, in: seat.conversation),
            let channel = try channel(seat.conversation, of: seat.bot),
            let settings = try chat.programs.botSettings(seat.bot)
        else { return nil }
        let stored = BotEvent.Position(cursor)
        var news = BotNews(end: max(known ?? stored, stored))
        var (count, looked) = (limit, 0)
        repeat {
            guard
                let page = try chat.page(
                    of: channel.id, asker: seat.bot, anchor: .after(news.end.cursor), limit: count)
            else { return nil }
            news.hasMore = true
            try chat.prefetch(in: channel.id, page.entries) {
                try events(of: $0, in: channel, for: seat.bot, settings)
            }
            for entry in page.entries {
                let ageMs = nowMs - min(entry.atMs, nowMs)
                if !chat.isLocal(channel.id.slot), ageMs < Self.authorWaitMs,
                    case .message = entry.body,
                    try chat.user(entry.from) == nil
                {
                    return news
                }
                let due =
                    ageMs < BotEvent.lifeMs
                    ? try events(of: entry, in: channel, for: seat.bot, settings) : []
                for event in due where event.position > news.end {
                    if news.events.count == limit { return news }
                    if let command = event.slashCommand, ageMs >= BotEvent.commandLifeMs {
                        news.lateCommands.append(command)
                    } else {
                        news.events.append(event)
                    }
                    news.end = event.position
                }
                news.end = BotEvent.Position(entry.seq)
            }
            news.hasMore = page.hasMoreAfter
            looked += count
            count = min(4 * count, limits.pageMax)
        } while news.hasMore && news.events.isEmpty && looked < Self.entriesPerBotQuestion
        return news
    }

    /// A message that calls a bot which has not had it yet; nil for every other entry. A bot that
    /// listens by Magpie's own protocol moves no cursor, so any later entry of the bot counts too.
    package func undeliveredCommand(_ seq: EntrySequence, at seat: BotSeat) throws -> SlashCommand?
    {
        guard let cursor = try ProgramRules.cursor(view, of: seat.bot, in: seat.conversation),
            cursor < seq,
            let channel = try channel(seat.conversation, of: seat.bot),
            let settings = try chat.programs.botSettings(seat.bot),
            let entry = try entry(seq, in: channel.id, for: seat.bot),
            let later = try chat.page(
                of: channel.id, asker: seat.bot, anchor: .after(seq), limit: limits.pageMax),
            !later.entries.contains(where: { $0.from == seat.bot })
        else { return nil }
        return try events(of: entry, in: channel, for: seat.bot, settings).first?.slashCommand
    }

    private func events(
        of entry: Entry, in channel: BotChannel, for bot: UserID, _ settings: BotSettings
    ) throws -> [BotEvent] {
        let bodies: [BotEvent.Body]
        switch entry.body {
        case .membership(let user, .joined, _): bodies = [.joined(user)]
        case .membership(let user, .left, _), .membership(let user, .removed, _):
            bodies = [.left(user)]
        case _ where entry.from == bot: bodies = []
        case .message:
            let message = try botMessage(entry, for: bot)
            bodies = message.map { told($0, in: channel, to: bot, settings) } ?? []
        default:
            let target = try entry.body.target.flatMap {
                try self.entry($0, in: channel.id, for: bot)
            }
            let body = try target.flatMap { try change(entry.body, of: $0, for: bot) }
            bodies = body.map { [$0] } ?? []
        }
        return bodies.enumerated().map { index, body in
            BotEvent(
                channel: channel, position: BotEvent.Position(entry.seq, isEnd: index > 0),
                atMs: entry.atMs, from: entry.from, body: body)
        }
    }

    private func told(
        _ message: BotMessage, in channel: BotChannel, to bot: UserID, _ settings: BotSettings
    ) -> [BotEvent.Body] {
        if !message.author.isBot, let command = settings.command(in: message.message.content.text) {
            var call = message
            call.message.content.text = command.text
            return [.command(name: command.name, call)]
        }
        let isMentioned = channel.peer == nil && message.mentioned.contains { $0.id == bot }
        return isMentioned ? [.message(message), .mention(message)] : [.message(message)]
    }

    private func change(
        _ body: EntryBody, of target: Entry, for bot: UserID
    ) throws -> BotEvent.Body? {
        let stamp = MessageStamp(seq: target.seq, atMs: target.atMs)
        switch body {
        case .edit:
            guard let message = try botMessage(target, for: bot) else { return nil }
            return .changed(try withReplies([message], in: target.conversation, for: bot)[0])
        case .erase: return .erased(stamp, of: target.from, root: try root(of: target))
        case .annotation(_, .reaction(let emoji, let isRemoved)):
            return .reaction(emoji, isRemoved: isRemoved, on: stamp, of: target.from)
        default: return nil
        }
    }

    /// An entry that a user may read.
    func entry(_ seq: EntrySequence, in conversation: ConversationID, for user: UserID)
        throws -> Entry?
    {
        guard seq > 0 else { return nil }
        return try chat.page(of: conversation, asker: user, anchor: .after(seq - 1), limit: 1)?
            .entries
            .first { $0.seq == seq }
    }
}
