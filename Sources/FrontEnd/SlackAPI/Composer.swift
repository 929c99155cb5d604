import ChatModel
import ChatText
import Encodings
import NIOCore
import Platform
import Session

/// Makes the content of a message of what a program has sent.
struct Composer: Sendable {
    let sockets: any SocketPort
    let bots: any BotPort
    let clock: any Clock

    /// Runs a conversion, which takes time out of the program's share of work.
    func converting<Value>(for program: Identity, _ convert: () throws -> Value) rethrows -> Value {
        let start = clock.monotonicNanoseconds()
        defer {
            let spent = (clock.monotonicNanoseconds() &- start) / 1_000
            _ = sockets.charge(program.user, microseconds: Int(clamping: spent))
        }
        return try convert()
    }

    /// The text with the user names of the people that it names, and the members among them.
    func content(of message: ProgramMessage, to target: SendTarget, by program: Identity)
        async throws -> MessageContent
    {
        let (keys, isForAll) = (message.people, message.mentionsEverybody)
        var named = NamedPeople()
        if !keys.isEmpty || isForAll {
            let wanted = keys.map { SlackID.user(in: $0).map(PersonName.id) ?? .username($0) }
            named = try await answer {
                bots.people(
                    wanted, andEverybody: isForAll, at: target, for: program, answer: $0)
            }
        }
        var names: [String: String] = [:]
        for (key, name) in zip(keys, named.usernames) { names[key] = name }
        let groups = try await groups(message.groups, for: program)
        let text = converting(for: program) {
            message.text(names: names, groups: groups, bytesMax: sockets.facts.limits.textBytes)
        }
        return MessageContent(text: text, mentions: named.mentions)
    }

    /// The names of those groups that the keys name by id, and of which the program is a member.
    private func groups(_ keys: [String], for program: Identity) async throws -> [String: String] {
        var names: [String: String] = [:]
        for key in keys {
            let name = SlackID.channel(in: key)
            guard case .conversation = name else { continue }
            do {
                let group = try await answer { bots.channel(name, for: program, answer: $0) }
                names[key] = group.name.nonEmpty
            } catch let error as ServiceError where error.code == .notFound {}
        }
        return names
    }

    /// The same for a webhook, in the thread that it names. Its sender may have kept a `thread_ts`
    /// from Slack, so a wrong one does not cost the message.
    func content(of message: ProgramMessage, by webhook: AdmittedWebhook) async throws
        -> MessageContent
    {
        let (group, program) = (webhook.group, webhook.identity)
        var content = try await content(of: message, to: .conversation(group), by: program)
        guard let named = message.source["thread_ts"].text.flatMap(SlackID.message(in:)) else {
            return content
        }
        let place = try await answer {
            bots.place(behind: named, in: group, for: program, answer: $0)
        }
        place?.put(&content, isAlsoInConversation: message.source["reply_broadcast"].isTrue)
        return content
    }

    /// Posts a bot's answer to a command. False when the body has nothing to show or do.
    func reply(
        _ body: JSON, isAcknowledgement: Bool, to command: SlashCommand, by bot: Identity
    ) async throws -> Bool {
        let message = converting(for: bot) { ProgramMessage(slack: body) }
        let deletes = !isAcknowledgement && body["delete_original"].isTrue
        if message.isEmpty {
            if deletes { try await answer { bots.withdrawReply(to: command, by: bot, answer: $0) } }
            return deletes
        }
        let kind = body["response_type"].text
        var reply = CommandReply(
            try await content(of: message, to: .conversation(command.conversation), by: bot),
            isPublic: kind == "in_channel", isAcknowledgement: isAcknowledgement)
        if deletes {
            reply.original = .erased
        } else if body["replace_original"].isTrue {
            reply.original = kind == "ephemeral" ? .replacedIfPrivate : .replaced
        }
        try await answer { [reply] in bots.reply(reply, to: command, by: bot, answer: $0) }
        return true
    }

    /// Posts the answer that came with a command's acknowledgement. Nobody waits for the outcome,
    /// so a passing failure is tried again here. The answer's fixed cid makes that safe.
    func acknowledge(_ permit: String, with body: JSON, on loop: any EventLoop, tries: Int = 5) {
        guard body.isObject else { return }
        Task {
            do {
                let (bot, command) = try await answer { bots.redeemCommand(permit, answer: $0) }
                _ = try await reply(body, isAcknowledgement: true, to: command, by: bot)
            } catch let error as ServiceError where error.isPassing && tries > 1 {
                let waitMs = Int64(clamping: max(error.retryAfterMs ?? 0, 250))
                loop.scheduleTask(in: .milliseconds(waitMs)) {
                    acknowledge(permit, with: body, on: loop, tries: tries - 1)
                }
            }
        }
    }
}

extension JSON {
    /// A bot's answer to a command, which is a message in JSON or plain text.
    init(answer bytes: [UInt8]) {
        let text =
            (try? Charset(named: nil).decode(bytes))?.trimmed ?? "(The bot's answer is not UTF-8.)"
        self =
            text.hasPrefix("{") ? JSON(Array(text.utf8)) : JSON(object: ["text": JSON(text: text)])
    }
}
