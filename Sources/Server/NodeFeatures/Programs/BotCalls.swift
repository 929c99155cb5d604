package import ChatEngine
import ChatModel
package import NodeCore
import Session

/// Answers what bots ask beside the questions of every member.
package final class BotCalls: BotPort {
    private let shards: Shards
    private let names: Names
    private let changes: Changes
    private let permits: BotPermits
    private let replies: CommandReplies

    package init(
        shards: Shards, names: Names, changes: Changes, permits: BotPermits, replies: CommandReplies
    ) {
        self.shards = shards
        self.names = names
        self.changes = changes
        self.permits = permits
        self.replies = replies
    }

    func channel(_ name: ChannelName, for bot: Identity, answer: @escaping Answer<BotChannel>) {
        shards.read(.all, by: bot, orRefuse: answer) { [names] queries -> BotChannel? in
            switch name {
            case .conversation(let id): try queries.channel(id, of: bot.user)
            case .user(let peer):
                try queries.channel(queries.pair(bot.user, peer, names), of: bot.user)
            case .group(let name): try queries.group(named: name, of: bot.user)
            }
        } then: { [self] found in
            if let found { return answer(.success(found)) }
            guard case .user(let peer) = name else { return answer(.failure(.noChannel)) }
            let opened: Answer<CommandResult> = unlessRefused(answer) { [self] result in
                switch result {
                case .conversation(let id, _):
                    // The conversation is made, so its answer must not meet a rate limit.
                    shards.readAdmitted(.any, for: .user(bot.user), afterChange(answer)) {
                        guard let made = try $0.channel(id, of: bot.user) else {
                            throw ServiceError.noChannel
                        }
                        return made
                    }
                case .refused(let error): answer(.failure(error))
                case .done, .sent: answer(.failure(.noChannel))
                }
            }
            changes.submit(.createDirect(peer: peer), by: bot, answer: opened)
        }
    }

    func channels(
        _ kind: ConversationKind?, _ listing: Listing, for bot: Identity,
        answer: @escaping Answer<ListView<BotChannel>>
    ) {
        shards.read(.all, by: bot, answer) { try $0.channels(of: bot.user, kind: kind, listing) }
    }

    func history(
        of conversation: ConversationID, _ request: HistoryRequest, for bot: Identity,
        answer: @escaping Answer<HistoryPage>
    ) {
        shards.read(.all, by: bot, answer) { queries in
            guard let page = try queries.history(of: conversation, request, bot: bot.user) else {
                throw ServiceError.noChannel
            }
            return page
        }
    }

    func people(
        _ wanted: [PersonName], andEverybody: Bool, in conversation: ConversationID,
        for program: Identity, answer: @escaping Answer<NamedPeople>
    ) {
        shards.read(.all, by: program, answer) { [names] queries in
            guard try queries.isMember(program.user, of: conversation) else {
                throw ServiceError.noChannel
            }
            return try queries.people(wanted, andEverybody: andEverybody, in: conversation, names)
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
}

extension ServiceError {
    fileprivate static let noChannel = ServiceError(
        .notFound, "no such conversation, or the bot is no member of it")
}
