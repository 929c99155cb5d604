/// The operator's retention, as it is shown.
package struct ServerRetention: Equatable, Sendable {
    /// The limits that hold until a change takes effect, and how long that is at least.
    package struct Delay: Equatable, Sendable {
        /// It keeps whatever the old or the new policy keeps.
        package let meanwhile: RetentionPolicy
        /// It is 0 in the minutes between the delay's end and the next command.
        package let remainingMs: Milliseconds

        package init(meanwhile: RetentionPolicy, remainingMs: Milliseconds) {
            (self.meanwhile, self.remainingMs) = (meanwhile, remainingMs)
        }
    }

    /// The default and the maximum for all conversations.
    package var policy: RetentionPolicy
    /// The first conversations in which nothing expires.
    package var exempt: [ConversationID]
    /// Nil unless a shorter limit waits.
    package var delay: Delay?
    /// Whether exempt conversations may be missing, because a shard is down.
    package var isPartial: Bool

    package init(policy: RetentionPolicy, exempt: [ConversationID], delay: Delay?, isPartial: Bool)
    {
        (self.policy, self.exempt, self.delay) = (policy, exempt, delay)
        self.isPartial = isPartial
    }
}

/// What a policy would erase in a part of the conversations. The parts add up to the whole.
package struct RetentionForecast: Codable, Equatable, Sendable {
    /// Messages that would be erased whole.
    package var messages = 0
    /// Files that would go, with their messages or without.
    package var files = 0
    /// Conversations that would lose something.
    package var conversations = 0
    /// Always true. Clients of the protocol ask for it.
    package var canDelay: Bool = true
    /// Where the next part begins; nil after the last.
    package var cursor: String?

    package init() {}

    /// Adds the next part, and takes its cursor.
    package mutating func add(_ part: RetentionForecast) {
        messages &+= part.messages
        files &+= part.files
        conversations &+= part.conversations
        cursor = part.cursor
    }
}
