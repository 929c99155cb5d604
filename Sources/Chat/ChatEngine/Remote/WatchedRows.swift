package import LSMTree

/// A cluster's rows that remember which keys were asked for. The answer of a query over them holds
/// until one of those rows changes, so a cache of such answers needs no list of the commands that
/// could change them.
package final class WatchedRows: RowView {
    private let rows: ClusterRows
    /// Covers all that was read. Nil after a scan or a read of another node's row, which cannot be
    /// watched.
    package private(set) var watch: RowWatch?

    package init(_ rows: ClusterRows) {
        self.rows = rows
        watch = rows.snapshot.watch()
    }

    package var remote: RemoteRows? { rows.remote }

    /// See ``RowView``.
    package func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
        if rows.isRemote(keyspace, key) { watch = nil } else { watch?.add(keyspace, key: key) }
        return try rows.get(keyspace, key)
    }

    /// See ``RowView``.
    package func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
        _ body: RowVisitor
    ) throws {
        watch = nil
        try rows.scan(keyspace, from: lower, to: upper, isReversed: isReversed, body)
    }

    /// See ``RowView``.
    package func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], without shards: Set<UInt32>,
        _ body: RowVisitor
    ) throws {
        watch = nil
        try rows.scan(keyspace, from: lower, to: upper, without: shards, body)
    }
}
