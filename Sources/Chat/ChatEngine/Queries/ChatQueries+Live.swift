package import ChatModel

/// What live sessions need to know beside pages and lists.
extension ChatQueries {
    /// Whether the others hear that somebody types: not before something was said to them.
    package func mayType(_ user: UserID, in conversation: ConversationID, isReply: Bool = false)
        throws -> Bool
    {
        guard let head = try view.head(conversation), head.kind == .group || head.m > 0,
            let member = try view.member(conversation, user), try isActive(user)
        else { return false }
        return try view.objection(toWriter: user, member, in: conversation, head, isReply: isReply)
            == nil
    }

    /// The members of a small conversation that `asker` belongs to; nil for strangers and for
    /// conversations above ``Limits/smallGroupMembers``, where only watchers hear ephemeral events.
    package func smallAudience(
        of conversation: ConversationID, asker: UserID
    ) throws -> Audience? {
        guard try isMember(asker, of: conversation), let head = try view.head(conversation),
            head.isSmall(limits)
        else { return nil }
        return try view.audience(conversation)
    }

    /// Whether others may see that `user` is there, and when they were last.
    package func showsPresence(_ user: UserID) throws -> Bool {
        let profile: ProfileRow? = try view.row(.accounts, KeySchema.profile(user))
        return try profile?.isLastSeenVisible == true && isActive(user)
    }
}
