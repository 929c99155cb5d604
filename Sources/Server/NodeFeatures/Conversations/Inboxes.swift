import ChatEngine
import ChatModel
package import NodeCore
import Routing
import Session
import WireProtocol

/// The mentions and threads that wait for a user, across their conversations.
package final class Inboxes: Feature {
    private let shards: Shards

    package init(shards: Shards) { self.shards = shards }

    /// Handles the one call.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.read(InboxCalls.listInbox) { [shards] call, queries in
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
            return list
        }
    }
}
