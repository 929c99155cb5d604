import ChatModel
import ChatText
import Secrets
import Session
import WireProtocol

/// `chat.*`, `reactions.*` and `files.*`: the methods that change messages.
extension Methods {
    /// The most conversations that one call shares files with.
    private static let sharesMax = 20

    func postMessage() async throws -> Fields {
        let channel = try await channel()
        var content = try await content(for: channel)
        let root = try await reply(&content, in: channel)
        let sent = try await submit(.send(content), in: channel)
        return shown(content, at: MessageStamp(seq: sent.seq, atMs: sent.atMs), root, in: channel)
    }

    func postEphemeral() async throws -> Fields {
        let user = try arguments.user("user")
        let direct = try await SlackError.naming([.notFound: "user_not_found"]) {
            try await channel(.user(user))
        }
        let sent = try await submit(.send(content(for: direct)), in: direct)
        return ["message_ts": SlackID.timestamp(MessageStamp(seq: sent.seq, atMs: sent.atMs))]
    }

    func updateMessage() async throws -> Fields {
        let channel = try await channel()
        let target = try await ownMessage(in: channel, otherwise: "cant_update_message")
        let content = try await content(for: channel)
        _ = try await SlackError.naming(Self.words(forbidden: "cant_update_message")) {
            try await submit(.edit(target.seq, content), in: channel)
        }
        return shown(content, at: target, nil, in: channel).with(["text": text(of: content)])
    }

    func deleteMessage() async throws -> Fields {
        let channel = try await channel()
        let target = try await ownMessage(in: channel, otherwise: "cant_delete_message")
        _ = try await SlackError.naming(Self.words(forbidden: "cant_delete_message")) {
            try await submit(.erase(target.seq), in: channel)
        }
        return ["channel": SlackID.channel(channel), "ts": SlackID.timestamp(target)]
    }

    func react(isRemoved: Bool) async throws -> Fields {
        let (channel, stamp) = (try await channel(), try arguments.messageStamp("timestamp"))
        guard try await place(of: stamp, in: channel) != nil else { throw Self.noMessage }
        let name = try arguments.required("name")
        let code = name.hasPrefix(":") ? String(name.dropFirst().dropLast()) : name
        guard let emoji = Reaction.emoji(Emoji.named(code) ?? name) else {
            throw SlackError("invalid_name", "name: is not the name of an emoji that Magpie knows")
        }
        var words = Self.words(forbidden: "restricted_action")
        words[.invalidArgument] = "message_not_found"
        words[.conflict] = isRemoved ? "no_reaction" : "already_reacted"
        _ = try await SlackError.naming(words) {
            try await submit(
                .annotate(stamp.seq, .reaction(emoji, isRemoved: isRemoved)), in: channel)
        }
        return [:]
    }

    func beginUpload() async throws -> Fields {
        let name = ShownName.cleaned(try arguments.required("filename"))
        guard (1...node.sockets.facts.limits.nameBytes).contains(name.utf8.count) else {
            throw Arguments.invalid("filename", "is empty or too long")
        }
        guard let size = UInt64(try arguments.required("length")) else {
            throw Arguments.invalid("length", "is not the number of the file's bytes")
        }
        let request = UploadRequest(type: MediaType.of(name), size: size, contentHash: nil)
        let blob = try await answer { node.uploads.createUpload(request, by: bot, answer: $0) }.blob
        let permit = bots.permit(toUpload: blob, by: bot)
        return [
            "upload_url": objects.baseURL + SlackCalls.upload(permit).target,
            "file_id": SlackID.file(blob, name: name),
        ]
    }

    /// A file that no message shows is deleted, so a conversation is required.
    func shareUploads() async throws -> Fields {
        let files = try arguments.structure("files").array.map { entry -> MediaReference in
            guard let file = entry["id"].text.flatMap(SlackID.file(in:)) else {
                throw Arguments.invalid("files", "has an id that no upload got")
            }
            return MediaReference(blob: file.blob, name: file.name)
        }
        if files.isEmpty { throw Arguments.invalid("files", "is missing") }
        var messages: [(channel: BotChannel, content: MessageContent)] = []
        for channel in try await destinations() {
            var content = try await content(for: channel, text: "initial_comment", mayBeEmpty: true)
            content.media = files
            _ = try await reply(&content, in: channel)
            if let objection = channel.objection, !content.isHiddenReply { throw objection }
            messages.append((channel, content))
        }
        _ = try await SlackError.naming([.notFound: "file_not_found"]) {
            for (index, message) in messages.enumerated() {
                // A call that is stopped halfway is repeated, which must double nothing.
                let cid = messages.count > 1 ? ClientMessageID(of: message.content) : nil
                _ = try await ServiceError.step(hasChanged: index > 0) {
                    try await submit(.send(message.content), in: message.channel, cid: cid)
                }
            }
        }
        return ["files": files.map(SlackObjects.file)]
    }

