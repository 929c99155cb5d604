import ChatModel
import Replication
import ShardStore

/// Chooses the node for a user's sockets: the first in the user's ranking that has free capacity.
/// A client stays in the region that it has come to.
package struct Homes {
    /// Below this load a node has free capacity, however idle the others are.
    private static let loadMin = 0.25
    private static let meanFactor = 1.25

    private let ready: [NodeReport]
    private let loadMax: Double

    package init(among nodes: [NodeReport]) {
        let region = nodes.first(where: \.isSelf)?.site.region
        let open = Self.open(among: nodes)
        let near = open.filter { $0.site.region == region }
        ready = near.isEmpty ? open : near
        let mean = ready.map(\.load).reduce(0, +) / Double(max(1, ready.count))
        loadMax = max(Self.loadMin, Self.meanFactor * mean)
    }

    /// The nodes to which clients are sent: those that take messages, or else all that are ready.
    package static func open(among nodes: [NodeReport]) -> [NodeReport] {
        let ready = nodes.filter(\.isReady)
        let writable = ready.filter { $0.health?.takesWrites != false }
        return writable.isEmpty ? ready : writable
    }

    /// Whether new clients are sent past a node that serves. That never holds for all nodes.
    package func isOverloaded(_ node: NodeReport) -> Bool {
        node.load > loadMax && ready.contains { $0.number == node.number }
    }

    /// Connected clients ask again and again, and follow the answer. They must not all move at
    /// once. So an overloaded node keeps those that it has, and the others return at different
    /// loads, between 80 and 100 % of the limit.
    func home(of user: UserID, isSigningIn: Bool) -> NodeReport? {
        let ranking = Placement.rank(ready.map(\.number), seed: user.high ^ user.low)
            .compactMap { number in ready.first { $0.number == number } }
        if isSigningIn { return ranking.first { !isOverloaded($0) } }
        let share: Double = Double(80 + user.low % 21) / 100
        return ranking.first { $0.isSelf || $0.load <= loadMax * share } ?? ranking.first
    }
}
