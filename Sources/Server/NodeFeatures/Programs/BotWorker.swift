import ChatEngine
import ChatModel
import NodeCore
import Platform
import Session
import Synchronization

/// Gives bots their events, at least once and in order within a conversation.
///
///     apply ──▶ notes ──▶ a queue for each bot ── read barrier, rows ──▶ its socket on this node
///     rows ── sweep ──┘                                              └─▶ its URL, from the leader
///                                                 what has arrived ──▶ cursors
///
/// It runs only while something waits. A conversation's `Audience` lists its bots, so a message
/// without any costs one test, and no message costs an extra write. Each bot has a cursor in each
/// conversation: with one for a shard, a dead bot would hold back the others, and the `delivered`
/// mark jumps when the bot posts. A sweep follows a start, an overflow, a new leader or a new
/// socket. For a bot that returns late, it reads once past all entries older than an hour.
// Confined to `lane`, except for `note`, `attach`, `detach`, `stop` and `figures`.
final class BotWorker: @unchecked Sendable {
    /// A bot that has a socket here, or something waiting. A new socket makes a new one, so that
    /// late answers to the requests of the old one change nothing but cursors.
    // Confined to the worker's lane.
    private final class Served: @unchecked Sendable {
        var queue = BotQueue()
        let socket: (port: any BotSocket, ticket: SocketTicket)?
        var requests = 0
        var isReading = false

        init(socket: (port: any BotSocket, ticket: SocketTicket)? = nil) { self.socket = socket }

        var hasTurn: Bool { queue.hasReady && !isReading && room > 0 }

        /// How many more events may set out now.
        var room: Int { socket == nil ? postsMax - requests : requests == 0 ? batchMax : 0 }
    }

    private typealias Part = (seat: BotSeat, news: BotNews)

    private static let postsMax = 8
    /// Events that are on their way over one socket.
    private static let batchMax = 16
    /// Conversations of one bot that a turn reads.
    private static let readsMax = 64
    private static let sweepPage = 256
    private static let sweepRest = Duration.seconds(5)
    private static let watchedMax = 16_384
    /// By then a command is past its life, and the cursor of one that arrived is stored.
    private static let commandWait = Duration.milliseconds(BotEvent.commandLifeMs + 12_000)
    private static let retry = Duration.milliseconds(250)

    let poster: any BotPoster
    let figures = Mutex(BotReport())
    private let shards: Shards
    private let names: Names
    private let permits: BotPermits
    private let replies: CommandReplies
    private let lane: any Lane
    private let cursors: BotCursors
    private let notes = Mutex(BotNotes())
    private let isAwake = Atomic(false)
    private var served: [UserID: Served] = [:]
    private var sweeps = BotSweeps()
    private var watchedCount = 0
    private var isWaiting = false

    init(
        shards: Shards, names: Names, permits: BotPermits, replies: CommandReplies,
        poster: any BotPoster, lane: any Lane
    ) {
        self.shards = shards
        self.names = names
        self.permits = permits
        self.replies = replies
        self.poster = poster
        self.lane = lane
        cursors = BotCursors(shards: shards, lane: lane)
    }

    func note(_ change: (inout BotNotes) -> Void) {
        notes.withLock { change(&$0) }
        wake()
    }

    func stop() { lane.stop() }

    private func wake() {
        guard !isAwake.exchange(true, ordering: .sequentiallyConsistent) else { return }
        lane.submit { [self] in turn() }
    }

    /// Runs a job on the lane, and a turn behind it.
    private func run(after delay: Duration? = nil, _ job: @escaping @Sendable () -> Void) {
        let whole: @Sendable () -> Void = { [self] in
            job()
            wake()
        }
        if let delay { lane.submit(after: delay, whole) } else { lane.submit(whole) }
    }

    // MARK: Sockets

    func attach(_ socket: any BotSocket, with ticket: SocketTicket) {
        run { [self] in
            let bot = ticket.bot.user
            guard served[bot]?.socket?.ticket.number ?? 0 < ticket.number else {
                return socket.end(because: Self.replaced)
            }
            dismiss(bot, because: Self.replaced)
            served[bot] = Served(socket: (socket, ticket))
            figures.withLock { $0.sockets += 1 }
            socket.begin()
            note { $0.note(account: bot) }
        }
    }

    func detach(_ socket: any BotSocket, of bot: UserID) {
        run { [self] in if served[bot]?.socket?.port === socket { dismiss(bot, because: "") } }
    }

    private static let replaced = "the bot has opened a newer socket"

