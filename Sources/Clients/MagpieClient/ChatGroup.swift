internal import ChatModel

/// How a group presents itself.
public struct ChatGroup: Equatable, Sendable {
    /// Empty if it has none.
    public let title: String
    /// The blob id of its picture, if it has one.
    public let avatar: String?
    /// Empty if it has none.
    public let description: String

    init(_ view: ConversationView) {
        title = view.title
        avatar = view.profile.picture?.description
        description = view.profile.description ?? ""
    }
}
