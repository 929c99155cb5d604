package import ChatModel

/// What waits for a user in all their conversations.
package enum InboxCalls {
    /// The flag leaves out the mentions that are done.
    package static let listInbox = Endpoint<(Listing, Bool), InboxView>(
        .get, "/v1/inbox", .user, id: "listInbox",
        takes: .all(InQuery.paging, InQuery.flag("unread")),
        gives: .ok(inbox),
        note: "It has an item for each conversation with unread mentions, or with unread replies "
            + "in followed threads. With unread=true, it leaves out the mentions that are done.")

    private static let inbox: WireForm<InboxView, WireInbox> = WireForm { view, wire, request in
        wire.items = view.list.items.map { item.wire($0, request) }
        if let cursor = view.list.cursor { wire.cursor = cursor }
        wire.partial = view.list.isPartial
        wire.reacted = view.reacted.map { reacted.wire($0, request) }
    } read: { wire in
        let list = ListView(
            items: try wire.items.map(item.read), cursor: wire.hasCursor ? wire.cursor : nil,
            isPartial: wire.partial)
        return InboxView(list: list, reacted: try wire.reacted.map(reacted.read))
    }

    private static let reacted: WireForm<ReactedMessage, WireReactedMessage> = WireForm {
        view, wire, request in
        wire.entry = request.writer.entry(view.message)
        wire.reactors = view.reactors.map { PageCalls.reactor.wire($0, request) }
        (wire.more, wire.atMs) = (view.moreCount, view.atMs)
    } read: { wire in
        ReactedMessage(
            message: try WireViews.entry(wire.entry),
            reactors: try wire.reactors.map(PageCalls.reactor.read), moreCount: wire.more,
            atMs: wire.atMs)
    }

    private static let item: WireForm<InboxItem, WireInboxItem> = WireForm { item, wire, request in
        wire.mentions = request.writer.page(item.mentions)
        if let threads = item.threads { wire.threads = request.writer.page(threads) }
    } read: { wire in
        InboxItem(
            mentions: try WireViews.page(wire.mentions),
            threads: wire.hasThreads ? try WireViews.page(wire.threads) : nil)
    }
}
