package import Bytes

/// The two kinds of accounts that programs use.
package enum ProgramKind: UInt8, Sendable {
    /// Reads and writes like a member, and is told what happens.
    case bot = 1
    /// Only writes, and only to one group.
    case webhook = 2

    /// The most that a group has of this kind.
    package var perGroupMax: Int { self == .bot ? 100 : 20 }
}

/// Where a webhook writes and how it came about.
package struct WebhookOrigin: Equatable, Sendable {
    /// Its one group.
    package var group: ConversationID
    /// Nil when it was made with the operator's token.
    package var maker: UserID?
    /// When it was made.
    package var atMs: Milliseconds

    package init(group: ConversationID, maker: UserID?, atMs: Milliseconds) {
        (self.group, self.maker, self.atMs) = (group, maker, atMs)
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(
            group: try reader.readID(), maker: try reader.readOptionalID(),
            atMs: try reader.readVarint())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(id: group)
        writer.write(optionalID: maker)
        writer.write(varint: atMs)
    }
}

/// How a bot gets its events, and which commands it has.
package struct BotSettings: Equatable, Sendable {
    /// The most commands of a bot.
    package static let commandsMax = 50
    /// The most bytes of ``eventsURL``.
    package static let urlBytesMax = 2_048

    /// Where its events are posted; nil when it takes them from a socket.
    package var eventsURL: String?
    /// Each begins with a slash. They ascend.
    package var commands: [String]
    /// The number of its newest socket, which alone gets events.
    package var socket: UInt64 = 0
    /// Nothing reads it. Level 4 sets it, so replicas must write it to have the same rows.
    package var knowsThreads = false
    /// Who was given its present token: an account, or ``UserID/server`` for the operator's token.
    /// Nil if that happened before level 5, so that any operator may have.
    package var tokenSeenBy: UserID?
    /// Who chose ``eventsURL``, in the same way.
    package var urlChosenBy: UserID?
}

// With an initializer in its body, the type would have no memberwise one.
extension BotSettings {
    /// Takes every field, so that the engine's rules for going back can name them all.
    package static let memberwise = Self.init(
        eventsURL:commands:socket:knowsThreads:tokenSeenBy:urlChosenBy:)

    package init(eventsURL: String? = nil, commands: [String] = []) {
        (self.eventsURL, self.commands) = (eventsURL, commands)
    }

    /// Reads what ``write(to:)`` appended.
    package init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(eventsURL: try reader.readOptionalText(), commands: [])
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            commands.append(try reader.readText())
        }
        socket = try reader.readVarint()
        if reader.remaining == 0 { return }
        let flags = try reader.readByte()
        guard (1...7).contains(flags) else {
            throw .invalid(offset: reader.offset - 1, what: "flag")
        }
        knowsThreads = flags & 1 != 0
        if flags & 2 != 0 { tokenSeenBy = try reader.readID(UserID.self) }
        if flags & 4 != 0 { urlChosenBy = try reader.readID(UserID.self) }
    }

    /// Appends its bytes, which come last in commands and rows alike.
    package func write(to writer: inout ByteWriter) {
        writer.write(optionalText: eventsURL)
        writer.write(varint: UInt64(commands.count))
        for command in commands { writer.write(text: command) }
        writer.write(varint: socket)
        var flags: UInt8 = knowsThreads ? 1 : 0
        if tokenSeenBy != nil { flags |= 2 }
        if urlChosenBy != nil { flags |= 4 }
        if flags != 0 { writer.write(flags) }
        if let tokenSeenBy { writer.write(id: tokenSeenBy) }
        if let urlChosenBy { writer.write(id: urlChosenBy) }
    }

    /// The one form of a command, which may be typed without its slash or in capitals.
    package static func command(typed text: String, field: String) throws(ServiceError) -> String {
        let name = UserName.fold(text).trimmingSlash
        guard (1...32).contains(name.count),
            name.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "_" || $0 == "-" })
        else {
            throw ServiceError(
                .invalidArgument, "\(field): a slash and 1 to 32 letters, digits, _ or -")
        }
        return "/" + name
    }

    /// The command that a text begins with, and the rest of the text; nil if it has none of these.
    package func command(in text: String) -> (name: String, text: String)? {
        guard text.utf8.first == UInt8(ascii: "/") else { return nil }
        let word = text.prefix(33).prefix { !$0.isWhitespace }
        let rest = text[word.endIndex...]
        guard rest.first?.isWhitespace != false, commands.contains(word.lowercased()) else {
            return nil
        }
        return (word.lowercased(), String(rest.drop(while: \.isWhitespace)))
    }
}

extension String {
    fileprivate var trimmingSlash: Substring { hasPrefix("/") ? dropFirst() : self[...] }
}
