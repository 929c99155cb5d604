package import ChatModel

/// Where a node's work came from in the last 30 seconds.
package struct LoadReport: Equatable, Sendable {
    /// The apply lane counts as saturated while it works at least this share of the time.
    package static let saturatedRatio = 0.7

    /// One shard's part of the work.
    package struct Shard: Equatable, Sendable {
        /// The shard's number.
        package var shard: UInt32
        /// The estimated size of its rows in tables.
        package var tableBytes: UInt64
        /// The rate of its commands.
        package var commandsPerSecond = 0.0
        /// The rate at which they fill the log.
        package var bytesPerSecond = 0.0
        /// The share of the time in which the apply lane worked on them.
        package var busyRatio = 0.0
    }

    /// One conversation's part of the work. Both rates are lower bounds.
    package struct Conversation: Equatable, Sendable {
        /// The conversation's id.
        package var conversation: ConversationID
        /// The shard that holds it.
        package var shard: UInt32
        /// The rate of its entries and read marks.
        package var changesPerSecond: Double
        /// The rate at which sockets of this node hear of them.
        package var deliveriesPerSecond: Double
    }

    /// The share of the time in which the apply lane worked.
    package var busyRatio = 0.0
    /// How long the apply lane has been saturated without a break.
    package var saturatedSeconds = 0
    /// All shards, by number.
    package var shards: [Shard] = []
    /// The busiest conversations, beginning with the one that causes the most work.
    package var conversations: [Conversation] = []

    package init() {}
}
