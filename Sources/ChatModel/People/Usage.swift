/// How much of their quota a user's files take.
package struct Usage: Equatable, Sendable {
    /// Of finished uploads that are not deleted yet.
    package var usedBytes: UInt64
    /// Nil if there is no limit.
    package var quotaBytes: UInt64?

    package init(usedBytes: UInt64, quotaBytes: UInt64?) {
        self.usedBytes = usedBytes
        self.quotaBytes = quotaBytes
    }
}
