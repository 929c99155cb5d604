import Bytes
import SortedTable
import Synchronization

/// Tells whether rows that were read from a snapshot are still the same, without reading them
/// again. Whatever was derived from those rows may be kept for as long as they are.
///
/// A watch never misses a change. It may report one that did not happen: after a write to another
/// key with the same hash, after any range delete, and when the set of tables has changed.
package struct RowWatch: Sendable {
    private let stamps: WriteStamps
    private let sequence: SequenceNumber
    private let viewNumber: UInt64
    private var cells: [Int] = []

    init(_ stamps: WriteStamps, sequence: SequenceNumber, viewNumber: UInt64) {
        self.stamps = stamps
        self.sequence = sequence
        self.viewNumber = viewNumber
        stamps.isWatched.store(true, ordering: .relaxed)
    }

    /// Watches one more key, whether it has a row or not.
    package mutating func add(_ keyspace: Keyspace, key: [UInt8]) {
        cells.append(key.withUnsafeBytes { WriteStamps.cell(keyspace, $0) })
    }

    /// True if a snapshot that is taken now shows the same for all the keys. Any thread may ask,
    /// and the answer needs neither a lock nor the disk.
    package var isUnchanged: Bool {
        stamps.viewNumber.load(ordering: .sequentiallyConsistent) == viewNumber
            && stamps.allKeys.load(ordering: .acquiring) <= sequence
            && cells.allSatisfy { stamps[$0] <= sequence }
    }
}

/// When keys were last written, by their hash. The tree stamps a change before it shows it, so
/// nobody who has seen the change can find a ``RowWatch`` from before it unchanged.
///
/// One counter for each slot would be simpler, but then every message and read mark would end the
/// watches of its conversation, just when the members load its files.
final class WriteStamps: Sendable {
    private static let cellCount: Int = 1 << 15

    /// The number of the view that readers take.
    let viewNumber: Atomic<UInt64> = Atomic(0)
    /// The end of the last batch that counts as a write to every key.
    let allKeys: Atomic<SequenceNumber> = Atomic(0)
    /// Keys are not hashed for a tree that nobody watches.
    let isWatched: Atomic<Bool> = Atomic(false)
    // Filled by init, freed by deinit, and atomic in between.
    private nonisolated(unsafe) let cells: UnsafeMutablePointer<Atomic<SequenceNumber>>

    init() {
        cells = .allocate(capacity: Self.cellCount)
        for cell in 0..<Self.cellCount { (cells + cell).initialize(to: Atomic(0)) }
    }

    deinit { cells.deinitialize(count: Self.cellCount).deallocate() }

    static func cell(_ keyspace: Keyspace, _ key: UnsafeRawBufferPointer) -> Int {
        Int(truncatingIfNeeded: Checksum.xxh3(key, seed: UInt64(keyspace.rawValue)))
    }

    /// The end of the last batch that wrote a key of this cell.
    subscript(cell: Int) -> SequenceNumber {
        cells[cell & (Self.cellCount - 1)].load(ordering: .acquiring)
    }

    /// Stamps the keys of a batch whose last row has `sequence`.
    func note(_ batch: WriteBatch, endingAt sequence: SequenceNumber) {
        guard batch.rangeDeletes == 0, isWatched.load(ordering: .relaxed) else {
            return allKeys.store(sequence, ordering: .releasing)
        }
        batch.forEach { row in
            cells[Self.cell(row.keyspace, row.key) & (Self.cellCount - 1)]
                .store(sequence, ordering: .releasing)
        }
    }
}
