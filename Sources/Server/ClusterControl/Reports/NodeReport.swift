package import ChatMedia
package import ChatModel
package import Replication
package import ShardStore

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
    /// What it can do; nil while it is away.
    package var health: Health?
    /// True when a peer reaches it, although the node that reports does not.
    package var isReachedByOthers: Bool = false
    /// Where it answers, which differs from ``peerAddress`` once it has moved.
    package var reachedAddress: String?
    /// See ``ClusterMap/Node/isJoining``.
    package var isJoining: Bool = false
    /// It has joined with a key of its own, and has no certificate.
    package var hasOwnKey: Bool = false

    /// How it is, in a word or two.
    package var state: String {
        if !isConnected { return isLeaving ? "unreachable, leaving" : "unreachable" }
        if isLeaving { return "leaving" }
        guard let health else { return isReady ? "ready" : "not ready" }
        if isReady { return health.isFull ? "disk full" : "ready" }
        return health.disk == .hanging ? "disk hangs" : health.isInTouch ? "not ready" : "cut off"
    }

    /// What keeps it from doing all that it should, each with a remedy.
    package var troubles: [String] {
        var sentences = (health?.missed ?? []).map {
            "Node \(number) cannot reach node \($0), although others can. Check the network "
                + "between the two."
        }
        if health?.disk == .hanging {
            sentences.append("The disk of node \(number) takes seconds to sync. Check the disk.")
        }
        if health?.isFull == true {
            sentences.append(
                "Node \(number) refuses new messages, so its users go to other nodes. "
                    + "'magpie admin server' there says what it lacks.")
        }
        return sentences
    }
}
