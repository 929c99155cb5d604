import SortedTable
import Synchronization

extension Tree {
    /// Estimates how many bytes of the tables belong to `ranges`, which do not overlap.
    /// The estimate reads no block and leaves out the memtables. Any thread may ask.
    package func estimatedBytes(in ranges: [KeyRange]) -> UInt64 {
        var bytes: UInt64 = 0
        for (keyspace, tables) in zip(options.keyspaces, state.withLock { $0.view }.keyspaces) {
            let ranges = ranges.filter { $0.lies(in: keyspace.keyspace) }
            for table in tables.levels.joined() {
                for range in ranges where table.metadata.overlaps(range.lower, range.upper) {
                    bytes += table.reader.estimatedBytes(from: range.lower, to: range.upper)
                }
            }
        }
        return bytes
    }
}
