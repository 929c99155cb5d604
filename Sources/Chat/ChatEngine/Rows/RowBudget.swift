import ChatModel
import Synchronization

/// The rows that a query may still read, where a long one would hold others up.
package final class RowBudget: Sendable {
    private let left: Atomic<Int>

    package init(rows: Int) { left = Atomic(rows) }

    /// True once a read has failed for it.
    package var isExceeded: Bool { left.load(ordering: .relaxed) < 0 }

    /// Counts a look-up, the start of a scan, or one of its rows.
    func spend() throws(ServiceError) {
        guard left.subtract(1, ordering: .relaxed).newValue < 0 else { return }
        throw ServiceError(.tooLarge, "the answer needs too many rows")
    }
}
