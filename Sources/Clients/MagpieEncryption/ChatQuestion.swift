internal import ChatModel

/// Something that a person must agree to before the client writes to a conversation again.
public struct ChatQuestion: Equatable, Sendable {
    /// The conversation, as UUID text.
    public var conversation: String { room.description }
    /// Whom it is about, as UUID text.
    public var user: String { member.user.description }
    /// They are in the conversation, but no member has let them in.
    public let isNewMember: Bool
    /// Their safety number has changed. Ask them, not through this server, whether they replaced
    /// their keys.
    public let hasNewKeys: Bool
    /// The 60 digits of the keys that an approval accepts.
    public let safetyNumber: String

    let room: ConversationID
    let member: KeyEpochRecord.Member
}

/// A member has let somebody into an encrypted conversation, who can read what is written from now
/// on.
public struct ChatAdmission: Equatable, Sendable {
    /// The conversation, as UUID text.
    public let conversation: String
    /// Who is new, as UUID text.
    public let user: String
    /// The member who let them in, as UUID text.
    public let admittedBy: String
}