    private func dismiss(_ bot: UserID, because reason: String) {
        guard let socket = served.removeValue(forKey: bot)?.socket else { return }
        figures.withLock { $0.sockets -= 1 }
        socket.port.end(because: reason)
        cursors.store(bot)
    }

    /// Ends a socket that is no longer the bot's way.
    private func checkSocket(of bot: UserID, _ queries: Queries) throws {
        guard let ticket = served[bot]?.socket?.ticket else { return }
        guard let settings = try queries.programs.botSettings(bot),
            try queries.device(bot, ticket.bot.device) != nil, permits.isOfPresentKey(ticket.bot)
        else { return dismiss(bot, because: "the bot's token has ended") }
        if settings.eventsURL != nil { return dismiss(bot, because: "the bot has an eventsUrl") }
        if settings.socket != ticket.number { dismiss(bot, because: Self.replaced) }
    }

    // MARK: Turns

    private func turn() {
        isAwake.store(false, ordering: .sequentiallyConsistent)
        if isWaiting { return }
        guard shards.isCaughtUp else { return pause() }
        let taken = notes.withLock { exchange(&$0, with: BotNotes()) }
        // Rows that can't be read are logged, and would fail again.
        _ = shards.attempt { try take(taken, $0) }
        for (bot, place) in sweeps.take() { sweep(bot, after: place) }
        guard served.values.contains(where: \.hasTurn) else { return }
        // Behind the barrier, no erased text is sent, and none under a token that has ended.
        isWaiting = true
        shards.confirm(.all) { [self] error in
            run { [self] in
                isWaiting = false
                guard error == nil else { return pause() }
                for bot in served.keys.sorted() { serve(bot) }
            }
        }
    }

    private func pause() {
        isWaiting = true
        run(after: Self.retry) { [self] in isWaiting = false }
    }

    private func take(_ notes: BotNotes, _ queries: Queries) throws {
        if notes.needsSweep { sweeps.begin(nil) }
        for bot in notes.accounts.union(notes.needsSweep ? Array(served.keys) : []).sorted() {
            try checkSocket(of: bot, queries)
            served[bot]?.queue.resumeAll()
            if try queries.programs.botSettings(bot) != nil { sweeps.begin(bot) }
        }
        for seat in notes.seats.sorted() { try enqueue(seat, queries) }
        for (seat, seq) in notes.commands { watch(seq, at: seat) }
    }

    /// Finds in a page of the rows what the notes may lack. Only a socket takes the events of
    /// shards that other nodes lead.
    private func sweep(_ bot: UserID?, after place: [UInt8]?) {
        let hasSocket = bot.flatMap { served[$0]?.socket } != nil
        shards.read(on: lane) { [shards] in
            try $0.narrowed(to: hasSocket ? nil : Set($0.shards.dataShards.filter(shards.leads)))
                .bots.seatsWithNews(of: bot, after: place, limit: Self.sweepPage)
        } then: { [self] result in
            let mustRest: Bool
            switch result {
            case .success(let page):
                _ = shards.attempt { for seat in page.seats { try enqueue(seat, $0) } }
                mustRest = sweeps.finish(bot, at: page.last, isPartial: page.isPartial)
            case .failure(let error):
                mustRest = sweeps.finish(bot, at: nil, isPartial: error.isPassing)
            }
            if mustRest { run(after: Self.sweepRest) { [self] in sweeps.resume(bot) } }
            wake()
        }
    }

    private func enqueue(_ seat: BotSeat, _ queries: Queries) throws {
        if served[seat.bot]?.socket == nil {
            guard leads(seat), try queries.programs.botSettings(seat.bot)?.eventsURL != nil else {
                return
            }
            served[seat.bot] = served[seat.bot] ?? Served()
        }
        served[seat.bot]?.queue.note(seat.conversation)
    }

    private func leads(_ seat: BotSeat) -> Bool {
        shards.leads(shards.shard(of: seat.conversation.slot))
    }

    /// Tells the person when a bot was away for the whole life of their command.
    private func watch(_ seq: EntrySequence, at seat: BotSeat) {
        guard watchedCount < Self.watchedMax else { return }
        watchedCount += 1
        lane.submit(after: Self.commandWait) { [self] in
            watchedCount -= 1
            guard leads(seat),
                case .success(let command?) = shards.attempt({
                    try $0.bots.undeliveredCommand(seq, at: seat)
                })
            else { return }
            replies.noteUnanswered(command, by: seat.bot)
        }
    }

    // MARK: Requests

