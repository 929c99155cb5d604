import Bytes
package import ChatModel

/// A ``Command`` about webhooks and bots.
///
/// A program has one device, whose id is the hash of its secret. So whatever signs a device out
/// also ends a program's token.
package enum ProgramCommand: Equatable, Sendable {
    case admitBot(NewAccount, BotSettings)
    /// Registers a webhook, which can write once it has joined its group.
    case admitWebhook(NewAccount, WebhookOrigin)
    case changeBot(UserID, BotChange)
    /// Replaces a bot's device.
    case renewToken(UserID, DeviceID)
    /// Makes a socket the bot's newest, if its number is the highest so far.
    case claimSocket(UserID, DeviceID, number: UInt64)
    /// An admin, or an operator (nil), lets a webhook join.
    case addWebhook(ConversationID, UserID, by: UserID?)
    /// An admin, or an operator (nil), removes a webhook.
    case removeWebhook(ConversationID, UserID, by: UserID?)
    /// The bot has had the events of all entries up to this one.
    case moveCursor(ConversationID, UserID, EntrySequence)
    /// One of `admitBot`, `changeBot` and `renewToken`, with the operator's account that asks, or
    /// ``UserID/server`` for the operator's token.
    indirect case asked(by: UserID, ProgramCommand)

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.admitBot)
        case 2: self = try reader.read(Self.admitWebhook)
        case 3: self = try reader.read(Self.changeBot)
        case 4: self = try reader.read(Self.renewToken)
        case 5: self = try reader.read(Self.claimSocket)
        case 6: self = try reader.read(Self.addWebhook)
        case 7: self = try reader.read(Self.removeWebhook)
        case 8: self = try reader.read(Self.moveCursor)
        case 9:
            let asker: UserID = try reader.read()
            var ahead = reader
            guard [1, 3, 4].contains(try ahead.readByte()) else {
                throw ahead.unknown("program command")
            }
            self = .asked(by: asker, try Self(from: &reader))
        default: throw reader.unknown("program command")
        }
    }

    func define(_ visitor: inout CommandVisitor, askedBy asker: UserID? = nil) throws {
        switch self {
        case .admitBot(let new, let settings):
            visitor.fields(kind: 1, new, settings)
            try visitor.rule(in: .of(new.user), since: 3, .addition) {
                try ProgramRules($0).admitBot(new, settings, by: asker)
            }
        case .admitWebhook(let new, let origin):
            visitor.fields(kind: 2, new, origin)
            try visitor.rule(in: .of(new.user), since: 3, .addition) {
                try ProgramRules($0).admit(new, as: .webhook(origin))
            }
        case .changeBot(let bot, let change):
            visitor.fields(kind: 3, bot, change)
            try visitor.rule(in: .of(bot), since: 3, .urgent) {
                try ProgramRules($0).change(bot, change, by: asker)
            }
        case .renewToken(let bot, let device):
            visitor.fields(kind: 4, bot, device)
            try visitor.rule(in: .of(bot), since: 3, .revocation) {
                try ProgramRules($0).renewToken(of: bot, device, for: asker)
            }
        case .claimSocket(let bot, let device, let number):
            visitor.fields(kind: 5, bot, device, number)
            try visitor.rule(in: .of(bot), since: 3, .routine) {
                try ProgramRules($0).claimSocket(of: bot, device, number: number)
            }
        case .addWebhook(let group, let webhook, let actor):
            visitor.fields(kind: 6, group, webhook, actor)
            try visitor.rule(in: .of(group), since: 3, .routine) {
                try ProgramRules($0).addWebhook(webhook, to: group, by: actor)
            }
        case .removeWebhook(let group, let webhook, let actor):
            visitor.fields(kind: 7, group, webhook, actor)
            try visitor.rule(in: .of(group), since: 3, .urgent) {
                try ProgramRules($0).removeWebhook(webhook, from: group, by: actor)
            }
        case .moveCursor(let conversation, let bot, let seq):
            visitor.fields(kind: 8, conversation, bot, seq)
            try visitor.rule(in: .of(conversation), since: 3, .routine) {
                try ProgramRules($0).moveCursor(of: bot, in: conversation, to: seq)
            }
        case .asked(let asker, let command):
            visitor.fields(kind: 9, asker)
            visitor.require(level: 5)
            try command.define(&visitor, askedBy: asker)
        }
    }
}
