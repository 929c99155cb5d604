/// How much of their quota a user's files take.
package struct Usage: Equatable, Sendable {
    /// Of finished uploads that are not deleted yet.
    package var usedBytes: UInt64
    /// Nil if there is no limit.
    package var quotaBytes: UInt64?
    /// Whether files may be missing, because a shard is down.
    package var isPartial: Bool

    package init(usedBytes: UInt64, quotaBytes: UInt64?, isPartial: Bool = false) {
        self.usedBytes = usedBytes
        self.quotaBytes = quotaBytes
        self.isPartial = isPartial
    }
}
