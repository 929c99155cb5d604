import ChatModel
import Replication

/// The nodes that want to hear how this node's users change. A subscription lapses unless it is
/// renewed, so no frame has to end it.
struct PresenceSubscribers {
    /// Subscriptions last for one or two generations of so many seconds.
    private static let generationTicks = 90
    /// A node with more learns of the others' changes only when it renews.
    private static let usersMax = 500_000

    private var young: [NodeNumber: Set<UserID>] = [:]
    private var old: [NodeNumber: Set<UserID>] = [:]
    private var ticks = 0

    mutating func add(_ users: [UserID], for node: NodeNumber) {
        if young[node]?.count ?? 0 < Self.usersMax { young[node, default: []].formUnion(users) }
    }

    func wants(_ node: NodeNumber, _ user: UserID) -> Bool {
        young[node]?.contains(user) == true || old[node]?.contains(user) == true
    }

    mutating func tick() {
        ticks += 1
        if ticks.isMultiple(of: Self.generationTicks) { old = exchange(&young, with: [:]) }
    }
}
