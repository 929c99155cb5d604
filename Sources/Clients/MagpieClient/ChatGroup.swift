internal import ChatModel
internal import WireProtocol

/// How a group presents itself.
public struct ChatGroup: Equatable, Sendable {
    /// Empty if it has none.
    public let title: String
    /// The blob id of its picture, if it has one.
    public let avatar: String?
    /// Empty if it has none.
    public let description: String
    /// Only admins and owners write.
    public let isAdminsOnly: Bool
    /// Even then, all members reply in threads.
    public let letsMembersReply: Bool

    init(_ view: ConversationView) {
        title = view.title
        avatar = view.profile.picture?.description
        description = view.profile.description ?? ""
        (isAdminsOnly, letsMembersReply) = (view.isAdminsOnly, view.letsMembersReply)
    }
}

extension ChatClient {
    /// A group's title, picture and description.
    public func group(_ conversation: String) async throws(ChatError) -> ChatGroup {
        let room: ConversationID = try id(conversation, "conversation")
        return ChatGroup(try await ask(ConversationCalls.getConversation(room)))
    }

    /// Changes a group, as its admins and owners may; nil keeps and empty clears. `avatar` is the
    /// blob id of one of the user's uploads.
    public func updateGroup(
        _ conversation: String, avatar: String? = nil, description: String? = nil
    ) async throws(ChatError) {
        let room: ConversationID = try id(conversation, "conversation")
        let change = GroupProfile(avatar: avatar, description: description)
        try await ask(ConversationCalls.updateConversation(room, .init(profile: change)))
    }

    /// Decides who writes in a group, as its owners may; nil keeps. With both switches on, members
    /// reply in threads, but write nothing that the conversation itself shows.
    public func setWriters(
        of conversation: String, adminsOnly: Bool? = nil, membersReply: Bool? = nil
    ) async throws(ChatError) {
        let room: ConversationID = try id(conversation, "conversation")
        var patch = ConversationCalls.Patch(profile: GroupProfile())
        if let adminsOnly { patch.rules.append(.adminsOnly(adminsOnly)) }
        if let membersReply { patch.rules.append(.membersReply(membersReply)) }
        try await ask(ConversationCalls.updateConversation(room, patch))
    }
}
