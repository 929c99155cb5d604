/// Which rules a shard is applied by. The number rises when every node of the cluster can go by the
/// next ones, and never falls. Docs: decisions/0024-levels.md.
package struct ShardLevel: RawRepresentable, Comparable, Sendable {
    /// Its number, from 1.
    package let rawValue: UInt8

    /// The level of a number, which may be a later release's.
    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// That of rows to which no batch has given a level.
    package static let first: ShardLevel = ShardLevel(rawValue: 1)
    /// The level of the last release. Lower ones are replayed, but never written or served.
    package static let previous: ShardLevel = ShardLevel(rawValue: 4)
    /// The level of this program. Its rules may change until it is released.
    package static let newest: ShardLevel = ShardLevel(rawValue: 5)

    /// The lowest level that a program with this one writes, and takes from its peers.
    package var floor: ShardLevel { min(self, .previous) }

    /// An older one is lower.
    package static func < (one: Self, other: Self) -> Bool { one.rawValue < other.rawValue }
}
