import SortedTable
import Synchronization

/// Reads what is left of a snapshot whose tables are damaged.
///
/// Quarantine refuses a whole table. A salvage gives up only the keys of the damaged blocks, and
/// among those keys it still shows the rows that are younger than the table. It leaves older rows
/// out, because the lost block may have replaced or deleted them.
package final class Salvage: Sendable {
    /// Consecutive rows of a keyspace.
    package struct Rows: Sendable {
        /// The rows, in the form of ``RowChunk/packed``.
        package var packed: [UInt8]
        /// The key to go on from; nil at the end of the range.
        package var next: [UInt8]?
        /// Whether rows may be missing between the first key that was asked for and ``next``.
        package var isDamaged: Bool

        /// Visits each key and value. Returns false if `body` has ended the walk by doing so.
        package func visit(
            _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) throws -> Bool
        ) throws -> Bool {
            try packed.withUnsafeBytes { packed in
                var reader = PackedRowReader(packed)
                while let row = try reader.next() {
                    guard try body(row.key, row.value) else { return false }
                }
                return true
            }
        }
    }

    private let snapshot: Snapshot
    /// What is known of the tables in quarantine, by file id.
    private let damage = Mutex<[UInt64: TableDamage]>([:])

    package init(_ snapshot: Snapshot) { self.snapshot = snapshot }

    /// As ``Snapshot/rows(_:from:to:bytesMax:)``, but the rows also end wherever damage begins or
    /// ends, so there may be none before the end of the range.
    package func rows(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], bytesMax: Int
    ) throws(TreeError) -> Rows {
        while true {
            do throws(TreeError) {
                let (source, end, isDamaged) = stretch(of: keyspace, from: lower, to: upper)
                let chunk = try source.rows(keyspace, from: lower, to: end, bytesMax: bytesMax)
                let next = chunk.next ?? (end == upper ? nil : end)
                return Rows(packed: chunk.packed, next: next, isDamaged: isDamaged)
            } catch {
                guard case .corrupt = error, try findsNewDamage(in: keyspace) else { throw error }
            }
        }
    }

    private func findsNewDamage(in keyspace: Keyspace) throws(TreeError) -> Bool {
        var isNew = false
        for table in snapshot.tables(of: keyspace).levels.joined() where table.health.isBad {
            let found: TableDamage
            do throws(TableError) {
                found = try TableDamage(table.reader)
            } catch {
                throw TreeError(error)
            }
            damage.withLock { damage in
                // Only growth counts, so that a disk whose answers vary cannot keep a reader here.
                let id = table.metadata.fileID
                guard found.blocks.count > damage[id]?.blocks.count ?? -1 else { return }
                (damage[id], isNew) = (found, true)
            }
        }
        return isNew
    }

    /// The snapshot that is right for the keys from `lower` on, and the key at which that ends.
    private func stretch(
        of keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8]
    ) -> (source: Snapshot, end: [UInt8], isDamaged: Bool) {
        let (damage, tables) = (damage.withLock { $0 }, snapshot.tables(of: keyspace))
        if damage.isEmpty { return (snapshot, upper, false) }
        var (end, isDamaged) = (upper, false)
        var removed: Set<UInt64> = []
        var added: [(level: Int, table: TableHandle)] = []
        // The tables go from young to old, so all behind the first one with a hole here are older.
        for (level, handles) in tables.levels.enumerated() {
            for table in handles {
                let found = damage[table.metadata.fileID]
                for hole in found?.holes ?? [] where !isDamaged {
                    let (first, behind) = table.metadata.keys(of: hole)
                    guard KeyOrder.less(lower, behind) else { continue }
                    isDamaged = !KeyOrder.less(lower, first)
                    let edge = isDamaged ? behind : first
                    if KeyOrder.less(edge, end) { end = edge }
                }
                if isDamaged || found != nil { removed.insert(table.metadata.fileID) }
                if !isDamaged, let found, table.file != nil {
                    added.append((level, TableHandle(table, passing: found.blocks)))
                }
            }
        }
        if removed.isEmpty { return (snapshot, upper, false) }
        var sound = tables
        sound.apply(remove: removed, add: added)
        return (snapshot.replacingTables(of: keyspace, with: sound), end, isDamaged)
    }
}
