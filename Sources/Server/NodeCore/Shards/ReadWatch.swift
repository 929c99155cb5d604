package import ChatEngine
import ChatModel
import LSMTree
import ShardStore

/// Tells whether a query would find the same if it ran again now. Ask behind the read barrier that
/// the query itself would pass.
package struct ReadWatch: Sendable {
    fileprivate let rows: RowWatch
    fileprivate let owners: SlotOwners
    /// A replica that has become remote gets no more writes, and the barrier passes it over.
    fileprivate let remote: Set<ShardID>

    /// Any thread may ask, and the answer does not wait for the disk.
    package var isUnchanged: Bool { rows.isUnchanged && owners.remote == remote }
}

extension Read {
    /// Runs `body`, and watches the rows that it reads. The watch is nil if it scans, or reads rows
    /// of another node.
    package func watching<Value>(
        _ body: (ChatQueries<WatchedRows>) throws -> Value
    ) rethrows -> (Value, ReadWatch?) {
        let watched = WatchedRows(rows)
        let value = try body(ChatQueries(watched, shards: map))
        let remote = rows.remote?.shards ?? []
        return (value, watched.watch.map { ReadWatch(rows: $0, owners: owners, remote: remote) })
    }
}