    /// Reads the conversations that have waited longest, which share the room evenly.
    private func serve(_ bot: UserID) {
        var reads = 0
        while reads < Self.readsMax, let own = served[bot], own.hasTurn {
            var seats: [(seat: BotSeat, known: BotEvent.Position?)] = []
            while seats.count < own.room, let (conversation, position) = own.queue.take() {
                let seat = BotSeat(bot, in: conversation)
                seats.append((seat, [position, cursors[seat]].compactMap(\.self).max()))
            }
            reads += seats.count
            own.isReading = true
            let limit = own.socket == nil ? 1 : own.room / seats.count
            shards.read(on: lane) { [shards, seats] in
                try $0.bots.news(at: seats, limit: limit, nowMs: shards.wallMs)
            } then: { [self, seats = seats.map(\.seat)] result in
                own.isReading = false
                switch result {
                case .success(let found): deliver(Array(zip(seats, found)), to: bot, own)
                case .failure(let error): deliver(seats.map { ($0, .failure(error)) }, to: bot, own)
                }
                wake()
            }
        }
    }

    /// The bot's account is read anew, because it may have changed while rows were fetched.
    private func deliver(
        _ found: [(BotSeat, Result<BotNews?, ServiceError>)], to bot: UserID, _ own: Served
    ) {
        let result = shards.attempt { queries in
            try checkSocket(of: bot, queries)
            guard served[bot] === own else { return }
            let parts = try found.compactMap { try part(at: $0, $1, own) }
            if own.socket == nil {
                try post(parts, to: bot, own, queries)
            } else {
                send(parts, own)
            }
        }
        if case .failure = result { dismiss(bot, because: "see the server's log") }
        forgetIfIdle(bot)
    }

    private func forgetIfIdle(_ bot: UserID) {
        if let own = served[bot], own.socket == nil, own.queue.isEmpty { served[bot] = nil }
    }

    /// What is to be sent of a conversation. One without events is finished, and one whose rows are
    /// out of reach rests.
    private func part(at seat: BotSeat, _ found: Result<BotNews?, ServiceError>, _ own: Served)
        throws -> Part?
    {
        let isOurs = own.socket != nil || leads(seat)
        if isOurs, case .failure(let error) = found, error.isPassing {
            rest(seat, own)
        } else if isOurs, let news = try found.get() {
            for command in news.lateCommands { replies.noteUnanswered(command, by: seat.bot) }
            if !news.events.isEmpty { return (seat, news) }
            finish(seat, news, own)
        } else {
            own.queue.drop(seat.conversation, unlessNoted: isOurs)
        }
        return nil
    }

    private func rest(_ seat: BotSeat, _ own: Served) {
        run(after: own.queue.fail(seat.conversation)) { own.queue.resume(seat.conversation) }
    }

    private func finish(_ seat: BotSeat, _ news: BotNews, _ own: Served) {
        cursors.advance(seat, to: news.end)
        // A command does more harm than an event if another node repeats it.
        if news.events.contains(where: { $0.slashCommand != nil }) { cursors.store(seat.bot) }
        own.queue.finish(seat.conversation, at: news.end, hasMore: news.hasMore)
    }

    private func delivery(_ event: BotEvent, to bot: Identity) -> BotDelivery {
        BotDelivery(
            event, to: bot.user, permit: event.slashCommand.map { permits.command($0, to: bot) })
    }

    private func send(_ parts: [Part], _ own: Served) {
        guard let (socket, ticket) = own.socket, !parts.isEmpty else { return }
        let batch = parts.flatMap(\.news.events).map { delivery($0, to: ticket.bot) }
        own.requests += 1
        socket.send(batch) { [self] in
            run { [self] in
                own.requests -= 1
                figures.withLock { $0.received += batch.count }
                for (seat, news) in parts { finish(seat, news, own) }
            }
        }
    }

    private func post(_ parts: [Part], to bot: UserID, _ own: Served, _ queries: Queries) throws {
        guard let endpoint = try BotEndpoint(of: bot, queries, names),
            let device = try queries.devices(bot).first?.id
        else { return served[bot] = nil }
        let identity = Identity(program: bot, device: device, nowMs: shards.wallMs)
        for (seat, news) in parts {
            own.requests += 1
            poster.post(delivery(news.events[0], to: identity), to: endpoint) { [self] outcome in
                run { [self] in settle(outcome, of: seat, news, own) }
            }
        }
    }

    private func settle(_ outcome: BotOutcome, of seat: BotSeat, _ news: BotNews, _ own: Served) {
        own.requests -= 1
        figures.withLock { $0.count(outcome) }
        if let command = news.events[0].slashCommand {
            if outcome != .taken { replies.noteUnanswered(command, by: seat.bot) }
        } else if case .unavailable = outcome {
            return rest(seat, own)
        }
        finish(seat, news, own)
        forgetIfIdle(seat.bot)
    }
}
