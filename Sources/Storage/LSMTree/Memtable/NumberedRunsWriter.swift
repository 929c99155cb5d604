import SortedTable
import Synchronization

/// Adds rows to ``NumberedRuns``. One thread at a time.
///
/// It takes a row when its number is the next of its run, or when its prefix is new. What it does
/// not take goes to the keyspace's skip list, and there each row must be newer than those of its
/// key in a run: so a number that lies above the next closes its run, as later ones might reach it.
// Sendable: `state` belongs to the one writer; the rest is immutable.
final class NumberedRunsWriter: @unchecked Sendable {
    private let arena: Arena
    let runs: NumberedRuns
    private let prefixes: SkipListWriter
    private let state: UnsafeMutablePointer<State>

    private struct State {
        /// Bytes taken since the last row.
        var bytes = 0
    }

    private static let firstRows = 2
    private static let segmentRowsMax = 1 << 14

    init(arena: Arena, buckets: KeyBuckets, prefixLength: Int, seed: UInt64) {
        self.arena = arena
        prefixes = SkipListWriter(arena: arena, buckets: buckets, seed: seed)
        state = .allocate(capacity: 1)
        state.initialize(to: State())
        runs = NumberedRuns(prefixLength: prefixLength, prefixes: prefixes.list)
    }

    deinit {
        state.deinitialize(count: 1)
        state.deallocate()
    }

    /// Adds a row, newer than all before; answers the bytes it took, or nil when the row does not
    /// continue its run.
    ///
    /// - Parameter bucket: that of the key's prefix.
    /// - Precondition: the runs take keys of this length.
    func insert(
        _ key: UnsafeRawBufferPointer, in bucket: KeyBuckets.Bucket, trailer: UInt64,
        value: UnsafeRawBufferPointer
    ) -> Int? {
        let prefix = runs.prefix(key)
        let number = NumberedRuns.number(key, at: runs.prefixLength)
        let node = runs.prefixes.node(prefix, in: bucket)
        state.pointee.bytes = 0
        if node == 0 {
            makeRun(prefix, in: bucket, number, makeRow(trailer, value))
            return state.pointee.bytes
        }
        let run = runs.run(node)
        let memory = runs.memory(run)
        let first = runs.firstNumber(run)
        let count = runs.count(run)
        if number < first || number &- first < UInt64(count) { return nil }
        if number &- first > UInt64(count) {
            memory.storeBytes(of: 1, toByteOffset: 16, as: UInt32.self)
            return nil
        }
        if memory.load(fromByteOffset: 16, as: UInt32.self) != 0 { return nil }
        append(makeRow(trailer, value), to: run, at: count)
        return state.pointee.bytes
    }

    private func append(_ row: UInt32, to run: UInt32, at place: Int) {
        var segment = runs.atomic(run, 12).pointee.load(ordering: .relaxed)
        let end = runs.firstPlace(segment) &+ runs.capacity(segment)
        if place == end {
            let newer = allocate(
                NumberedRuns.segmentBytes &+ min(place, Self.segmentRowsMax) &* 4)
            fillSegment(newer, older: segment, place: place, rows: min(place, Self.segmentRowsMax))
            runs.atomic(segment, 4).pointee.store(newer, ordering: .releasing)
            runs.atomic(run, 12).pointee.store(newer, ordering: .releasing)
            segment = newer
        }
        let offset = NumberedRuns.segmentBytes &+ (place &- runs.firstPlace(segment)) &* 4
        runs.memory(segment).storeBytes(of: row, toByteOffset: offset, as: UInt32.self)
        runs.atomic(run, 8).pointee.store(
            UInt32(truncatingIfNeeded: place &+ 1), ordering: .releasing)
    }

    private func makeRow(_ trailer: UInt64, _ value: UnsafeRawBufferPointer) -> UInt32 {
        let row = allocate(NumberedRuns.rowBytes &+ value.count)
        let memory = runs.memory(row)
        memory.storeBytes(of: trailer, as: UInt64.self)
        memory.storeBytes(of: UInt32(value.count), toByteOffset: 8, as: UInt32.self)
        if let source = value.baseAddress {
            (memory + NumberedRuns.rowBytes).copyMemory(from: source, byteCount: value.count)
        }
        return row
    }

    /// A new prefix with its first row.
    private func makeRun(
        _ prefix: UnsafeRawBufferPointer, in bucket: KeyBuckets.Bucket, _ number: UInt64,
        _ row: UInt32
    ) {
        let segmentBytes = NumberedRuns.segmentBytes + Self.firstRows * 4
        let run = allocate(NumberedRuns.runBytes + segmentBytes)
        let segment = run + UInt32(NumberedRuns.runBytes)
        let memory = runs.memory(run)
        memory.storeBytes(of: number, as: UInt64.self)
        memory.storeBytes(of: 1, toByteOffset: 8, as: UInt32.self)
        memory.storeBytes(of: segment, toByteOffset: 12, as: UInt32.self)
        memory.storeBytes(of: 0, toByteOffset: 16, as: UInt64.self)
        fillSegment(segment, older: 0, place: 0, rows: Self.firstRows)
        runs.memory(segment).storeBytes(
            of: row, toByteOffset: NumberedRuns.segmentBytes, as: UInt32.self)
        state.pointee.bytes += withUnsafeBytes(of: run) { run in
            prefixes.insert(prefix, in: bucket, trailer: 0, value: run)
        }
    }

    private func fillSegment(_ segment: UInt32, older: UInt32, place: Int, rows: Int) {
        let memory = runs.memory(segment)
        memory.storeBytes(of: older, as: UInt32.self)
        memory.storeBytes(of: 0, toByteOffset: 4, as: UInt32.self)
        memory.storeBytes(of: UInt32(place), toByteOffset: 8, as: UInt32.self)
        memory.storeBytes(of: UInt32(rows), toByteOffset: 12, as: UInt32.self)
    }

    private func allocate(_ bytes: Int) -> UInt32 {
        state.pointee.bytes &+= bytes
        return arena.allocate(bytes)
    }
}
