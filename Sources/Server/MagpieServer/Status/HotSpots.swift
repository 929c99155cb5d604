import ChatModel
import ClusterControl
import ShardStore

/// `GET /admin/hot`: the load, the conversations that cause most of it, and what would help.
package struct HotSpots: Codable, Sendable {
    /// The work for one conversation. Both rates are lower bounds.
    package struct Conversation: Codable, Sendable {
        /// The conversation's id.
        package let conversation: String
        /// The shard that holds it.
        package let shard: UInt32
        /// The rate of its entries and read marks.
        package let changesPerSecond: Double
        /// The rate at which sockets of the answering node hear of them.
        package let deliveriesPerSecond: Double
    }

    /// The number of the answering node.
    package let node: UInt16
    /// How busy nodes and shards are.
    package let load: LoadStatus
    /// The shards for which no node answers, if there are any. Their figures mean nothing.
    package let downShards: [UInt32]?
    /// Up to ten conversations, beginning with the busiest.
    package let conversations: [Conversation]
    /// What stands out, and what would help.
    package let advice: [String]

    init(_ report: LoadReport, nodes: [NodeReport], relief: [String]?, down: [ShardReport]) {
        downShards = down.isEmpty ? nil : down.map(\.shard)
        node = nodes.first(where: \.isSelf)?.number ?? 0
        load = LoadStatus(report, nodes: nodes)
        conversations = report.conversations.map {
            Conversation(
                conversation: $0.conversation.description, shard: $0.shard,
                changesPerSecond: $0.changesPerSecond, deliveriesPerSecond: $0.deliveriesPerSecond)
        }
        advice =
            down.map(\.outage)
            + LoadAdvice(report: report, nodes: nodes, relief: relief).all
    }
}