    /// The conversation of `channel_id`, or those of the list `channels`.
    private func destinations() async throws -> [BotChannel] {
        guard arguments["channel_id"] == nil, let list = arguments["channels"] else {
            return [try await channel("channel_id")]
        }
        let names = list.parts(separatedBy: ",").compactMap(\.trimmed.nonEmpty)
        let most = arguments["thread_ts"] == nil ? Self.sharesMax : 1
        guard (1...most).contains(names.count) else {
            throw Arguments.invalid("channels", "are 1 to \(Self.sharesMax), or 1 with thread_ts")
        }
        var found: [BotChannel] = []
        for name in names {
            let channel = try await channel(SlackID.channel(in: name))
            if !found.contains(where: { $0.id == channel.id }) { found.append(channel) }
        }
        return found
    }

    // MARK: What they share

    private static var noMessage: SlackError {
        SlackError("message_not_found", "there is no message with this timestamp")
    }

    private static func words(forbidden: String) -> [ErrorCode: String] {
        [.notFound: "message_not_found", .gone: "message_not_found", .permissionDenied: forbidden]
    }

    private func content(for channel: BotChannel, text: String = "text", mayBeEmpty: Bool = false)
        async throws -> MessageContent
    {
        let message = try service.composer.converting(for: bot) {
            try arguments.message(text: text)
        }
        guard message.isEmpty else {
            return try await service.composer.content(of: message, to: channel.target, by: bot)
        }
        guard mayBeEmpty else {
            let plain = "the message has nothing to show"
            throw SlackError("no_text", arguments.hasControls ? Controls.explanation : plain)
        }
        return MessageContent(text: "")
    }

    /// Makes a message the reply that `thread_ts` asks for, if any. Returns its true `thread_ts`.
    private func reply(_ content: inout MessageContent, in channel: BotChannel) async throws
        -> MessageStamp?
    {
        guard arguments["thread_ts"] != nil else { return nil }
        guard let place = try await place(of: arguments.messageStamp("thread_ts"), in: channel)
        else { throw Arguments.invalid("thread_ts", "is no message here") }
        place.put(&content, isAlsoInConversation: arguments.isTrue("reply_broadcast"))
        return place.root
    }

    private func submit(
        _ change: MessageChange, in channel: BotChannel, cid: ClientMessageID? = nil
    ) async throws -> Sent {
        let request = MessageRequest(channel.target, cid: cid ?? service.newCID(), change)
        switch try await answer({ changes.submit(.message(request), by: bot, answer: $0) }) {
        case .sent(let sent): return sent
        case .refused(let error): throw error
        case .done, .conversation: throw Methods.otherAnswer
        }
    }

    /// The message that `ts` names. A bot that is an admin could otherwise erase those of others.
    private func ownMessage(in channel: BotChannel, otherwise word: String) async throws
        -> MessageStamp
    {
        let stamp = try arguments.messageStamp("ts")
        guard try await place(of: stamp, in: channel) != nil else { throw Self.noMessage }
        let seq = stamp.seq
        let page = try await call(PageCalls.listEntries, (channel.id, (.after(seq - 1), 1), true))
        guard let entry = page.entries.first, entry.seq == seq,
            case .message(let message) = entry.body, !message.isErased
        else { throw Self.noMessage }
        guard entry.from == bot.user else {
            throw SlackError(word, "a bot changes only its own messages")
        }
        return MessageStamp(seq: seq, atMs: entry.atMs)
    }

    private func text(of content: MessageContent) -> String {
        TextForBots.slack(content.text, ids: [:], marksAddresses: false)
    }

    private func shown(
        _ content: MessageContent, at stamp: MessageStamp, _ root: MessageStamp?,
        in channel: BotChannel
    ) -> Fields {
        let ts = SlackID.timestamp(stamp)
        let message: Fields = [
            "type": "message", "user": SlackID.user(bot.user), "bot_id": SlackID.bot(bot.user),
            "text": text(of: content), "ts": ts, "thread_ts": root.map(SlackID.timestamp),
        ]
        return ["channel": SlackID.channel(channel), "ts": ts, "message": message]
    }
}

extension ClientMessageID {
    /// The same for the same text and files.
    fileprivate init(of content: MessageContent) {
        let parts = content.media.map { "\($0.blob)\($0.name)" } + [content.text]
        self.init(hash: SHA256.hash(Array(parts.joined(separator: "\n").utf8)))
    }
}
