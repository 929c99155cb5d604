package import ChatModel

/// Why a call failed.
public struct ChatError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The protocol's code: `not_found`, `conflict`, `unavailable`, …
    public let code: String
    /// Tells errors of one code apart, such as `wrong_code`. Nil if the code says all.
    public let reason: String?
    /// The argument that is at fault, if it is one.
    public let field: String?
    /// One sentence for people. Its words may change.
    public let detail: String
    /// When a later try may succeed, if the server said.
    public let retryAfterMs: UInt64?

    /// Code and detail.
    public var description: String { "\(code): \(detail)" }

    package init(_ error: ServiceError) {
        (code, reason, field) = (error.code.rawValue, error.reason, error.field)
        detail = error.detail
        retryAfterMs = error.retryAfterMs
    }

    /// For a refusal that no server makes.
    package init(code: String, detail: String) {
        (self.code, self.detail, reason, field, retryAfterMs) = (code, detail, nil, nil, nil)
    }

    package init(_ error: any Error) {
        self =
            error as? ChatError
            ?? ChatError(error as? ServiceError ?? ServiceError(.unavailable, "\(error)"))
    }
}

/// A message as it is now.
public struct ChatMessage: Equatable, Sendable {
    /// Where it stands, as UUID text.
    public let conversation: String
    /// Its position in the conversation.
    public let seq: UInt64
    /// Who wrote it, as UUID text.
    public let sender: String
    /// What it says; empty when it was erased.
    public let text: String
    /// When the server took it, in milliseconds since 1970.
    public let atMs: UInt64
    /// True for a tombstone.
    public let isErased: Bool
    /// Emoji that people put on it, in pages of history.
    public let reactions: [ChatReaction]
    /// The files that it shows.
    public let files: [ChatFile]
    /// The position of the message that it answers. A reply in a thread that quotes nothing answers
    /// the root.
    public let replyTo: UInt64?
    /// The position of the root, if this is a reply in a thread.
    public let thread: UInt64?
    /// It is a reply in a thread that stands in the conversation too.
    public let isAlsoInConversation: Bool
    /// Set if it is a call, for which `text` stands.
    public let call: ChatCall?
    /// It was encrypted from end to end.
    public let isEncrypted: Bool
    /// Empty unless the message is in an encrypted conversation and something about it is amiss.
    public let warnings: ChatWarnings
    /// The sender's clock, if it was decrypted: milliseconds since 1970.
    public let writtenMs: UInt64?

    /// Nil for an entry that is no message.
    init?(_ entry: Entry) { self.init(Reading(entry)) }

    /// Nil for an entry that is no message.
    package init?(_ reading: Reading) {
        let entry = reading.entry
        guard case .message(let message) = entry.body else { return nil }
        conversation = entry.conversation.description
        seq = entry.seq
        sender = entry.from.description
        text = message.content.text
        atMs = entry.atMs
        isErased = message.isErased
        files = reading.files
        replyTo = message.content.replyTo
        thread = message.content.thread?.root
        isAlsoInConversation = message.content.thread?.isAlsoInConversation ?? false
        call = message.content.call.map(ChatCall.init)
        isEncrypted = reading.isEncrypted
        warnings = reading.warnings
        writtenMs = reading.writtenMs
        reactions = message.reactions.map {
            ChatReaction(emoji: $0.emoji, count: Int(clamping: $0.count), isMine: $0.isMine)
        }
    }
}

/// An emoji on a message.
public struct ChatReaction: Equatable, Sendable {
    /// One emoji.
    public let emoji: String
    /// How many people put it there.
    public let count: Int
    /// The user is one of them.
    public let isMine: Bool
}

/// Somebody reacted to a message, or took a reaction back.
public struct ChatReactionChange: Equatable, Sendable {
    /// The conversation, as UUID text.
    public let conversation: String
    /// The position of the message.
    public let seq: UInt64
    /// Who reacted, as UUID text.
    public let user: String
    /// One emoji.
    public let emoji: String
    /// The reaction was taken back.
    public let isRemoved: Bool

    init?(_ event: ClientEvent) {
        guard case .entry(let entry) = event,
            case .annotation(let target, .reaction(let emoji, let isRemoved)) = entry.body
        else { return nil }
        conversation = entry.conversation.description
        seq = target
        user = entry.from.description
        self.emoji = emoji
        self.isRemoved = isRemoved
    }
}

