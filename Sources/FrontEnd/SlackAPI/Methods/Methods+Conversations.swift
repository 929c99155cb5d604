import ChatModel
import Session
import WireProtocol

/// `conversations.*`. A bot sees only those that it is a member of.
extension Methods {
    func listConversations() async throws -> Fields {
        let (kinds, listing) = (try wantedKinds(), arguments.listing)
        let list = try await answer { bots.channels(kinds, listing, for: bot, answer: $0) }
        // Slack's clients would take a short list for the whole.
        if list.isPartial { throw ServiceError.shardIsDown }
        return continuation(list.cursor).with(["channels": list.items.map(objects.channel)])
    }

    /// Without `types` these are all groups: a group is closed unless its owner opens it, so
    /// Slack's default would find hardly any.
    private func wantedKinds() throws -> Set<BotChannel.Kind> {
        let list = arguments.words("types")
        var kinds: Set<BotChannel.Kind> = list.isEmpty ? [.openGroup, .closedGroup] : []
        for type in list {
            switch type {
            case "public_channel": kinds.insert(.openGroup)
            case "private_channel": kinds.insert(.closedGroup)
            case "im": kinds.insert(.direct)
            case "mpim": break
            default:
                throw SlackError(
                    "invalid_types", "types: are public_channel, private_channel, mpim and im")
            }
        }
        return kinds
    }

    func showConversation() async throws -> Fields { try await opened(channel()) }

    func listMembers() async throws -> Fields {
        let (channel, listing) = (try await channel(), arguments.listing)
        if channel.isNew, let peer = channel.peer {
            return continuation(nil).with([
                "members": Set([bot.user, peer]).sorted().map(SlackID.user)
            ])
        }
        let list = try await call(
            ConversationCalls.listMembers, (channel.id, listing.cursor, listing.limit))
        return continuation(list.cursor).with(["members": list.items.map { SlackID.user($0.user) }])
    }

    func readHistory(ofThread: Bool) async throws -> Fields {
        let channel = try await channel()
        var request = HistoryRequest()
        request.oldest = try arguments.stamp("oldest")
        request.latest = try arguments.stamp("latest").flatMap { $0.atMs > 0 ? $0 : nil }
        request.isInclusive = arguments.isTrue("inclusive")
        request.limit =
            ofThread ? arguments.limit(usual: 1_000, most: 1_000) : arguments.listing.limit
        if ofThread {
            let stamp = try arguments.messageStamp("ts", otherwise: "thread_not_found")
            guard try await place(of: stamp, in: channel) != nil else { throw Self.noThread }
            request.thread = stamp.seq
        }
        if let cursor = arguments["cursor"] {
            guard let seq = UInt64(cursor) else { throw Arguments.invalid("cursor", "is not ours") }
            request.start = seq
        }
        if channel.isNew {
            return continuation(nil).with(["messages": [Fields](), "has_more": false])
        }
        let id = channel.id
        let page = try await answer { bots.history(of: id, request, for: bot, answer: $0) }
        if ofThread, page.messages.isEmpty { throw Self.noThread }
        return continuation(page.next.map { String($0) }).with([
            "messages": page.messages.map { objects.message($0, in: id) },
            "has_more": page.next != nil,
        ])
    }

    private static var noThread: SlackError {
        SlackError("thread_not_found", "there is no message with this timestamp")
    }

    func openDirect() async throws -> Fields {
        guard arguments["users"] != nil else { return try await showConversation() }
        let user = try arguments.user("users")
        return try await SlackError.naming([.notFound: "user_not_found"]) {
            try await opened(channel(.user(user)))
        }
    }

    func joinGroup() async throws -> Fields {
        let name = SlackID.channel(in: try arguments.required("channel"))
        guard case .conversation(let id) = name else { return try await opened(channel(name)) }
        _ = try await call(PeopleCalls.joinGroup, id)
        return shown(try await ServiceError.step(hasChanged: true) { try await channel(name) })
    }

    /// The bot learns the conversation's id, so a new one is made, as the call's last step.
    private func opened(_ channel: BotChannel) async throws -> Fields {
        if case .user(let peer) = channel.target {
            let made = try await answer {
                changes.submit(.createDirect(peer: peer), by: bot, answer: $0)
            }
            if case .refused(let error) = made { throw error }
        }
        return shown(channel)
    }

    private func shown(_ channel: BotChannel) -> Fields { ["channel": objects.channel(channel)] }
}
