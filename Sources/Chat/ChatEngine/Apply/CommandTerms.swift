package import ChatModel

/// What a node must know of a command before it applies it.
package struct CommandTerms: Sendable {
    /// All that the command reads or writes, besides the rows of its shard as a whole.
    package enum Partitions: Sendable {
        /// None: it goes to the meta shard.
        case meta
        case one(Slot)
        /// Several of one shard.
        case many([Slot])

        /// The partition of a user, a conversation or a blob.
        static func of<Kind>(_ id: Identifier<Kind>) -> Self { .one(id.slot) }

        /// The slot by which the command finds its shard; nil for the meta shard.
        package var first: Slot? {
            switch self {
            case .meta: nil
            case .one(let slot): slot
            case .many(let slots): slots.first ?? Slot(rawValue: 0)
            }
        }

        package var all: [Slot] {
            if case .many(let slots) = self { slots } else { first.map { [$0] } ?? [] }
        }
    }

    /// What the command does, which decides whether a node with little disk space takes it.
    package enum Effect: Sendable {
        /// Users add content. It is refused first.
        case addition
        /// It is refused only when no room is left.
        case routine
        /// It makes room, or is small and must work on a full disk.
        case urgent
        /// It may end a device's access. So it is urgent, and it is answered only when it holds on
        /// all nodes.
        case revocation
    }

    package var partitions: Partitions = .meta
    /// Below this level apply refuses it, and no node proposes it.
    package var level: ShardLevel = .first
    package var effect: Effect = .routine
    /// Apply refuses it once the shard's inner time is above this.
    var untilMs: Milliseconds = .max
}

extension ShardMap {
    /// The shard that applies a command.
    package func shard(of command: Command) -> UInt32 {
        command.terms.partitions.first.map(shard) ?? Self.meta
    }
}
