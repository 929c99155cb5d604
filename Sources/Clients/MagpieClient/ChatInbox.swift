internal import ChatModel
internal import WireProtocol

/// A part of what waits for the user: mentions, and replies in the threads that they follow.
public struct ChatInbox: Equatable, Sendable {
    /// What waits in one conversation.
    public struct Item: Equatable, Sendable {
        /// As UUID text.
        public let conversation: String
        /// The oldest unread messages that name or answer the user, at most 30.
        public let mentions: [ChatMessage]
        /// More follow once these are marked as read.
        public let hasMoreMentions: Bool
        /// The threads with such a message or with unread replies that the user follows, the newest
        /// first, at most 100.
        public let threads: [ChatThread.Summary]
        /// The roots and the newest replies of those threads, in order.
        public let threadMessages: [ChatMessage]
    }

    /// One of the user's messages to which others have lately reacted.
    public struct Reacted: Equatable, Sendable {
        /// Somebody who has reacted.
        public struct Reactor: Equatable, Sendable {
            /// As UUID text.
            public let user: String
            /// In the order in which they chose them.
            public let emoji: [String]
        }

        /// The message, with the counts of all its reactions.
        public let message: ChatMessage
        /// The last three who have reacted, the newest first. Blocked people are left out.
        public let reactors: [Reactor]
        /// How many reactions further people have added.
        public let moreCount: UInt64
        /// When the newest came, in milliseconds since 1970.
        public let atMs: UInt64
    }

    /// At most 20, the one with the newest reaction first. Only the first part has them.
    public let reacted: [Reacted]
    /// The conversation with the newest message comes first.
    public let items: [Item]
    /// Leads to the next part; nil at the end.
    public let cursor: String?
    /// Some conversations are down, so items may be missing.
    public let isPartial: Bool
}

extension ChatClient {
    /// The conversations in which something waits for the user. `cursor` is an earlier part's;
    /// `limit` is 1…200.
    public func inbox(cursor: String? = nil, limit: Int = 50) async throws(ChatError) -> ChatInbox {
        let view = try await ask(InboxCalls.listInbox(Listing(cursor: cursor, limit: limit), true))
        let list = view.list
        var items: [ChatInbox.Item] = []
        for item in list.items {
            let room = item.mentions.conversation
            var threads: ChatPage?
            if let page = item.threads { threads = try await opened(page, of: room) }
            items.append(
                ChatInbox.Item(
                    conversation: room.description,
                    mentions: try await opened(item.mentions, of: room).messages,
                    hasMoreMentions: item.mentions.hasMoreAfter, threads: threads?.threads ?? [],
                    threadMessages: threads?.messages ?? []))
        }
        return ChatInbox(
            reacted: try await opened(view.reacted), items: items, cursor: list.cursor,
            isPartial: list.isPartial)
    }

    private func opened(_ views: [ReactedMessage]) async throws(ChatError) -> [ChatInbox.Reacted] {
        var all: [ChatInbox.Reacted] = []
        for view in views {
            guard let reading = try await read([view.message]).first,
                let message = ChatMessage(reading)
            else { continue }
            let reactors = view.reactors.map {
                ChatInbox.Reacted.Reactor(user: $0.user.description, emoji: $0.emoji)
            }
            all.append(
                ChatInbox.Reacted(
                    message: message, reactors: reactors, moreCount: view.moreCount,
                    atMs: view.atMs))
        }
        return all
    }
}
