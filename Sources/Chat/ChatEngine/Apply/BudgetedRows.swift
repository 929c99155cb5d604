import LSMTree

/// Rows of which only so many may be read.
///
/// Unlike a ``RowBudget``, it throws no `ServiceError`. Apply would take that for a rule's refusal,
/// and replicas would differ.
final class BudgetedRows: RowView {
    private struct Exceeded: Error {}

    private let rows: any RowView
    private var left: Int
    /// A read has thrown, for whatever reason, even if the reader went on without it.
    private(set) var hasFailed: Bool = false

    init(_ rows: any RowView, rowsMax: Int) { (self.rows, left) = (rows, rowsMax) }

    func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
        try spending { try rows.get(keyspace, key) }
    }

    func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
        _ body: RowVisitor
    ) throws {
        try spending {
            try rows.scan(keyspace, from: lower, to: upper, isReversed: isReversed) { key, value in
                try spending { try body(key, value) }
            }
        }
    }

    /// Counts a look-up, the start of a scan, or one of its rows.
    private func spending<Value>(_ read: () throws -> Value) throws -> Value {
        do {
            left -= 1
            if left < 0 { throw Exceeded() }
            return try read()
        } catch {
            hasFailed = true
            throw error
        }
    }
}
