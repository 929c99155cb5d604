package import ChatEngine
package import ChatModel
package import NodeCore
package import Platform
package import Session
import Synchronization

/// The events of bots on one node: apply notes what happens in their conversations, and a
/// ``BotWorker`` delivers it.
package final class BotEvents: Sendable {
    /// A ticket's URL must fit into a sealed token.
    private static let urlBytesMax = 512

    private let shards: Shards
    private let names: Names
    private let permits: BotPermits
    private let replies: CommandReplies
    private let quotas: Quotas
    private let scheduler: any Scheduler
    private let started = Mutex<BotWorker?>(nil)

    package init(
        shards: Shards, names: Names, permits: BotPermits, replies: CommandReplies,
        quotas: Quotas, scheduler: any Scheduler
    ) {
        self.shards = shards
        self.names = names
        self.permits = permits
        self.replies = replies
        self.quotas = quotas
        self.scheduler = scheduler
    }

    /// What was delivered since the start.
    package var report: BotReport { worker?.figures.withLock { $0 } ?? BotReport() }

    var poster: (any BotPoster)? { worker?.poster }

    private var worker: BotWorker? { started.withLock { $0 } }

    /// Begins to deliver. Called once.
    package func start(through poster: any BotPoster) {
        let worker = BotWorker(
            shards: shards, names: names, permits: permits, replies: replies, poster: poster,
            lane: scheduler.lane("bots"))
        started.withLock { $0 = worker }
        noteGap()
    }

    /// Stops the worker, if one was started.
    package func stop() { started.withLock { $0.take() }?.stop() }

    /// Notes an entry that was just applied in a conversation with bots.
    package func note(_ entry: Entry, bots: [UserID]) {
        worker?.note { $0.note(entry, bots: bots) }
    }

    /// Notes that an account, which may be a bot's, has changed or lost a device.
    package func note(account: UserID) { worker?.note { $0.note(account: account) } }

    /// Notes that this node may owe events of which apply has not told: it has begun to lead a
    /// shard, or a snapshot has replaced its rows.
    package func noteGap() { worker?.note { $0.needsSweep = true } }
}

extension BotEvents: BotEventPort {
    /// A ticket for the socket after the bot's newest.
    package func issueTicket(for bot: Identity, baseURL: String, answer: @escaping Answer<String>) {
        if let refusal = quotas.socketRefusal(bot.user) { return shards.refuse(answer, refusal) }
        shards.read(.slots([bot.user.slot]), by: bot, answer) { [permits] queries in
            guard let settings = try queries.programs.botSettings(bot.user) else {
                throw ServiceError.noBot
            }
            guard settings.eventsURL == nil else {
                throw ServiceError(
                    .permissionDenied, "this bot has an eventsUrl: remove it to use Socket Mode")
            }
            guard baseURL.utf8.count <= Self.urlBytesMax else {
                throw ServiceError.invalid("Host", "is too long")
            }
            return permits.ticket(
                SocketTicket(bot: bot, number: settings.socket &+ 1, baseURL: baseURL))
        }
    }

    /// What a ticket says.
    package func ticket(_ text: String) -> SocketTicket? { permits.ticket(in: text) }

    /// Names the socket in the bot's rows, which ends its older one on whatever node.
    package func attach(_ socket: any BotSocket, with ticket: SocketTicket) {
        let claim = ProgramCommand.claimSocket(
            ticket.bot.user, ticket.bot.device, number: ticket.number)
        shards.propose(.program(claim)) { [self] result in
            switch result {
            case .failure(let error), .success(.refused(let error)):
                socket.end(because: error.detail)
            case .success:
                guard let worker else { return socket.end(because: "this node is stopping") }
                worker.attach(socket, with: ticket)
            }
        }
    }

    /// Forgets a socket that has closed.
    package func detach(_ socket: any BotSocket, of bot: UserID) { worker?.detach(socket, of: bot) }

    /// Replies to a command that the bot did not answer.
    package func noteUnanswered(_ command: SlashCommand, by bot: UserID) {
        replies.noteUnanswered(command, by: bot)
    }
}

/// What a node has delivered to bots since its start.
package struct BotReport: Equatable, Sendable {
    /// Events that were posted and taken.
    package var taken = 0
    /// Events that were posted and not wanted.
    package var refused = 0
    /// Posts without a good answer.
    package var unavailable = 0
    /// Events that arrived by a socket.
    package var received = 0
    /// Sockets that are open now.
    package var sockets = 0

    package init() {}

    mutating func count(_ outcome: BotOutcome) {
        switch outcome {
        case .taken: taken += 1
        case .refused: refused += 1
        case .unavailable: unavailable += 1
        }
    }
}
