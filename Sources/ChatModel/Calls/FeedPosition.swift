/// How far a client has heard of changes: the turn of each data shard. A time would not do, since
/// any number of changes share one, and clocks are set back.
package struct FeedPosition: Equatable, Sendable {
    /// In the order of the shards.
    package var turns: [Turn]

    /// Before everything.
    package static let start = FeedPosition(turns: [])

    package init(turns: [Turn]) { self.turns = turns }

    /// Reads a ``token``. Any other text stands for the start: the client gets the whole list.
    package init(token: String) {
        let parts = token.split(separator: ".", omittingEmptySubsequences: false)
        let turns = parts.compactMap { Turn($0, radix: 36) }
        self.turns = turns.count == parts.count ? turns : []
    }

    /// What clients keep.
    package var token: String { turns.map { String($0, radix: 36) }.joined(separator: ".") }

    /// For programs that know only the field `feed`: a number that grows with every change.
    package var number: UInt64 { turns.reduce(0, &+) }
}
