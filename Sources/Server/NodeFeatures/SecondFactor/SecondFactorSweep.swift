import ChatEngine
package import ChatModel
package import LSMTree

/// Finds the users whose sockets must close because they lack a required second factor.
///
/// A new requirement, a new operator and a factor that is turned off all lead there, also through a
/// snapshot. So the sweep goes round all who are online, a bounded number at each tick.
package struct SecondFactorSweep {
    private static let usersPerTick: Int = 500
    private var rest: ArraySlice<UserID> = []

    package init() {}

    /// True in the middle of a round.
    package var isUnderWay: Bool { !rest.isEmpty }

    /// Those among the next users whose sockets must close.
    package mutating func next(_ rows: Snapshot, online: () -> [UserID]) -> [UserID] {
        let queries = ChatQueries(rows)
        guard (try? queries.secondFactor.requirement()) != .nobody else {
            rest = []
            return []
        }
        if rest.isEmpty { rest = online()[...] }
        defer { rest = rest.dropFirst(Self.usersPerTick) }
        return rest.prefix(Self.usersPerTick).filter {
            (try? queries.secondFactor.isMissing(for: $0)) == true
        }
    }
}
