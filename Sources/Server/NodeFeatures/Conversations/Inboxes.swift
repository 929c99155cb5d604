package import ChatEngine
import ChatModel
package import NodeCore
import Routing
import Session
import WireProtocol

/// The mentions, threads and reactions that wait for a user, across their conversations.
package final class Inboxes: Feature {
    private let shards: Shards
    private let names: Names

    package init(shards: Shards, names: Names) { (self.shards, self.names) = (shards, names) }

    /// Handles the one call.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.read(InboxCalls.listInbox) { [shards, names] call, queries in
            guard queries.view.remote == nil || shards.level.answersInboxQuestions else {
                throw ServiceError.olderNodes
            }
            let ((listing, areUnread), bytesMax) = (call.input, Limits.pageBytesMax / 2)
            var list = try queries.inbox.items(
                of: call.user, cursor: listing.cursor, limit: listing.limit, areUnread: areUnread)
            list.items = list.items.map {
                InboxItem(
                    mentions: $0.mentions.cut(toBytes: bytesMax, anchor: .after(0)),
                    threads: $0.threads?.cut(toBytes: bytesMax, anchor: .newest))
            }
            guard listing.cursor == nil else { return InboxView(list: list) }
            let reacted = try queries.inbox.reactions(to: call.user, names)
            if reacted.isPartial { list.isPartial = true }
            return InboxView(list: list, reacted: reacted.items)
        }
    }
}
