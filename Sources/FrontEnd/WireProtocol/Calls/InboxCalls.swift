package import ChatModel

/// What waits for a user in all their conversations.
package enum InboxCalls {
    /// The flag leaves out the mentions that are done.
    package static let listInbox = Endpoint<(Listing, Bool), ListView<InboxItem>>(
        .get, "/v1/inbox", .user, id: "listInbox",
        takes: .all(InQuery.paging, InQuery.flag("unread")),
        gives: .list(\WireInbox.items, of: item),
        note: "It has an item for each conversation with unread mentions, or with unread replies "
            + "in followed threads. With unread=true, it leaves out the mentions that are done.")

    private static let item: WireForm<InboxItem, WireInboxItem> = WireForm { item, wire, request in
        wire.mentions = request.writer.page(item.mentions)
        if let threads = item.threads { wire.threads = request.writer.page(threads) }
    } read: { wire in
        InboxItem(
            mentions: try WireViews.page(wire.mentions),
            threads: wire.hasThreads ? try WireViews.page(wire.threads) : nil)
    }
}

extension WireInbox: WireListPage {}
