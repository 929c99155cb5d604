package import ChatModel

/// What an operator asks about other people's conversations: never what is said in them.
package enum InventoryCalls {
    package static let listAllConversations = Endpoint<Listing, ConversationList>(
        .get, "/admin/conversations", .operatorToken, id: "listAllConversations",
        takes: InQuery.paging, gives: .json())

    /// Those that an account belongs or belonged to.
    package static let listAccountConversations = Endpoint<(String, Listing), ConversationList>(
        .get, "/admin/users/:name/conversations", .operatorToken, id: "listAccountConversations",
        takes: .all(InPath.name, InQuery.paging), gives: .json())

    package static let showConversation = Endpoint<ConversationID, ConversationFacts>(
        .get, "/admin/conversations/:conversation", .operatorToken, id: "showConversation",
        takes: InPath.conversation, gives: .json())

    package static let showMembers = Endpoint<(ConversationID, Listing), MemberList>(
        .get, "/admin/conversations/:conversation/members", .operatorToken, id: "showMembers",
        takes: .all(InPath.conversation, InQuery.paging), gives: .json())

    package static let previewDeletion = Endpoint<(String, Bool, String?), DeletionPreview>(
        .get, "/admin/users/:name/deletion", .operatorToken, id: "previewDeletion",
        takes: .all(InPath.name, InQuery.flag("eraseMessages"), InQuery.place), gives: .json())

    package static let listKnownSecrets = Endpoint<String, KnownSecrets>(
        .get, "/admin/users/:name/secrets", .operators, id: "listKnownSecrets",
        takes: InPath.name, gives: .json())
}

extension ConversationFacts: API.Record {}
extension ConversationList: API.Record {}
extension DeletionPreview: API.Record {}
extension KnownBot: API.Record {}
extension KnownSecrets: API.Record {}
extension KnownWebhook: API.Record {}
extension MemberFacts: API.Record {}
extension MemberList: API.Record {}
