import ChatModel
import Routing
import Session
import WireProtocol

/// The methods of Slack's Web API, for one call of one bot.
struct Methods: Sendable {
    static let otherAnswer: ServiceError = ServiceError(
        .internal, "the node answered something else")

    static let all: [String: @Sendable (Methods) async throws -> Fields] = [
        "auth.test": { try await $0.testAuth() },
        "apps.connections.open": { try await $0.openConnection() },
        "chat.postMessage": { try await $0.postMessage() },
        "chat.postEphemeral": { try await $0.postEphemeral() },
        "chat.update": { try await $0.updateMessage() },
        "chat.delete": { try await $0.deleteMessage() },
        "reactions.add": { try await $0.react(isRemoved: false) },
        "reactions.remove": { try await $0.react(isRemoved: true) },
        "conversations.list": { try await $0.listConversations() },
        "conversations.info": { try await $0.showConversation() },
        "conversations.members": { try await $0.listMembers() },
        "conversations.history": { try await $0.readHistory(ofThread: false) },
        "conversations.replies": { try await $0.readHistory(ofThread: true) },
        "conversations.open": { try await $0.openDirect() },
        "conversations.join": { try await $0.joinGroup() },
        "team.info": { ["team": $0.objects.team] },
        "bots.info": { try await $0.showBot() },
        "users.info": { try await $0.showUser() },
        "users.list": { try await $0.listUsers() },
        "files.getUploadURLExternal": { try await $0.beginUpload() },
        "files.completeUploadExternal": { try await $0.shareUploads() },
    ]

    /// Slack's names for what every bot may do. Errbot tells by them which API it is to use.
    static let scopes = """
        app_mentions:read,channels:history,channels:join,channels:read,chat:write,commands,\
        files:read,files:write,groups:history,groups:read,im:history,im:read,im:write,\
        reactions:read,reactions:write,team:read,users:read
        """

    let service: SlackService
    let bot: Identity
    let arguments: Arguments
    let objects: SlackObjects

    var node: NodePorts { service.node }
    var bots: any BotPort { service.programs.bots }
    var changes: any ChangePort { service.programs.changes }

    /// Makes a call of Magpie's own API as the bot.
    func call<Input, Output>(_ endpoint: Endpoint<Input, Output>, _ input: Input) async throws
        -> Output
    {
        try await service.routes.call(endpoint, input, by: bot)
    }

    /// The conversation that an argument names.
    func channel(_ name: String = "channel") async throws -> BotChannel {
        try await channel(SlackID.channel(in: arguments.required(name)))
    }

    func channel(_ name: ChannelName) async throws -> BotChannel {
        try await answer { bots.channel(name, for: bot, answer: $0) }
    }

    /// The message of a stamp and its thread; nil if the bot can read no such message.
    func place(of stamp: MessageStamp, in channel: BotChannel) async throws -> ReplyPlace? {
        if channel.isNew { return nil }
        return try await answer { bots.place(behind: stamp, in: channel.id, for: bot, answer: $0) }
    }

    func user(_ id: UserID) async throws -> UserView {
        guard let user = try await call(ProfileCalls.findUsers, .ids([id])).items.first else {
            throw SlackError("user_not_found", "there is no such user")
        }
        return user
    }

    /// What says where the next page of a list begins.
    func continuation(_ cursor: String?) -> Fields {
        let metadata: Fields = ["next_cursor": cursor ?? ""]
        return ["response_metadata": metadata]
    }

    private func testAuth() async throws -> Fields {
        let name = try await user(bot.user).username
        return [
            "url": objects.baseURL + "/", "team": "Magpie", "team_id": SlackID.team, "user": name,
            "user_id": SlackID.user(bot.user), "bot_id": SlackID.bot(bot.user),
            "is_enterprise_install": false,
        ]
    }

    private func openConnection() async throws -> Fields {
        let base = objects.baseURL
        let ticket = try await answer {
            service.programs.events.issueTicket(for: bot, baseURL: base, answer: $0)
        }
        return ["url": "ws\(base.dropFirst(4))\(SlackCalls.socketPath)?ticket=\(ticket)"]
    }

    private func showUser() async throws -> Fields {
        let found = try await user(arguments.user("user"))
        return ["user": objects.user(found)]
    }

    private func showBot() async throws -> Fields {
        let ids = [arguments["bot"].map(SlackID.user(in:)) ?? bot.user].compactMap { $0 }
        let found = try await call(ProfileCalls.findUsers, .ids(ids)).items
        guard let program = found.first, program.isBot else {
            throw SlackError("bot_not_found", "there is no such bot")
        }
        return ["bot": objects.bot(program)]
    }

    private func listUsers() async throws -> Fields {
        let list = try await call(ProfileCalls.findUsers, .matching(arguments.listing))
        if list.isPartial { throw ServiceError.shardIsDown }
        return continuation(list.cursor).with(["members": list.items.map(objects.user)])
    }
}
