internal import ChatModel

/// A notice that a member types. It is repeated every few seconds while they do.
public struct ChatTyping: Equatable, Sendable {
    /// Where they type.
    public let conversation: String
    /// Who types.
    public let user: String
    /// The root of the thread in which they type; nil in the conversation itself.
    public let thread: UInt64?

    init?(_ event: ClientEvent) {
        guard case .typing(let conversation, let user, let thread) = event else { return nil }
        self.conversation = conversation.description
        self.user = user.description
        self.thread = thread
    }
}

extension ChatClient {
    /// Tells the other members that the user types, in the conversation or in the thread of a root.
    /// Call it about every three seconds while they do. Without a connection it does nothing.
    public func showTyping(in conversation: String, thread: UInt64? = nil) throws(ChatError) {
        connection.notify(.typing(try id(conversation, "conversation"), thread: thread))
    }
}
