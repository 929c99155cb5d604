/// A conversation, as operators see it.
package struct ConversationFacts: Codable, Equatable, Sendable {
    /// What other calls take for it.
    package var id = ""
    /// `direct` or `group`.
    package var kind = ""
    /// Empty for a direct conversation.
    package var title = ""
    /// Both people of a direct conversation, or the first owners of a group.
    package var people: [MemberFacts] = []
    /// Present members.
    package var memberCount = 0
    /// All that were ever sent, erased ones too.
    package var messageCount = 0
    /// The time of the last entry, by RFC 3339.
    package var lastAt = ""
    /// Everyone can join it.
    package var open = false
    /// Nothing expires in it.
    package var exempt = false

    package init() {}
}

/// A member of a conversation, as operators see them.
package struct MemberFacts: Codable, Equatable, Sendable {
    /// The account's id.
    package var id = ""
    /// Empty for a deleted account.
    package var username = ""
    /// The name that others see.
    package var displayName = ""
    /// `owner`, `admin` or `member`.
    package var role = ""
    /// `active`, `guest`, `unclaimed` (imported, and without owner), `disabled` or `deleted`.
    package var state = ""

    package init() {}
}

/// A page of conversations. It may be short, or empty, and still have a cursor.
package struct ConversationList: Codable, Equatable, Sendable {
    /// Ascending by id.
    package var conversations: [ConversationFacts] = []
    /// Nil at the end.
    package var cursor: String?
    /// True if the conversations of a shard that is down are missing.
    package var partial: Bool?

    package init() {}
}

/// A page of present members.
package struct MemberList: Codable, Equatable, Sendable {
    /// Ascending by id.
    package var members: [MemberFacts] = []
    /// Nil at the end.
    package var cursor: String?

    package init() {}
}

/// What the deletion of an account would take from a part of its conversations. The parts add up.
package struct DeletionPreview: Codable, Equatable, Sendable {
    /// Groups that it would leave.
    package var groups = 0
    /// Messages that would be erased. Notes to oneself always are.
    package var messages = 0
    /// The files of those messages.
    package var files = 0
    /// How many of those messages lie in each conversation that is exempt from retention, by id.
    package var exempt: [String: Int] = [:]
    /// Nil in the last part.
    package var cursor: String?

    package init() {}

    /// Adds the next part.
    package mutating func add(_ next: DeletionPreview) {
        groups += next.groups
        messages += next.messages
        files += next.files
        exempt.merge(next.exempt, uniquingKeysWith: +)
        cursor = next.cursor
    }
}
