package import Bytes

/// A ``Command`` about webhooks and bots.
///
/// A program has one device, whose id is the hash of its secret. So whatever signs a device out
/// also ends a program's token.
package enum ProgramCommand: Equatable, Sendable {
    /// Registers a bot. Partition: the user.
    case admitBot(NewAccount, BotSettings)
    /// Registers a webhook, which can write once it has joined its group. Partition: the user.
    case admitWebhook(NewAccount, WebhookOrigin)
    /// Partition: the bot.
    case changeBot(UserID, BotChange)
    /// Replaces a bot's device. Partition: the bot.
    case renewToken(UserID, DeviceID)
    /// Makes a socket the bot's newest, if its number is the highest so far. Partition: the bot.
    case claimSocket(UserID, DeviceID, number: UInt64)
    /// An admin, or an operator (nil), lets a webhook join. Partition: the group.
    case addWebhook(ConversationID, UserID, by: UserID?)
    /// An admin, or an operator (nil), removes a webhook. Partition: the group.
    case removeWebhook(ConversationID, UserID, by: UserID?)
    /// The bot has had the events of all entries up to this one. Partition: the conversation.
    case moveCursor(ConversationID, UserID, EntrySequence)
    /// One of `admitBot`, `changeBot` and `renewToken`, with the operator's account that asks, or
    /// ``UserID/server`` for the operator's token.
    indirect case asked(by: UserID, ProgramCommand)

    var slot: Slot {
        switch self {
        case .admitBot(let new, _), .admitWebhook(let new, _): new.user.slot
        case .changeBot(let bot, _), .renewToken(let bot, _), .claimSocket(let bot, _, _): bot.slot
        case .addWebhook(let conversation, _, _), .removeWebhook(let conversation, _, _),
            .moveCursor(let conversation, _, _):
            conversation.slot
        case .asked(_, let command): command.slot
        }
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        let kind = try reader.readByte()
        try self.init(kind: kind, from: &reader)
    }

    private init(kind: UInt8, from reader: inout ByteReader) throws(DecodeError) {
        switch kind {
        case 1:
            self = .admitBot(try reader.read(), try BotSettings(from: &reader))
        case 2:
            self = .admitWebhook(
                try reader.read(), try WebhookOrigin(from: &reader))
        case 3: self = .changeBot(try reader.readID(), try BotChange(from: &reader))
        case 4: self = .renewToken(try reader.readID(), try reader.readID())
        case 5:
            self = .claimSocket(
                try reader.readID(), try reader.readID(), number: try reader.readVarint())
        case 6:
            self = .addWebhook(
                try reader.readID(), try reader.readID(), by: try reader.readOptionalID())
        case 7:
            self = .removeWebhook(
                try reader.readID(), try reader.readID(), by: try reader.readOptionalID())
        case 8:
            self = .moveCursor(try reader.readID(), try reader.readID(), try reader.readVarint())
        case 9:
            let asker = try reader.readID(UserID.self)
            let inner = try reader.readByte()
            guard [1, 3, 4].contains(inner) else {
                throw .invalid(offset: reader.offset - 1, what: "program command")
            }
            self = .asked(by: asker, try ProgramCommand(kind: inner, from: &reader))
        default: throw .invalid(offset: reader.offset - 1, what: "program command")
        }
    }

    private var kind: UInt8 {
        switch self {
        case .admitBot: 1
        case .admitWebhook: 2
        case .changeBot: 3
        case .renewToken: 4
        case .claimSocket: 5
        case .addWebhook: 6
        case .removeWebhook: 7
        case .moveCursor: 8
        case .asked: 9
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(kind)
        switch self {
        case .admitBot(let new, let settings):
            new.write(to: &writer)
            settings.write(to: &writer)
        case .admitWebhook(let new, let origin):
            new.write(to: &writer)
            origin.write(to: &writer)
        case .changeBot(let bot, let change):
            writer.write(id: bot)
            change.write(to: &writer)
        case .renewToken(let bot, let device):
            writer.write(id: bot)
            writer.write(id: device)
        case .claimSocket(let bot, let device, let number):
            writer.write(id: bot)
            writer.write(id: device)
            writer.write(varint: number)
        case .addWebhook(let group, let webhook, let actor),
            .removeWebhook(let group, let webhook, let actor):
            writer.write(id: group)
            writer.write(id: webhook)
            writer.write(optionalID: actor)
        case .moveCursor(let conversation, let bot, let seq):
            writer.write(id: conversation)
            writer.write(id: bot)
            writer.write(varint: seq)
        case .asked(let asker, let command):
            writer.write(id: asker)
            command.write(to: &writer)
        }
    }
}

/// What an operator changes of a bot; nil keeps.
package struct BotChange: Equatable, PortableRecord {
    /// The name that people see.
    package var displayName: String?
    /// Empty removes the URL.
    package var eventsURL: String?
    /// A command that it has from now on.
    package var addCommand: String?
    /// A command that it has no longer.
    package var removeCommand: String?

    package init(
        displayName: String? = nil, eventsURL: String? = nil, addCommand: String? = nil,
        removeCommand: String? = nil
    ) {
        (self.displayName, self.eventsURL) = (displayName, eventsURL)
        (self.addCommand, self.removeCommand) = (addCommand, removeCommand)
    }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&displayName, &eventsURL)
        try coder.fields(&addCommand, &removeCommand)
    }
}
