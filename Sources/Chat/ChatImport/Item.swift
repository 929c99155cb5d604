import ChatText

/// One thing that an export holds.
package enum Item: Equatable, Sendable {
    case person(Person)
    case conversation(Conversation)
    case message(Message)
    case omitted(Omission)
}

/// Somebody who is a member, writes, reacts or is mentioned.
package struct Person: Equatable, Sendable {
    /// The same in every export of the source. It begins with the program: `slack:U024BE7LH`.
    package var key: String
    /// As shown to others; never empty.
    package var name: String
    /// The user name in the other program. It may be taken or invalid here.
    package var username: String?
    /// False for bots and closed accounts, which nobody is to take over.
    package var isActive = true
    /// The other program let them see only the conversations that they were added to.
    package var isGuest: Bool = false
}

/// A chat, channel or group with at least one message.
package struct Conversation: Equatable, Sendable {
    /// The same in later exports of this chat. It begins with the program.
    package var key: String
    /// Never empty: a chat without a title has the names of its members.
    package var title: String
    /// Purpose or topic; may be empty.
    package var description = ""
    /// A private chat of two members, or the notes of one.
    package var isDirect = false
    /// Everybody but guests could join it there, and read it from its first message.
    package var isPublic: Bool = false
    /// The other program added every new colleague to it.
    package var isGeneral: Bool = false
    /// Keys of people. Everyone who wrote is among them, but for bots in a private chat.
    package var members: [String] = []
    /// Those of them who are gone: they left, were removed, or their account is closed.
    package var former: Set<String> = []
    /// The places of the messages that a member may read, unless that is ``whole``. The last stay
    /// of a present member ends at `Int.max`.
    package var stays: [String: [Range<Int>]] = [:]
    /// Whether the export lists all present members, so that everybody else is gone.
    package var isListed: Bool = false
    /// Keys of people who left and are not among `members`. An earlier export may have had them.
    package var departed: Set<String> = []
    /// The same for people whom the export knows only by a name.
    package var departedNames: Set<String> = []
    /// Sentences about what the export leaves open, where the import gives people less.
    package var doubts: [String] = []
    /// The present member who created it, if the export says so.
    package var owner: String?
    /// How release 0.3.0 knew it, if that may have been under another key or as another kind.
    package var earlier: Earlier?
    /// What it may have been in an earlier export, whose messages would then come a second time.
    package var guise: Guise?

    /// The stays of somebody who may read everything.
    package static let whole: [Range<Int>] = [0..<Int.max]

    /// Whether the export says that its one member writes to nobody else.
    var isNotes = false

    /// Makes it a private chat that release 0.3.0 took for a group of one.
    mutating func becomeDirect() { (isDirect, earlier) = (true, Earlier(key: key, pair: [])) }

    /// A form of a conversation in which its messages have other keys.
    package enum Guise: Equatable, Sendable {
        /// A group whose key this export does not tell.
        case unknownGroup
        /// The group with this key.
        case group(String)
        /// A private chat with the person who has this key.
        case chat(with: String)
    }

    /// A chat as a release that read exports in another way saw it.
    package struct Earlier: Equatable, Sendable {
        /// Its key then.
        package var key: String
        /// The keys of its authors then, if they were two: it may have become a direct one.
        package var pair: [String]
    }
}

/// A message with text, files or both.
package struct Message: Equatable, Sendable {
    /// Unique in its conversation, and the same in later exports.
    package var key: String
    /// The key of a person.
    package var author: String
    /// Since 1970 in UTC.
    package var atMs: UInt64
    /// Never before `atMs`; equal to it if the export marks edits without a time.
    package var editedAtMs: UInt64?
    /// In Magpie's markup, without control characters. It may exceed Magpie's limit.
    package var text = ""
    /// The key of another message of this conversation. The export may lack it.
    package var replyTo: String?
    /// Keys of the people whom the text names as `@Shown Name`. They need not be members.
    package var mentions: [String] { mentionPlaces.map(\.person).distinct }
    /// In the order of the text.
    var mentionPlaces: [Mention] = []
    /// Only files that the export contains.
    package var files: [Attachment] = []
    /// Each emoji once.
    package var reactions: [Reaction] = []
    /// Whether it is pinned in its conversation.
    package var isPinned = false
    /// It is a reply in a thread that was also sent to the channel.
    package var isBroadcast: Bool = false
    /// It is the last one of a former member.
    package var isFarewell = false
    /// How many messages of its conversation come before it.
    package var place: Int = 0

    /// The text with other names in its mentions. `name` gets a person's key; nil changes nothing.
    package func text(naming name: (String) -> String?) -> String {
        guard !mentionPlaces.isEmpty else { return text }
        let bytes = Array(text.utf8)
        var (result, done) = ([UInt8](), 0)
        for mention in mentionPlaces {
            guard let name = name(mention.person) else { continue }
            result += bytes[done..<mention.name.lowerBound] + name.utf8
            done = mention.name.upperBound
        }
        return String(decoding: result + bytes[done...], as: UTF8.self)
    }
}

/// Where a text names somebody.
struct Mention: Equatable, Sendable {
    /// The key of the person.
    let person: String
    /// The bytes of the text behind the `@`.
    let name: Range<Int>
}

/// One emoji under a message.
package struct Reaction: Equatable, Sendable {
    /// The emoji itself, not a code.
    package var emoji: String
    /// Keys of people; never empty.
    package var by: [String]
}

/// A file of a message. `Export.open` reads it.
package struct Attachment: Equatable, Sendable {
    /// For people, without folders.
    package var name: String
    /// The MIME type that the export states, or that of the name's extension.
    package var type: String
    /// Bytes, as measured.
    package var size: UInt64
    /// Inside the export.
    package var path: String
    /// Pixels, if the export states them.
    package var width: UInt32?
    /// Pixels, if the export states them.
    package var height: UInt32?
}

/// Something in the export that is not imported.
package struct Omission: Equatable, Sendable {
    /// One fixed phrase for each kind, so that omissions can be counted.
    package var reason: String
    /// The conversation or file, and the line or identifier.
    package var place: String
    /// What the export says there, or the name of the file or emoji; may be empty.
    package var text: String

    enum Reason: String {
        case missingFile = "file was not in the export"
        case hiddenFile = "file that Slack hides because of the workspace's plan"
        case deletedFile = "deleted file"
        case takenKey = "message with the identifier of a different one"
        case poll
        case call
        case systemLine = "system line"
        case deleted = "deleted message"
        case earlierVersion = "earlier version of an edited message"
        case empty = "message without text or files"
        case unreadable = "entry that could not be read"
        case tooLarge = "message above 64 MiB"
        case heading = "line above the first message"
        case summary = "app's summary of a message that came in full"
        case brokenFile = "rest of a file that is cut off or damaged"
        case unknownEmoji = "reaction with a custom or unknown emoji"
        case anonymousReaction = "reaction whose author is not in the export"
        case emptyConversation = "conversation without messages"
        case unlistedFolder = "folder of a channel that the export does not list"
    }
}
