internal import ChatModel
internal import WireProtocol

/// The replies to one message, its *root*. Any message can become a root.
///
/// ```swift
/// let thread = try bot.thread(message.thread ?? message.seq, in: message.conversation)
/// try await thread.send("On it")
/// ```
public struct ChatThread: Sendable {
    /// What the server tells of a thread. It counts only what the user may read.
    public struct Summary: Equatable, Sendable {
        /// The position of the root.
        public let root: UInt64
        /// How many replies are not erased.
        public let replyCount: UInt64
        /// The position of the newest reply.
        public let lastSeq: UInt64
        /// Up to three who have replied, the latest first, as UUID text.
        public let writers: [String]
        /// The user is told of new replies.
        public let isFollowed: Bool
        /// The user has read the thread up to this position.
        public let read: UInt64
        /// How many replies of others are unread, at most 100. Those that are also in the
        /// conversation count there.
        public let unread: UInt64

        init(_ view: ThreadView) {
            (root, replyCount, lastSeq) = (view.root, view.replyCount, view.lastSeq)
            writers = view.writers.map(\.description)
            (isFollowed, read, unread) = (view.isFollowing, view.read, view.unread)
        }
    }

    private let client: ChatClient
    private let conversation: ConversationID
    /// The root, or a reply that leads to it.
    private let seq: EntrySequence

    init(_ seq: EntrySequence, in conversation: ConversationID, of client: ChatClient) {
        (self.seq, self.conversation, self.client) = (seq, conversation, client)
    }

    /// Sends a reply, which may quote a message; returns its position once it stands. The user
    /// follows the thread from then on.
    @discardableResult
    public func send(
        _ text: String, files: [ChatFile] = [], replyTo quoted: UInt64? = nil,
        alsoInConversation: Bool = false
    ) async throws(ChatError) -> UInt64 {
        try await client.change(reply(text, files, quoted, alsoInConversation), files: files)
    }

    /// Puts a reply into the outbox, as the client's `enqueue` does with a message.
    @discardableResult
    public func enqueue(
        _ text: String, files: [ChatFile] = [], replyTo quoted: UInt64? = nil,
        alsoInConversation: Bool = false
    ) async throws(ChatError) -> String {
        try await client.enqueue(reply(text, files, quoted, alsoInConversation), files: files)
    }

    private func reply(
        _ text: String, _ files: [ChatFile], _ quoted: UInt64?, _ isAlsoInConversation: Bool
    ) throws(ChatError) -> MessageRequest {
        let link = ThreadLink(root: seq, isAlsoInConversation: isAlsoInConversation)
        return try client.message(text, files, quoted, conversation.description, thread: link)
    }

    /// The root, the summary, and up to `limit` (1…200) replies that are not erased.
    public func page(
        _ anchor: ChatPage.Anchor = .newest, limit: Int = 50
    ) async throws(ChatError) -> ChatPage {
        let view = try await client.call { try await load(PageAnchor(anchor), limit: limit) }
        return try await client.opened(view, of: conversation)
    }

    private func load(_ anchor: PageAnchor, limit: Int) async throws -> PageView {
        try await client.api.send(
            PageCalls.listReplies(conversation, seq, (anchor, limit)), token: client.token)
    }

    /// Marks the replies up to a position as read, and nothing else of the conversation. The mark
    /// stops before an unread reply that was locked, unless the user gives those up.
    public func markRead(_ last: UInt64, includingLocked: Bool = false) async throws(ChatError) {
        try await client.call {
            let read = includingLocked ? last : min(last, try await lastReadable())
            if read > 0 { try await change(read: read) }
        }
    }

    private func lastReadable() async throws -> EntrySequence {
        guard let encryption = client.encryption, try await encryption.isEncrypted(conversation),
            let summary = try await load(.newest, limit: 1).threads.first
        else { return .max }
        return encryption.lastReadable(in: summary, of: conversation)
    }

    /// Has new replies counted and pushed. A thread without replies cannot be followed.
    public func follow() async throws(ChatError) {
        try await client.call { try await change(isFollowing: true) }
    }

    /// Reads the thread, and ends following it until the user writes in it or is named there.
    public func unfollow() async throws(ChatError) {
        try await client.call { try await change(isFollowing: false) }
    }

    private func change(read: EntrySequence? = nil, isFollowing: Bool? = nil) async throws {
        try await client.api.send(
            MessageCalls.updateThread(conversation, seq, (read, isFollowing)), token: client.token)
    }
}

extension ChatClient {
    /// The thread of a message, which is its root or one of its replies. This makes no call.
    public func thread(_ seq: UInt64, in conversation: String) throws(ChatError) -> ChatThread {
        guard seq > 0 else { throw ChatError(ServiceError.invalid("seq", "is 0")) }
        return ChatThread(seq, in: try id(conversation, "conversation"), of: self)
    }

    /// Messages of a conversation without the replies that stand only in threads, and a summary of
    /// each thread among them. `limit` is 1…200.
    public func page(
        of conversation: String, _ anchor: ChatPage.Anchor = .newest, limit: Int = 50
    ) async throws(ChatError) -> ChatPage {
        let room: ConversationID = try id(conversation, "conversation")
        let view = try await ask(PageCalls.listEntries(room, (PageAnchor(anchor), limit), false))
        return try await opened(view, of: room)
    }

    /// Up to `limit` (1…200) threads of a conversation, the one with the newest reply first. The
    /// page's messages are their roots and newest replies. Go on `before` the position that its
    /// ``ChatPage/earlier`` names.
    public func threads(
        in conversation: String, onlyFollowed: Bool = false, before: UInt64? = nil, limit: Int = 50
    ) async throws(ChatError) -> ChatPage {
        let room: ConversationID = try id(conversation, "conversation")
        let view = try await ask(PageCalls.listThreads(room, (before, limit), onlyFollowed))
        return try await opened(view, of: room)
    }

    func opened(
        _ view: PageView, of room: ConversationID
    ) async throws(ChatError) -> ChatPage {
        let entries = (view.root.map { [$0] } ?? []) + view.entries
        return ChatPage(view, readings: try await read(entries.filter { $0.conversation == room }))
    }
}
