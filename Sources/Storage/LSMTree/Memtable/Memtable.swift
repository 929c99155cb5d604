import SortedTable
import Synchronization

/// The newest rows of all keyspaces, in memory: one arena, one skip list per keyspace, and for
/// numbered keyspaces ``NumberedRuns`` before it.
///
/// A list per keyspace, not a prefix per key: searches are shorter, and each list keeps its own
/// splice, so a batch that touches four keyspaces disturbs none of them.
///
/// One writer; any number of readers at sequences that were published (see ``SkipList``).
final class Memtable: Sendable {
    /// One keyspace's part.
    final class Part: Sendable {
        let index: MemtableIndex
        private let listWriter: SkipListWriter
        private let runsWriter: NumberedRunsWriter?
        /// A fragment, and the headers of its bounds' arrays.
        private static let fragmentBytes =
            MemoryLayout<RangeTombstoneSet.Fragment>.stride + 2 * 32
        /// Range deletes; readers take the value.
        private let tombstones = Mutex(RangeTombstoneSet(keepsHistory: true))
        /// Lets readers skip the lock when there are none.
        private let hasTombstones = Atomic<Bool>(false)
        private let rowCount = Atomic<Int>(0)
        /// How many of its deletes scans have stepped over.
        let deadSteps: Atomic<UInt64> = Atomic(0)

        init(_ options: KeyspaceOptions, arena: Arena, buckets: KeyBuckets, seed: UInt64) {
            listWriter = SkipListWriter(
                arena: arena, buckets: buckets, seed: seed, linksLate: options.isRarelyScanned)
            if options.isNumbered, let length = options.filterPrefixLength {
                runsWriter = NumberedRunsWriter(
                    arena: arena, buckets: buckets, prefixLength: length, seed: seed)
            } else {
                runsWriter = nil
            }
            index = MemtableIndex(list: listWriter.list, runs: runsWriter?.runs)
        }

        /// Rows inserted, range deletes excluded.
        var rows: Int { rowCount.load(ordering: .acquiring) }

        /// The range deletes so far.
        func rangeTombstones() -> RangeTombstoneSet? {
            guard hasTombstones.load(ordering: .acquiring) else { return nil }
            return tombstones.withLock { $0 }
        }

        /// The newest range delete over `key` at or below `sequence`; 0 when there is none.
        @inline(__always)
        func newestTombstone(
            covering key: UnsafeRawBufferPointer, at sequence: SequenceNumber
        ) -> SequenceNumber {
            guard hasTombstones.load(ordering: .acquiring) else { return 0 }
            return tombstones.withLock { $0.newest(covering: key, at: sequence) }
        }

        /// The bucket in which a key's insert begins: that of its run, if it may have one.
        @inline(__always)
        fileprivate func bucket(of key: UnsafeRawBufferPointer) -> KeyBuckets.Bucket {
            guard let runs = index.runs, runs.takes(key) else { return index.list.buckets[key] }
            return runs.prefixes.buckets[runs.prefix(key)]
        }

        fileprivate func insert(
            _ row: WriteBatch.Row, in bucket: KeyBuckets.Bucket, _ sequence: SequenceNumber
        ) -> Int {
            if row.kind == .rangeDelete {
                let tombstone = RangeTombstone(
                    lower: [UInt8](row.key), upper: [UInt8](row.value), sequence: sequence)
                let kept = tombstones.withLock { $0.insert(tombstone) }
                hasTombstones.store(true, ordering: .releasing)
                // What is kept of older ones grows with each that overlaps them: counted, so that a
                // cut comes before it is much.
                return row.key.count + row.value.count + Self.fragmentBytes
                    + kept * MemoryLayout<SequenceNumber>.size
            }
            // There is only one writer, and an atomic addition would wait for all earlier stores.
            rowCount.store(rowCount.load(ordering: .relaxed) &+ 1, ordering: .releasing)
            let trailer = sequence &<< 8 | UInt64(row.kind.rawValue)
            guard index.runs?.takes(row.key) == true, let runsWriter else {
                return listWriter.insert(row.key, in: bucket, trailer: trailer, value: row.value)
            }
            return runsWriter.insert(row.key, in: bucket, trailer: trailer, value: row.value)
                ?? listWriter.insert(
                    row.key, in: index.list.buckets[row.key], trailer: trailer, value: row.value)
        }
    }

    /// A row on its way in.
    private struct Arrival {
        let row: WriteBatch.Row
        let part: Unmanaged<Part>
        let bucket: KeyBuckets.Bucket
    }

    /// So many fit on the stack, and a processor waits for about as many loads at once.
    private static let arrivalsMax: Int = 16

    /// One per keyspace, in the order of the options.
    let parts: [Part]
    /// The first sequence that may stand here.
    let firstSequence: SequenceNumber
    private let usedBytes = Atomic<Int>(0)
    let clogged: Atomic<Bool> = Atomic(false)