/// A message that a search found.
public struct ChatSearchHit: Equatable, Sendable {
    /// The message as it is now.
    public let message: ChatMessage
    /// What stands around the words that were found.
    public let snippet: String
    /// Those words in `snippet`, in UTF-16 units.
    public let highlights: [Range<Int>]

    /// Nil for an entry that is no message.
    init?(_ hit: SearchHitView, _ reading: Reading) {
        guard let message = ChatMessage(reading) else { return nil }
        self.message = message
        snippet = hit.snippet
        highlights = hit.highlights.map { $0.start..<$0.start + $0.length }
    }
}

/// A part of what a search found.
public struct ChatSearchResults: Equatable, Sendable {
    /// In the order asked for.
    public let hits: [ChatSearchHit]
    /// Where the next part begins; nil at the end.
    public let cursor: String?
    /// There are at least so many hits.
    public let atLeast: Int
    /// False: hits may be missing, since the search took too long or the index is being built.
    public let isComplete: Bool
    /// A similar text that has hits, if the search has none.
    public let suggestion: String?

    init(_ view: SearchView, hits: [ChatSearchHit]) {
        suggestion = view.suggestion
        self.hits = hits
        cursor = view.cursor
        atLeast = view.atLeast
        isComplete = !view.isPartial && !view.isIndexing
    }
}

/// What a client hears.
public enum ChatEvent: Equatable, Sendable {
    /// The client is connected; it stays so, or comes back by itself.
    case connected
    /// The connection was lost; the client is coming back.
    case disconnected(reason: String)
    /// The client will not come back.
    case stopped(ChatError)
    /// A message of someone else's, or of another of the user's devices; each once, in order.
    case message(ChatMessage)
    /// An earlier message says something else now.
    case edited(conversation: String, seq: UInt64, text: String)
    /// An earlier message was erased.
    case erased(conversation: String, seq: UInt64)
    /// A conversation changed while the client was away, or has a new member or title.
    case changed(conversation: String, head: UInt64, unread: UInt64)
    /// A member has received and read up to these positions.
    case mark(conversation: String, user: String, delivered: UInt64, read: UInt64)
    /// A member types, in the conversation or in one of its threads. ``ChatClient/typists`` says
    /// where.
    case typing(conversation: String, user: String)

    /// Nil for what a client of this kind has no use for.
    init?(_ event: ClientEvent) {
        switch event {
        case .connected: self = .connected
        case .disconnected(let reason): self = .disconnected(reason: reason)
        case .stopped(let error): self = .stopped(ChatError(error))
        case .tokenExpired: self = .stopped(ChatError(ServiceError.tokenExpired))
        case .entry(let entry): self.init(Reading(entry))
        case .changed(let view):
            self = .changed(
                conversation: view.conversation.description, head: view.head, unread: view.unread)
        case .mark(let conversation, let mark):
            self = .mark(
                conversation: conversation.description, user: mark.user.description,
                delivered: mark.delivered, read: mark.read)
        case .typing(let conversation, let user, _):
            self = .typing(conversation: conversation.description, user: user.description)
        case .sent, .epochChanged, .presence: return nil
        }
    }

    /// Tells the program to load the conversation again.
    static func changed(by entry: Entry) -> ChatEvent {
        .changed(conversation: entry.conversation.description, head: entry.seq, unread: 0)
    }

    init?(_ reading: Reading) {
        let entry = reading.entry
        let conversation = entry.conversation.description
        switch entry.body {
        case .message:
            guard let message = ChatMessage(reading) else { return nil }
            self = .message(message)
        case .annotation(_, .callEnd): self = .changed(by: entry)
        case .edit(0, _), .annotation: return nil
        // The event of an edit has no place for warnings, but the message in a page has.
        case .edit where !reading.warnings.isEmpty: self = .changed(by: entry)
        case .edit(let target, let content):
            self = .edited(conversation: conversation, seq: target, text: content.text)
        case .erase(let target): self = .erased(conversation: conversation, seq: target)
        case .membership, .settings, .groupProfile, .retention, .expiry, .encryption:
            self = .changed(by: entry)
        }
    }
}
