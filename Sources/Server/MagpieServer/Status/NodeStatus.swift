import ChatMedia
import ChatModel
import ClusterControl

/// `GET /admin/nodes`.
package struct NodeList: Codable, Sendable {
    /// All nodes, as the one that answers sees them.
    package let nodes: [NodeStatus]

    init(_ reports: [NodeReport]) { nodes = reports.map { NodeStatus($0, forOperator: true) } }
}

/// One node of the cluster.
package struct NodeStatus: Codable, Sendable {
    private enum CodingKeys: String, CodingKey {
        case node, url, peer, connected, ready, leaving, load, groupsLed, refusal, region, zone,
            role, state, troubles, movedTo, hasAllFiles, joining, ownKey
        case isSelf = "self"
    }

    /// The node's number.
    package let node: UInt16
    /// Where clients reach the node; empty if that is not configured.
    package let url: String
    /// Where other nodes reach the node; empty unless the operator asks.
    package let peer: String
    let isSelf: Bool
    /// Whether the node that answers has a channel to this one.
    package let connected: Bool
    /// Whether the node serves clients.
    package let ready: Bool
    /// Whether the node is being taken out of the cluster.
    package let leaving: Bool
    /// The node's sockets against what one node takes, from 0 to 1.
    package let load: Double
    /// How many shards the node leads.
    package let groupsLed: Int
    /// Why the channel to the node was refused, if it was.
    package let refusal: String?
    /// The node's region, if it has one.
    package let region: String?
    /// The node's zone, if it has one.
    package let zone: String?
    /// `standby` or `learner` for a node that is not meant to vote.
    package let role: String?
    /// How the node is, in a word or two. Releases before 0.5.0 tell neither this nor what follows.
    package let state: String?
    /// What keeps the node from doing all that it should, if anything does.
    package let troubles: [String]?
    /// Where the node answers other nodes, if that differs from ``peer``.
    package let movedTo: String?
    /// Whether the node has every file that it is to keep.
    package let hasAllFiles: Bool?
    /// True for a node that has joined, and gets no vote yet.
    package let joining: Bool?
    /// True for a node that proves itself by a key of its own, and not by a certificate.
    package let ownKey: Bool?

    /// Only the operator sees the addresses between nodes, and why a channel was refused.
    init(_ report: NodeReport, forOperator: Bool) {
        node = report.number
        url = report.url
        peer = forOperator ? report.peerAddress : ""
        isSelf = report.isSelf
        connected = report.isConnected
        ready = report.isReady
        leaving = report.isLeaving
        load = report.load
        groupsLed = report.groupsLed
        refusal = forOperator ? report.refusal : nil
        region = report.site.region.isEmpty ? nil : report.site.region
        zone = report.site.zone.isEmpty ? nil : report.site.zone
        role = report.site.isStandby ? "standby" : report.isVoter ? nil : "learner"
        state = report.state
        troubles = report.troubles.isEmpty ? nil : report.troubles
        movedTo = forOperator && report.reachedAddress != peer ? report.reachedAddress : nil
        hasAllFiles = report.media?.isFilled
        ownKey = report.hasOwnKey ? true : nil
        joining = report.isJoining ? true : nil
    }
}
