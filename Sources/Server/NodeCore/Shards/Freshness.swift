package import ChatModel

/// How new the rows must be that a question is answered from.
package enum Freshness: Equatable, Sendable {
    /// The rows as this node has them.
    case any
    /// The rows of these slots hold everything that was acknowledged anywhere before.
    case of([Slot])
    /// The same, in all shards.
    case all
}
