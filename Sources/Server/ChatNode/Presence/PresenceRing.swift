import Bytes
import ChatModel
import NodeCore
import Replication
import ShardStore

/// Which nodes own a user's presence: the first three of the user's ranking, in different zones as
/// far as there are any. The ranking covers the map's nodes, alive or not, so all nodes agree.
struct PresenceRing: Sendable {
    private static let ownerCount = 3

    let nodes: [NodeNumber]
    /// False while every node owns every user.
    let isPartitioned: Bool
    /// Two nodes with the same tag find the same owners.
    let tag: UInt64
    private let own: NodeNumber
    private let zones: [NodeNumber: String]

    init(_ map: ClusterMap, own: NodeNumber) {
        self.own = own
        nodes = map.nodes.map(\.number)
        isPartitioned = nodes.count > Self.ownerCount
        zones = Dictionary(uniqueKeysWithValues: map.nodes.map { ($0.number, $0.site.fullZone) })
        let text = map.nodes.map { "\($0.number) \($0.site.fullZone)\n" }.joined()
        tag = isPartitioned ? Checksum.xxh3(Array(text.utf8)) : 0
    }

    var peers: [NodeNumber] { nodes.filter { $0 != own } }

    func isOwn(_ user: UserID) -> Bool { !isPartitioned || owners(of: user).contains(own) }

    func owners(of user: UserID) -> [NodeNumber] {
        guard isPartitioned else { return nodes }
        let ranking = Placement.rank(nodes, seed: user.high ^ user.low)
        var owners: [NodeNumber] = []
        for node in ranking where !owners.contains(where: { zones[$0] == zones[node] }) {
            owners.append(node)
            if owners.count == Self.ownerCount { return owners }
        }
        return Array((owners + ranking.filter { !owners.contains($0) }).prefix(Self.ownerCount))
    }
}
