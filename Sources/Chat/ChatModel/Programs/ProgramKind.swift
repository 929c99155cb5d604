package import Bytes

/// The two kinds of accounts that programs use.
package enum ProgramKind: UInt8, PortableCase {
    /// Reads and writes like a member, and is told what happens.
    case bot = 1
    /// Only writes, and only to one group.
    case webhook = 2

    /// The most that a group has of this kind.
    package var perGroupMax: Int { self == .bot ? 100 : 20 }
}

/// Where a webhook writes and how it came about.
package struct WebhookOrigin: Equatable, PortableRecord {
    /// Its one group.
    package var group: ConversationID
    /// Nil when it was made with the operator's token.
    package var maker: UserID?
    package var atMs: Milliseconds

    package init(group: ConversationID, maker: UserID?, atMs: Milliseconds) {
        (self.group, self.maker, self.atMs) = (group, maker, atMs)
    }

    package static var blank: Self { Self(group: .zero, maker: nil, atMs: 0) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("conversation", &group)
        try coder.field("maker", &maker)
        try coder.field("atMs", &atMs, shown: \.asTime)
    }
}

/// How a bot gets its events, and which commands it has.
package struct BotSettings: Equatable, PortableRecord {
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

    package static var blank: Self { Self(commands: []) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("eventsURL", &eventsURL, shown: \.?.asSecret)
        try coder.field("commands", &commands) { $0.map(\.asText).asField }
        try coder.field("socket", &socket)
        var flags: UInt8 = knowsThreads ? 1 : 0
        flags |= UInt8(tokenSeenBy == nil ? 0 : 2) | UInt8(urlChosenBy == nil ? 0 : 4)
        guard coder.goesOn(if: flags != 0) else { return }
        try coder.field("knowsThreads", &flags) { .flag($0 & 1 != 0) }
        try coder.require((1...7).contains(flags), "flags")
        knowsThreads = flags & 1 != 0
        if flags & 2 != 0 { try coder.field("tokenSeenBy", &tokenSeenBy, as: .unflagged()) }
        if flags & 4 != 0 { try coder.field("urlChosenBy", &urlChosenBy, as: .unflagged()) }
    }

    /// The one form of a command, which may be typed without its slash or in capitals.
    package static func command(typed text: String, field: String) throws(ServiceError) -> String {
        let name = UserName.fold(text).trimmingSlash
        guard (1...32).contains(name.count),
            name.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "_" || $0 == "-" })
        else {
            throw ServiceError.invalid(field, "a slash and 1 to 32 letters, digits, _ or -")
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
