import Bytes
import ChatEngine
import ChatModel
package import NodeCore
import Secrets
import Session

/// Makes and checks the texts in URLs that let their holder do one thing as a bot. Every node can
/// check them, and they end with the bot's token.
package struct BotPermits: Sendable {
    private static let ticketMs: Milliseconds = 60_000
    private static let uploadMs: Milliseconds = 3_600_000
    private static let commandMs: Milliseconds = 30 * 60_000
    private static let over = ServiceError(.notFound, "this URL is not or no longer good")

    private let shards: Shards

    package init(shards: Shards) { self.shards = shards }

    func ticket(_ ticket: SocketTicket) -> String {
        seal(.botSocket, ticket.bot, lifeMs: Self.ticketMs) {
            $0.write(varint: ticket.number)
            $0.write(text: ticket.baseURL)
        }
    }

    /// Apply checks its device, when the socket is claimed.
    func ticket(in text: String) -> SocketTicket? {
        open(text, .botSocket) { (number: try $0.readVarint(), url: try $0.readText()) }
            .map { SocketTicket(bot: $0.bot, number: $0.value.number, baseURL: $0.value.url) }
    }

    /// False for a bot whose permit is from before everybody was signed out.
    func isOfPresentKey(_ bot: Identity) -> Bool { bot.key == shards.key.generation }

    func upload(_ blob: BlobID, by bot: Identity) -> String {
        seal(.botUpload, bot, lifeMs: Self.uploadMs) { $0.write(id: blob) }
    }

    func redeemUpload(_ text: String, answer: @escaping Answer<(bot: Identity, blob: BlobID)>) {
        redeem(open(text, .botUpload) { try $0.readID(BlobID.self) }) {
            answer($0.map { ($0.bot, $0.value) })
        }
    }

    func command(_ command: SlashCommand, to bot: Identity) -> String {
        seal(.botCommand, bot, lifeMs: Self.commandMs) {
            $0.write(id: command.conversation)
            $0.write(varint: command.seq)
            $0.write(id: command.user)
            if let thread = command.thread { $0.write(varint: thread) }
        }
    }

    func redeemCommand(
        _ text: String, answer: @escaping Answer<(bot: Identity, command: SlashCommand)>
    ) {
        let opened = open(text, .botCommand) {
            var command = SlashCommand(
                conversation: try $0.readID(), seq: try $0.readVarint(), user: try $0.readID())
            if $0.remaining > 0 { command.thread = try $0.readVarint() }
            return command
        }
        redeem(opened) { answer($0.map { ($0.bot, $0.value) }) }
    }

    private func seal(
        _ purpose: TokenPurpose, _ bot: Identity, lifeMs: Milliseconds,
        _ write: (inout ByteWriter) -> Void
    ) -> String {
        var writer = ByteWriter(capacity: 96)
        writer.write(id: bot.user)
        writer.write(id: bot.device)
        writer.write(varint: shards.wallMs + lifeMs)
        write(&writer)
        return SealedToken.seal(
            purpose: purpose.rawValue, payload: writer.bytes, key: shards.key.bytes)
    }

    private func open<Value>(
        _ text: String, _ purpose: TokenPurpose, _ read: (inout ByteReader) throws -> Value
    ) -> (bot: Identity, value: Value)? {
        let key = shards.key.present
        guard let payload = SealedToken.open(text, purpose: purpose.rawValue, key: key.bytes) else {
            return nil
        }
        let nowMs = shards.wallMs
        return try? ByteReader.readAll(payload) { reader -> (bot: Identity, value: Value) in
            var bot = Identity(
                program: try reader.readID(), device: try reader.readID(), nowMs: nowMs)
            bot.key = key.generation
            guard try reader.readVarint() > nowMs else { throw Self.over }
            return (bot, try read(&reader))
        }
    }

    private func redeem<Value: Sendable>(
        _ opened: (bot: Identity, value: Value)?,
        answer: @escaping Answer<(bot: Identity, value: Value)>
    ) {
        guard let opened else { return shards.refuse(answer, Self.over) }
        let bot = opened.bot
        let keyNumber = shards.key.number
        shards.read(shards.fresh(bot.user), for: .device(bot.device), answer) { [shards] queries in
            // The barrier may have brought a newer key.
            guard try queries.device(bot.user, bot.device) != nil, shards.key.number == keyNumber
            else { throw Self.over }
            return opened
        }
    }
}
