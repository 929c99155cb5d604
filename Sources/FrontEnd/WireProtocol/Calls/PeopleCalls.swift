package import ChatModel

/// Friends, blocks and open groups.
package enum PeopleCalls {
    package static let listFriends = Endpoint<Listing, ListView<RelationView>>(
        .get, "/v1/friends", .user, id: "listFriends", takes: InQuery.paging,
        gives: .list(\WireFriends.friends, of: WireForm { view, wire, _ in wire = .init(view) }))

    package static let addFriend = Endpoint<UserID, Void>(
        .put, "/v1/friends/:user", .user, id: "addFriend", takes: InPath.user, gives: .noContent)

    package static let removeFriend = Endpoint<UserID, Void>(
        .delete, "/v1/friends/:user", .user, id: "removeFriend",
        takes: InPath.user, gives: .noContent)

    package static let listBlocks = Endpoint<Listing, ListView<UserView>>(
        .get, "/v1/blocks", .user, id: "listBlocks",
        takes: InQuery.paging, gives: ProfileCalls.users)

    package static let addBlock = Endpoint<UserID, Void>(
        .put, "/v1/blocks/:user", .user, id: "addBlock", takes: InPath.user, gives: .noContent)

    package static let removeBlock = Endpoint<UserID, Void>(
        .delete, "/v1/blocks/:user", .user, id: "removeBlock",
        takes: InPath.user, gives: .noContent)

    package static let listOpenGroups = Endpoint<Listing, ListView<GroupView>>(
        .get, "/v1/groups", .user, id: "listOpenGroups",
        takes: InQuery.matching, gives: .list(\WireGroups.groups, of: group))

    package static let getOpenGroup = Endpoint<ConversationID, GroupView>(
        .get, "/v1/groups/:group", .user, id: "getOpenGroup",
        takes: InPath.id("group"), gives: .ok(group))

    package static let listOpenEntries = Endpoint<(ConversationID, PageAnchor, Int), PageView>(
        .get, "/v1/groups/:group/entries", .user, id: "listOpenEntries",
        takes: .all(InPath.id("group"), InQuery.anchor, InQuery.limit), gives: PageCalls.page)

    package static let joinGroup = Endpoint<ConversationID, ConversationView>(
        .post, "/v1/groups/:group/join", .user, id: "joinGroup",
        takes: InPath.id("group"), gives: .ok(ConversationCalls.conversation)
    ).audited { "joined group \($0)" }

    static let group = WireForm<GroupView, WireGroup> { view, wire, _ in
        (wire.id, wire.title) = (view.id.description, view.title)
        (wire.memberCount, wire.joined) = (view.memberCount, view.hasJoined)
        if let text = view.description, !text.isEmpty { wire.description_p = text }
    } read: { wire in
        GroupView(
            id: try FieldReader.identifier(wire.id, "id"), title: wire.title,
            memberCount: wire.memberCount, hasJoined: wire.joined,
            description: wire.description_p.isEmpty ? nil : wire.description_p)
    }
}

extension WireFriends: WireListPage {}
extension WireGroups: WireListPage {}
