internal import ChatModel

/// Something that a person must agree to before the client writes to a conversation again.
public struct ChatQuestion: Equatable, Sendable {
    /// The conversation, as UUID text.
    public var conversation: String { room.description }
    /// Whom it is about, as UUID text.
    public var user: String { member.user.description }
    /// They are in the conversation, and this device has seen no member let them in.
    public let isNewMember: Bool
    /// That is because they came while the user was no member, if the server tells the truth.
    public let hasJoinedWhileAway: Bool
    /// Their safety number has changed. Ask them, not through this server, whether they replaced
    /// their keys.
    public let hasNewKeys: Bool
    /// The server offers keys that they had replaced, as after a restore. A thief may have those.
    /// The question ends when a device with their new keys connects, or they replace them again.
    public let hasReplacedKeys: Bool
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
