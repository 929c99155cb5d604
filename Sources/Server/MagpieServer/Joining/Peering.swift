import ChatModel
import NodeCore
import PeerLink
import Platform

/// Who a node's peers are and how it talks to them, from its settings and its ``Roster``.
///
/// A node that was set up by hand has the setting `cluster`, and one that joined has a roster. A
/// node of the first kind gets a roster too, once others join its cluster.
struct Peering {
    let cluster: ClusterConfiguration
    let link: PeerLinkConfiguration

    /// Nil for a server without peers.
    init?(_ configuration: ServerConfiguration, seed: UInt64) throws {
        let roster = try Roster.read(in: configuration.data, LinuxFileSystem())
        var cluster: ClusterConfiguration
        var link: PeerLinkConfiguration
        if let settings = configuration.cluster {
            (cluster, link) = (settings.node, try settings.link())
            let named = cluster.nodes
            let listed = roster?.map.nodes.filter { !$0.fingerprint.isEmpty } ?? []
            cluster.nodes = named.filter { !listed.map(\.number).contains($0.number) } + listed
            cluster.nodes.sort { $0.number < $1.number }
        } else if let roster {
            cluster = ClusterConfiguration(
                name: roster.name, node: roster.node, nodes: roster.map.nodes)
            link = try Self.link(by: roster, configuration)
        } else if configuration.hasJoined {
            let hasData = try LinuxFileSystem().exists(configuration.data + "/log")
            let lack = hasData ? "lost its file \(Roster.file)" : "none of its data"
            throw ConfigurationError(
                "this node belongs to a cluster, but \(configuration.data) has \(lack). If other "
                    + "nodes run, join again with an empty directory and the command of 'magpie "
                    + "admin invite-node --replace NUMBER'. If the cluster is gone, "
                    + (hasData ? "restore a backup" : "delete the setting joined to run alone"))
        } else {
            return nil
        }
        for place in cluster.nodes.indices {
            let number = cluster.nodes[place].number
            if let moved = try Self.moved(number, configuration) {
                cluster.nodes[place].peerAddress = moved.text
            }
        }
        (cluster.roster, link.seed) = (roster, seed)
        (self.cluster, self.link) = (cluster, link)
    }

    /// Throws what a start would say of the setting `movedNodes`.
    static func checkMovedNodes(_ configuration: ServerConfiguration) throws {
        _ = try moved(1, configuration)
    }

    private static func moved(_ node: UInt16, _ configuration: ServerConfiguration) throws
        -> NodeAddress?
    {
        if let pair = configuration.movedNodes.first(where: { UInt16($0.name) == nil }) {
            throw ConfigurationError(
                "movedNodes has \(pair.name)=\(pair.value); expected NUMBER=HOST:PORT")
        }
        return try configuration.movedNodes.last { UInt16($0.name) == node }
            .map { try NodeAddress(peer: $0.value) }
    }

    private static func link(by roster: Roster, _ configuration: ServerConfiguration) throws
        -> PeerLinkConfiguration
    {
        guard let own = roster.map.nodes.first(where: { $0.number == roster.node }) else {
            throw ConfigurationError(
                "this node, \(roster.node), was removed from its cluster. To join again, move "
                    + "\(configuration.data) away and get an invitation with "
                    + "'magpie admin invite-node'")
        }
        let address = try moved(roster.node, configuration) ?? NodeAddress(peer: own.peerAddress)
        let keys = NodeKeys(in: configuration.data)
        guard let pem = try keys.nodeKey(),
            let identity = try? PeerIdentity(pem: pem, authorities: roster.authorities)
        else {
            let remedy =
                roster.map.nodes.count > 1 || roster.node != 1
                ? "move the directory away, and join again with "
                    + "'magpie admin invite-node --replace \(roster.node)'"
                : "delete the file \(Roster.file) there and the setting joined, to run alone"
            throw ConfigurationError(
                "\(configuration.data) has no usable key in its folder \(NodeKeys.folder): "
                    + remedy
            )
        }
        return PeerLinkConfiguration(
            listenHost: address.listen.host, listenPort: address.listen.port, tls: identity)
    }
}
