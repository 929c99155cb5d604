import Bytes
package import ChatEngine
import ChatModel
package import NodeCore
import Secrets
import Session

/// Posts what bots answer to slash commands, and says so when they do not.
///
/// A command has a fixed set of client message ids, which every node can compute. The rows know
/// which of them are used, so no node has to count answers, and a notice is posted only once.
package final class CommandReplies: Sendable {
    private static let acknowledgement: UInt8 = 0
    private static let later: ClosedRange<UInt8> = 1...5
    private static let notice: UInt8 = 6
    private static let triesMax = 10

    private let shards: Shards
    private let names: Names
    private let changes: Changes

    package init(shards: Shards, names: Names, changes: Changes) {
        (self.shards, self.names, self.changes) = (shards, names, changes)
    }

    func post(
        _ reply: CommandReply, to command: SlashCommand, by bot: Identity,
        answer: @escaping Answer<Void>
    ) {
        guard !reply.isAcknowledgement else {
            return insist(on: reply, under: Self.acknowledgement, to: command, by: bot, answer)
        }
        findUnused(Array(Self.later), of: command, by: bot, orRefuse: answer) { [self] in
            post(reply, under: $0[...], to: command, by: bot, answer)
        }
    }

    /// No bot learns that an acknowledgement's answer or a notice has failed, so the node tries
    /// again by itself. One that the group does not take goes to the person instead.
    private func insist(
        on reply: CommandReply, under number: UInt8, to command: SlashCommand, by bot: Identity,
        tries: Int = CommandReplies.triesMax, _ answer: @escaping Answer<Void>
    ) {
        post(reply, under: [number], to: command, by: bot) { [self] result in
            guard case .failure(let error) = result, tries > 1,
                error.isPassing || error.code == .permissionDenied && reply.isPublic
            else { return answer(result) }
            var again = reply
            if !error.isPassing { again.isPublic = false }
            shards.later(after: .milliseconds(error.retryAfterMs ?? 0)) { [self, again] in
                insist(on: again, under: number, to: command, by: bot, tries: tries - 1, answer)
            }
        }
    }

    /// Replies in the bot's name that it did not answer, unless it did.
    func noteUnanswered(
        _ command: SlashCommand, by user: UserID, tries: Int = CommandReplies.triesMax
    ) {
        let bot = Identity(program: user, device: DeviceID(high: 0, low: 0), nowMs: shards.wallMs)
        let all = Array(Self.acknowledgement...Self.notice)
        let retry: Answer<Void> = { [self] result in
            guard case .failure(let error) = result, error.isPassing, tries > 1 else { return }
            shards.later(after: .milliseconds(error.retryAfterMs ?? 0)) { [self] in
                noteUnanswered(command, by: user, tries: tries - 1)
            }
        }
        findUnused(all, of: command, by: bot, orRefuse: retry) { [self] unused in
            if unused == all {
                postNotice("This bot did not answer. Try again later.", command, bot)
            }
        }
    }

    private func findUnused(
        _ numbers: [UInt8], of command: SlashCommand, by bot: Identity,
        orRefuse answer: @escaping Answer<Void>, then next: @escaping @Sendable ([UInt8]) -> Void
    ) {
        let find: @Sendable (Queries) throws -> [UInt8] = { [names] queries in
            let places = [command.conversation, try queries.pair(bot.user, command.user, names)]
            return try numbers.filter { number in
                let author = Author(user: bot.user, cid: Self.cid(number, of: command))
                return try !places.contains { try queries.hasUsed(author, in: $0) }
            }
        }
        shards.read(.all, by: bot, orRefuse: answer, find, then: next)
    }

    /// Takes the next number if another answer has just taken the first.
    private func post(
        _ reply: CommandReply, under numbers: ArraySlice<UInt8>, to command: SlashCommand,
        by bot: Identity, _ answer: @escaping Answer<Void>
    ) {
        guard let number = numbers.first else {
            return answer(.failure(ServiceError(.gone, "this command has had all its answers")))
        }
        changes.submit(request(reply, number, command), by: bot) { [self] result in
            switch result {
            case .success(.sent(let sent)) where !sent.isDuplicate: answer(.success(()))
            case .failure(let error) where error.code != .conflict,
                .success(.refused(let error)) where error.code != .conflict:
                if error.code == .permissionDenied, !reply.isPublic, number != Self.notice {
                    postNotice("This bot may not send you its private answer.", command, bot)
                }
                answer(.failure(error))
            default: post(reply, under: numbers.dropFirst(), to: command, by: bot, answer)
            }
        }
    }

    private func postNotice(_ text: String, _ command: SlashCommand, _ bot: Identity) {
        let reply = CommandReply(
            MessageContent(text: text), isPublic: true, isAcknowledgement: false)
        insist(on: reply, under: Self.notice, to: command, by: bot) { _ in }
    }

    private func request(_ reply: CommandReply, _ number: UInt8, _ command: SlashCommand)
        -> ChangeRequest
    {
        var content = reply.content
        if reply.isPublic { content.replyTo = command.seq } else { content.mentions = [] }
        let target: SendTarget =
            reply.isPublic ? .conversation(command.conversation) : .user(command.user)
        return .message(.send(target, cid: Self.cid(number, of: command), content: content))
    }

    private static func cid(_ number: UInt8, of command: SlashCommand) -> ClientMessageID {
        var writer = ByteWriter(capacity: 32)
        writer.write(id: command.conversation)
        writer.write(varint: command.seq)
        writer.write(number)
        return ClientMessageID(hash: SHA256.hash(writer.bytes))
    }
}
