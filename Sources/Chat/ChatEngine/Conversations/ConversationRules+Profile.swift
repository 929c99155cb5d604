import ChatModel
import LSMTree

/// A group's picture and description.
extension ConversationRules {
    /// The entry tells only what has changed.
    func setGroupProfile(
        _ conversation: ConversationID, by user: UserID, _ change: GroupProfile
    ) throws {
        var (head, member) = try applier.access(conversation, user)
        guard head.kind == .group, member.role >= .admin else {
            throw ServiceError(
                .permissionDenied, "only an admin of a group sets its picture and description")
        }
        let before = try ConversationRules.groupProfile(rows, conversation)
        let news = GroupProfile(
            avatar: change.avatar == before.avatar ?? "" ? nil : change.avatar,
            description: change.description == before.description ?? "" ? nil : change.description)
        if news == GroupProfile() { return }
        let after = GroupProfile(
            avatar: news.avatar ?? before.avatar,
            description: news.description ?? before.description)
        rows.put(.conversations, KeySchema.groupProfile(conversation), after)
        // No message has seq 0, so the picture is kept like their files but cannot be forwarded.
        if let old = before.picture {
            rows.delete(.media, KeySchema.shown(conversation, old, at: 0))
        }
        if let new = after.picture {
            rows.put(.media, KeySchema.shown(conversation, new, at: 0), [])
        }
        applier.append(
            .groupProfile(news), from: user, to: conversation, &head,
            hears: try applier.audience(conversation))
        applier.noteChange(conversation, &head)
    }
}

extension ConversationRules {
    static func groupProfile(_ view: some RowView, _ conversation: ConversationID) throws
        -> GroupProfile
    {
        try view.row(.conversations, KeySchema.groupProfile(conversation)) ?? GroupProfile()
    }
}
