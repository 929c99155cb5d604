/// All keys at or above `lower` and below `upper`, in some keyspaces or in all.
package struct KeyRange: Equatable, Hashable, Sendable {
    /// The first key of the range.
    package var lower: [UInt8]
    /// The first key behind the range.
    package var upper: [UInt8]
    private let keyspaces: Set<Keyspace>?

    /// The range `lower ..< upper`, which is empty unless `lower` is below `upper`. Without
    /// `keyspaces` it lies in all.
    package init(lower: [UInt8], upper: [UInt8], in keyspaces: Set<Keyspace>? = nil) {
        self.lower = lower
        self.upper = upper
        self.keyspaces = keyspaces
    }

    /// Whether the range has keys of a keyspace.
    package func lies(in keyspace: Keyspace) -> Bool { keyspaces?.contains(keyspace) ?? true }
}
