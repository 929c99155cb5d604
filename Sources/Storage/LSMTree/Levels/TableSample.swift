import Bytes
import SortedTable

/// Bytes of a table whose rows younger tables hide.
struct DeadBytes: Equatable, Sendable {
    /// Hidden by deletes and range deletes.
    var deleted: UInt64 = 0
    /// Hidden by newer values.
    var overwritten: UInt64 = 0

    var all: UInt64 { deleted + overwritten }

    /// Whoever deletes expects the space back. Rows that are overwritten mostly will be again, and
    /// freeing them as early would multiply the writes, so they weigh less.
    var weight: UInt64 { deleted + overwritten / 4 }

    /// True once an eighth of a table of `bytes` is deleted, or half of it overwritten.
    func isDue(in bytes: UInt64) -> Bool { weight * 8 >= bytes }
}

/// The dead bytes of a table, found by looking some of its rows up in the younger tables.
///
/// The tables' properties cannot tell a new key from one that is written again, nor which rows the
/// deletes have hit. They only say where a sample is worth its reads.
struct TableSample: Sendable {
    /// Enough to tell a share to within a tenth, even if the dead rows lie together.
    private static let blocksMax: UInt64 = 64
    /// Of tables with large values, fewer blocks are read.
    private static let bytesMax: UInt64 = 4 << 20

    var dead: DeadBytes = DeadBytes()
    /// The highest sequence of the younger tables at that time.
    var sequence: SequenceNumber = 0
    /// The ``DeadBytes/weight`` that the properties suggested at that time.
    var suspicion: UInt64 = 0

    /// Reads blocks that are spread evenly over the bytes of `table`.
    static func deadBytes(of table: TableHandle, under younger: YoungerTables) throws(TableError)
        -> DeadBytes
    {
        let (bytes, blocks) = (table.metadata.bytes, table.metadata.properties.dataBlocks)
        let count = min(blocksMax, blocks, max(4, bytesMax / (1 + bytes / max(1, blocks))))
        let rows = TableIterator(table.reader, usesCache: false)
        // At equal distances, the blocks could meet the same place of a pattern every time.
        var generator = SplitMix64(seed: table.metadata.fileID)
        var dead = DeadBytes()
        for place in 0..<count {
            let share = bytes / count
            try rows.seek(offset: place * share + generator.next() % max(1, share))
            guard rows.isValid else { continue }
            var (found, total) = (DeadBytes(), 0 as UInt64)
            repeat {
                let row = rows.shown.pointee
                let size = UInt64(row.internalKey.count + row.value.count)
                total += size
                guard !row.isDelete, let hider = try younger.hider(of: row) else { continue }
                if hider == .put { found.overwritten += size } else { found.deleted += size }
            } while rows.nextInBlock()
            dead.deleted += UInt64(Double(share) * Double(found.deleted) / Double(total))
            dead.overwritten += UInt64(Double(share) * Double(found.overwritten) / Double(total))
        }
        return dead
    }
}