    init(
        _ options: TreeOptions, firstSequence: SequenceNumber,
        spares: SpareChunks = SpareChunks(bytesMax: 0)
    ) {
        let (arena, buckets) = (Arena(spares), KeyBuckets(memtableBytes: options.memtableBytes))
        parts = options.keyspaces.enumerated().map { place, options in
            Part(options, arena: arena, buckets: buckets, seed: UInt64(place))
        }
        self.firstSequence = firstSequence
    }

    /// Bytes that rows took.
    var bytes: Int { usedBytes.load(ordering: .relaxed) }

    /// True once scans have paid for a flush; see ``DeadRows``.
    var isClogged: Bool { clogged.load(ordering: .acquiring) }

    /// Inserts the rows of `batch` with the sequences from `first` on.
    ///
    /// An insert mostly waits for memory, first for its bucket and then for the node there. So rows
    /// go in groups, and all of a group wait at the same time.
    func insert(_ batch: WriteBatch, first: SequenceNumber, places: KeyspacePlaces) {
        withUnsafeTemporaryAllocation(of: Arrival.self, capacity: Self.arrivalsMax) { group in
            var (sequence, count) = (first, 0)
            batch.forEach { row in
                let part = Unmanaged.passUnretained(parts[places[row.keyspace]])
                let bucket = part._withUnsafeGuaranteedRef { $0.bucket(of: row.key) }
                group.initializeElement(
                    at: count, to: Arrival(row: row, part: part, bucket: bucket))
                count &+= 1
                guard count == Self.arrivalsMax else { return }
                insert(group, &sequence)
                count = 0
            }
            insert(group.extracting(0..<count), &sequence)
        }
    }

    private func insert(
        _ group: UnsafeMutableBufferPointer<Arrival>, _ sequence: inout SequenceNumber
    ) {
        // Swift has no prefetch instruction, but the compiler keeps an atomic load.
        for arrival in group { _ = arrival.bucket.pointee.load(ordering: .relaxed) }
        for arrival in group {
            let node = arrival.bucket.pointee.load(ordering: .relaxed)
            // Offset 0 is no node, but it can be read, and a test would be a branch to mispredict.
            _ = arrival.part._withUnsafeGuaranteedRef {
                $0.index.list.link(node, at: 4).pointee.load(ordering: .relaxed)
            }
        }
        var used = 0
        for arrival in group {
            used += arrival.part._withUnsafeGuaranteedRef { [sequence] in
                $0.insert(arrival.row, in: arrival.bucket, sequence)
            }
            sequence += 1
        }
        usedBytes.store(bytes + used, ordering: .relaxed)
    }
}

/// Where a keyspace's rows stand: what a look-up needs, without a reference count to touch. Valid
/// as long as the memtable's part is.
struct MemtableIndex: Sendable {
    let list: SkipList
    /// Of a numbered keyspace. Where both have rows of a key, those of the list are newer.
    let runs: NumberedRuns?

    /// The newest row of `key` at or below `sequence`.
    @inline(__always)
    func find(_ key: UnsafeRawBufferPointer, at sequence: SequenceNumber) -> MemtableRow? {
        let version = list.find(key, at: sequence)
        if version != 0 {
            return MemtableRow(trailer: list.trailer(version), value: list.value(version))
        }
        guard let row = runs?.find(key, at: sequence) else { return nil }
        return MemtableRow(trailer: NumberedRuns.trailer(row), value: NumberedRuns.value(row))
    }
}

/// A row that was found. Valid as long as the memtable's part is.
struct MemtableRow {
    /// Sequence and kind: sequence << 8 | kind.
    let trailer: UInt64
    let value: UnsafeRawBufferPointer
}

/// From a keyspace's number to its place in the options, without a search.
// Sendable: filled by init and never written again.
final class KeyspacePlaces: @unchecked Sendable {
    private static let none: UInt8 = 0xFF
    private let places: UnsafeMutablePointer<UInt8>

    init(_ options: TreeOptions) {
        places = .allocate(capacity: 256)
        places.initialize(repeating: Self.none, count: 256)
        for (index, keyspace) in options.keyspaces.enumerated() {
            places[Int(keyspace.keyspace.rawValue)] = UInt8(index)
        }
    }

    deinit { places.deallocate() }

    /// The place of a keyspace.
    ///
    /// - Precondition: the keyspace is in the options.
    @inline(__always)
    subscript(keyspace: Keyspace) -> Int {
        let place = places[Int(keyspace.rawValue)]
        precondition(place != Self.none, "this keyspace is not in the tree's options")
        return Int(place)
    }

    /// The place of a keyspace read from disk, or nil.
    func find(_ rawValue: UInt8) -> Int? {
        let place = places[Int(rawValue)]
        return place == Self.none ? nil : Int(place)
    }
}
