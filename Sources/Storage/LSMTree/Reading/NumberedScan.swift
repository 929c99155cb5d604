import Bytes
import SortedTable

/// Reads the rows with consecutive numbers behind one prefix, such as a page of messages.
///
/// A merge must seek in every level before it can show its first row, since any of them may hold
/// the smallest key. Here the next key is known. So each row is looked for from young to old, and
/// a level is touched only when a row is in none of the younger ones. A page that the memtable or
/// level 0 completes reads no filter and no block below.
struct NumberedScan: ~Copyable {
    /// A source, and the number of the row on which it stands.
    private struct Place {
        var source: MergeSource
        /// 0 on a key that is not numbered, and `UInt64.max` behind the prefix.
        var number: UInt64 = 0
    }

    private let plan: ReadPlan
    private let levels: KeyspaceLevels
    private let sequence: SequenceNumber
    private let prefix: [UInt8]
    private let upper: [UInt8]
    /// Youngest first.
    private let places: UnsafeMutablePointer<Place>
    private var count: Int = 0
    /// How many memtables and runs of the plan were looked at.
    private var depth: Int = 0

    /// The view that has the plan must outlive it.
    init(
        _ plan: ReadPlan, _ levels: KeyspaceLevels, at sequence: SequenceNumber, prefix: [UInt8],
        below end: UInt64
    ) {
        self.plan = plan
        self.levels = levels
        self.sequence = sequence
        self.prefix = prefix
        upper = Self.key(prefix, end)
        places = .allocate(capacity: plan.sourceCount)
    }

    deinit {
        for index in 0..<count { places[index].source.deallocate() }
        places.deinitialize(count: count)
        places.deallocate()
    }

    /// The live row with a number, valid until the next call. Numbers ascend from at least 1.
    @inline(__always)
    mutating func row(_ number: UInt64) throws(TableError) -> UnsafeMutablePointer<ShownRow>? {
        var index = 0
        while true {
            if index == count, try !deepen(at: number) { return nil }
            let place = places + index
            while place.pointee.number < number {
                try place.pointee.source.next()
                note(place)
            }
            let cover = place.pointee.source.tombstones.isEmpty ? 0 : cover(place, number)
            if place.pointee.number == number {
                let row = place.pointee.source.shown
                return !row.pointee.isDelete && row.pointee.sequence > cover ? row : nil
            }
            if cover > 0 { return nil }
            index &+= 1
        }
    }

    /// Adds the next older source that may have rows from a number on; false if there is none.
    @inline(never)
    private mutating func deepen(at number: UInt64) throws(TableError) -> Bool {
        if depth == plan.sourceCount { return false }
        let key = Self.key(prefix, number)
        while depth < plan.sourceCount {
            depth += 1
            guard let source = try plan.source(depth - 1, at: sequence, key, upper, prefix, levels)
            else { continue }
            let place = places + count
            place.initialize(to: Place(source: source))
            count += 1
            try key.withRaw { key throws(TableError) in try place.pointee.source.seek(key) }
            note(place)
            return true
        }
        return false
    }

    @inline(__always)
    private func note(_ place: UnsafeMutablePointer<Place>) {
        place.pointee.number = .max
        guard place.pointee.source.shown.pointee.isValid else { return }
        let key = place.pointee.source.shown.pointee.userKey
        guard KeyOrder.compare(prefix, .init(rebasing: key.prefix(prefix.count))) == 0 else {
            return
        }
        let isNumbered = key.count == prefix.count &+ 8
        place.pointee.number =
            isNumbered
            ? key.loadUnaligned(fromByteOffset: prefix.count, as: UInt64.self).bigEndian : 0
    }

    /// The newest range delete of a source that covers a number, or 0.
    @inline(never)
    private func cover(_ place: UnsafeMutablePointer<Place>, _ number: UInt64) -> SequenceNumber {
        Self.key(prefix, number).withUnsafeBytes {
            place.pointee.source.tombstones.newest(covering: $0, at: sequence)
        }
    }

    private static func key(_ prefix: [UInt8], _ number: UInt64) -> [UInt8] {
        var key = OrderedKey(capacity: prefix.count + 8)
        key.append(raw: prefix)
        key.append(number)
        return key.bytes
    }
}
