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
    /// An answer that has not been erased.
    private struct Standing: Sendable {
        let number: UInt8
        let conversation: ConversationID
        let seq: EntrySequence
        let isPublic: Bool
    }

    private static let acknowledgement: UInt8 = 0
    private static let later: ClosedRange<UInt8> = 1...5
    private static let notice: UInt8 = 6
    /// Added to an answer's number, it is that of its erasure.
    private static let erasure: UInt8 = 16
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
        findUnused(Array(Self.later), of: command, by: bot, orRefuse: answer) { [self] unused in
            if reply.original == .kept {
                return post(reply, under: unused[...], to: command, by: bot, answer)
            }
            findOriginal(of: command, by: bot, orRefuse: answer) { [self] original in
                post(reply, for: original, under: unused[...], to: command, by: bot, answer)
            }
        }
    }

    /// Erases the newest answer that stands, if there is one.
    func withdraw(from command: SlashCommand, by bot: Identity, answer: @escaping Answer<Void>) {
        findOriginal(of: command, by: bot, orRefuse: answer) { [self] original in
            erase(original, of: command, by: bot, answer)
        }
    }

    private func post(
        _ reply: CommandReply, for original: Standing?, under numbers: ArraySlice<UInt8>,
        to command: SlashCommand, by bot: Identity, _ answer: @escaping Answer<Void>
    ) {
        if reply.original == .erased {
            return post(reply, under: numbers, to: command, by: bot) { [self] result in
                guard case .success = result else { return answer(result) }
                erase(original, of: command, by: bot) { answer($0.mapError(\.afterChange)) }
            }
        }
        guard let original, reply.original == .replaced || !original.isPublic else {
            return post(reply, under: numbers, to: command, by: bot, answer)
        }
        var edit = reply
        edit.isPublic = original.isPublic
        post(edit, under: numbers, over: original, to: command, by: bot, answer)
    }

    private func erase(
        _ original: Standing?, of command: SlashCommand, by bot: Identity,
        _ answer: @escaping Answer<Void>
    ) {
        guard let original else { return answer(.success(())) }
        let request = MessageRequest(
            .conversation(original.conversation),
            cid: Self.cid(original.number + Self.erasure, of: command), .erase(original.seq))
        changes.submit(.message(request), by: bot) { result in
            switch result {
            case .failure(let error), .success(.refused(let error)): answer(.failure(error))
            case .success: answer(.success(()))
            }
        }
    }

    private func findOriginal(
        of command: SlashCommand, by bot: Identity, orRefuse answer: @escaping Answer<Void>,
        then next: @escaping @Sendable (Standing?) -> Void
    ) {
        let find: @Sendable (Queries) throws -> Standing? = { [names] queries in
            let direct = try queries.relations.pair(bot.user, command.user, names)
            for number in (Self.acknowledgement...Self.later.upperBound).reversed() {
                let author = Author(user: bot.user, cid: Self.cid(number, of: command))
                for place in [command.conversation, direct] {
                    guard let seq = try queries.bots.message(sentAs: author, in: place) else {
                        continue
                    }
                    return Standing(
                        number: number, conversation: place, seq: seq, isPublic: place != direct)
                }
            }
            return nil
        }
        shards.read(.all, by: bot, orRefuse: answer, find, then: next)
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
        let bot = Identity(program: user, device: Identity.noDevice, nowMs: shards.wallMs)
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
            let places = [
                command.conversation, try queries.relations.pair(bot.user, command.user, names),
            ]
            return try numbers.filter { number in
                let author = Author(user: bot.user, cid: Self.cid(number, of: command))
                return try !places.contains { try queries.bots.hasUsed(author, in: $0) }
            }
        }
        shards.read(.all, by: bot, orRefuse: answer, find, then: next)
    }

    /// Takes the next number if another answer has just taken the first.
    private func post(
        _ reply: CommandReply, under numbers: ArraySlice<UInt8>, over original: Standing? = nil,
        to command: SlashCommand, by bot: Identity, _ answer: @escaping Answer<Void>
    ) {
        guard let number = numbers.first else {
            return answer(.failure(ServiceError(.gone, "this command has had all its answers")))
        }
        changes.submit(request(reply, number, command, over: original), by: bot) { [self] result in
            switch result {
            case .success(.sent(let sent)) where !sent.isDuplicate: answer(.success(()))
            case .failure(let error) where error.code != .conflict,
                .success(.refused(let error)) where error.code != .conflict:
                if error.code == .permissionDenied, !reply.isPublic, number != Self.notice {
                    postNotice("This bot may not send you its private answer.", command, bot)
                }
                answer(.failure(error))
            default:
                post(
                    reply, under: numbers.dropFirst(), over: original, to: command, by: bot, answer)
            }
        }
    }

    private func postNotice(_ text: String, _ command: SlashCommand, _ bot: Identity) {
        let reply = CommandReply(
            MessageContent(text: text), isPublic: true, isAcknowledgement: false)
        insist(on: reply, under: Self.notice, to: command, by: bot) { _ in }
    }

    private func request(
        _ reply: CommandReply, _ number: UInt8, _ command: SlashCommand, over original: Standing?
    ) -> ChangeRequest {
        var content = reply.content
        let cid = Self.cid(number, of: command)
        if !reply.isPublic { content.mentions = [] }
        if let original {
            let edit = MessageChange.edit(original.seq, content)
            return .message(MessageRequest(.conversation(original.conversation), cid: cid, edit))
        }
        if reply.isPublic {
            content.replyTo = command.seq
            content.thread = command.thread.map {
                ThreadLink(root: $0, isAlsoInConversation: false)
            }
        }
        let target: SendTarget =
            reply.isPublic ? .conversation(command.conversation) : .user(command.user)
        return .message(.send(target, cid: cid, content: content))
    }

    private static func cid(_ number: UInt8, of command: SlashCommand) -> ClientMessageID {
        var writer = ByteWriter(capacity: 32)
        writer.write(id: command.conversation)
        writer.write(varint: command.seq)
        writer.write(number)
        return ClientMessageID(hash: SHA256.hash(writer.bytes))
    }
}
