package import ChatMedia
package import ChatModel
package import Replication

/// How a node of a cluster is, as its peers and clients see it.
package struct NodeReport: Equatable, Sendable {
    /// Its number.
    package var number: NodeNumber
    /// Where clients reach it; empty when it did not say.
    package var url: String
    /// Where its peers reach it.
    package var peerAddress: String
    /// True for the node that reports.
    package var isSelf: Bool
    /// True when frames get through to it.
    package var isConnected: Bool
    /// True when it serves clients.
    package var isReady: Bool
    /// True while its replicas leave their groups.
    package var isLeaving = false
    /// 0…1.
    package var load: Double
    /// Shards that it leads.
    package var groupsLed: Int
    /// Why its channel was refused, if it was.
    package var refusal: String?
    /// How its files stand; nil while it is away.
    package var media: MediaReport?
    /// For the operator: that it does not belong with the other nodes, and what to do.
    package var discord: String?
    /// Where it stands.
    package var site = Site()
    /// False for a node that is not meant to vote.
    package var isVoter = true
}
