package import ChatEngine
import ChatModel
package import NodeCore
import Session

/// Answers what bots ask beside the questions of every member.
package final class BotCalls: BotPort {
    private static let noChannel: ServiceError = ServiceError(
        .notFound, "no such conversation, or the bot is no member of it")

    private let shards: Shards
    private let names: Names
    private let permits: BotPermits
    private let replies: CommandReplies

    package init(
        shards: Shards, names: Names, permits: BotPermits, replies: CommandReplies
    ) {
        self.shards = shards
        self.names = names
        self.permits = permits
        self.replies = replies
    }

    func channel(_ name: ChannelName, for bot: Identity, answer: @escaping Answer<BotChannel>) {
        shards.read(.all, by: bot, answer) { [names] queries in
            let found: BotChannel? =
                switch name {
                case .conversation(let id): try queries.bots.channel(id, of: bot.user)
                case .user(let peer): try queries.bots.channel(with: peer, of: bot.user, names)
                case .username(let name):
                    try queries.bots.person(.username(name), asker: bot.user, names).map {
                        try queries.bots.channel(with: $0.id, of: bot.user, names)
                    }
                case .group(let name): try queries.bots.group(named: name, of: bot.user)
                }
            guard let found else { throw Self.noChannel }
            return try queries.bots.described(found)
        }
    }

    func channels(
        _ kinds: Set<BotChannel.Kind>, _ listing: Listing, for bot: Identity,
        answer: @escaping Answer<ListView<BotChannel>>
    ) {
        shards.read(.all, by: bot, answer) {
            try $0.bots.channels(of: bot.user, kinds: kinds, listing)
        }
    }

    func history(
        of conversation: ConversationID, _ request: HistoryRequest, for bot: Identity,
        answer: @escaping Answer<HistoryPage>
    ) {
        shards.read(.all, by: bot, answer) { queries in
            guard let page = try queries.bots.history(of: conversation, request, bot: bot.user)
            else {
                throw Self.noChannel
            }
            return page
        }
    }

    func people(
        _ wanted: [PersonName], andEverybody: Bool, at target: SendTarget,
        for program: Identity, answer: @escaping Answer<NamedPeople>
    ) {
        shards.read(.all, by: program, answer) { [names] queries in
            if case .conversation(let id) = target, try !queries.isMember(program.user, of: id) {
                throw Self.noChannel
            }
            return try queries.bots.people(
                wanted, andEverybody: andEverybody, at: target, asker: program.user, names)
        }
    }

    func place(
        behind stamp: MessageStamp, in conversation: ConversationID, for program: Identity,
        answer: @escaping Answer<ReplyPlace?>
    ) {
        shards.read(.all, by: program, answer) { queries in
            guard
                let found = try queries.bots.stamps(
                    of: stamp.seq, in: conversation, for: program.user),
                try queries.bots.isNamed(found.message, by: stamp, in: conversation)
            else { return nil }
            return ReplyPlace(root: found.root)
        }
    }

    func permit(toUpload blob: BlobID, by bot: Identity) -> String { permits.upload(blob, by: bot) }

    func redeemUpload(_ permit: String, answer: @escaping Answer<(bot: Identity, blob: BlobID)>) {
        permits.redeemUpload(permit, answer: answer)
    }

    func redeemCommand(
        _ permit: String, answer: @escaping Answer<(bot: Identity, command: SlashCommand)>
    ) {
        permits.redeemCommand(permit, answer: answer)
    }

    func reply(
        _ reply: CommandReply, to command: SlashCommand, by bot: Identity,
        answer: @escaping Answer<Void>
    ) {
        replies.post(reply, to: command, by: bot, answer: answer)
    }

    func withdrawReply(to command: SlashCommand, by bot: Identity, answer: @escaping Answer<Void>) {
        replies.withdraw(from: command, by: bot, answer: answer)
    }
}
