import ChatEngine
import ChatModel
import LSMTree
import Testing

/// Rows that fail the test when a rule reads beyond its ``CommandTerms/partitions``. A node lets a
/// command past a table in quarantine by those, and stops if the rule then needs the table.
struct DeclaredRows: RowView {
    private let rows: MemoryRows
    /// Nil if a split is among the commands, which may read anything.
    private let slots: Set<Int>?

    init(_ rows: MemoryRows, of commands: [Command]) {
        self.rows = rows
        let hasSplit = commands.contains { if case .cluster(.split) = $0 { true } else { false } }
        slots =
            hasSplit ? nil : Set(commands.flatMap(\.terms.partitions.all).map { Int($0.rawValue) })
    }

    func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
        check(keyspace, key)
        return try rows.get(keyspace, key)
    }

    func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
        _ body: RowVisitor
    ) throws {
        check(keyspace, lower)
        try rows.scan(keyspace, from: lower, to: upper, isReversed: isReversed, body)
    }

    private func check(_ keyspace: Keyspace, _ key: [UInt8]) {
        guard keyspace != .meta, slots?.contains(Int(key[0]) << 8 | Int(key[1])) == false
        else { return }
        Issue.record("a rule reads \(key) of \(keyspace), whose slot its command does not name")
    }
}
