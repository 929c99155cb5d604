import LSMTree
import Platform
import SortedTable

/// Finds the rows of a tree's tables that no read returns: deletes, expired rows, and rows that a
/// younger table or the log replaces or deletes. Unlike ``TreeGarbage``, it reads all rows.
struct DeadRowFinder {
    /// Judges the rows of one table, in the order of their keys. A table has one version of each
    /// key, and its range deletes hide only the rows of older tables.
    struct Cursor {
        fileprivate let younger: [TableIterator]
        fileprivate let deleted: KeyRanges
        fileprivate let logged: KeyRanges
        fileprivate let expiry: Expiry

        func isDead(_ row: TableIterator) throws -> Bool {
            if InternalKey.kind(row.key) == .delete || expiry.hides(row.value) { return true }
            let key = InternalKey.userKey(row.key)
            if deleted.contains(key) || logged.contains(key) { return true }
            return try younger.contains { other in
                while other.isValid, InternalKey.userKey(other.key).lexicographicallyPrecedes(key) {
                    try other.next()
                }
                return other.isValid && InternalKey.userKey(other.key).elementsEqual(key)
            }
        }
    }

    private let tables: [TableSummary]
    private let open: (TableSummary) throws -> TableReader
    /// The keys that the log has written or deleted, by keyspace.
    private let logged: [UInt8: KeyRanges]
    private let now: UInt64 = LinuxClock().wallMilliseconds()

    init(
        _ listed: [TreeShape.Listed], log: Replay?,
        open: @escaping (TableSummary) throws -> TableReader
    ) {
        var ranges: [UInt8: [KeyRanges.Range]] = [:]
        log?.forEachRow { row, _ in
            let key = Array(row.key)
            ranges[row.keyspace.rawValue, default: []].append(
                (key, row.kind == .rangeDelete ? Array(row.value) : key + [0]))
        }
        tables = listed.sorted(by: TreeShape.Listed.precedes).map(\.summary)
        logged = ranges.mapValues(KeyRanges.init)
        self.open = open
    }

    /// A cursor that knows the younger tables, or that ignores them because one is damaged.
    func cursor(for table: TableSummary, readsYounger: Bool) throws -> Cursor {
        let (first, last) = (table.smallestUserKey, table.largestUserKey)
        let readers = try tables.prefix { readsYounger && $0.fileID != table.fileID }.filter {
            $0.keyspace == table.keyspace && !last.lexicographicallyPrecedes($0.smallestUserKey)
                && !$0.largestUserKey.lexicographicallyPrecedes(first)
        }.map(open)
        let younger = readers.map { $0.makeIterator() }
        for rows in younger {
            try first.withUnsafeBytes { try rows.seek(userKey: $0, trailer: .max) }
        }
        return Cursor(
            younger: younger,
            deleted: KeyRanges(readers.flatMap(\.rangeTombstones).map { ($0.lower, $0.upper) }),
            logged: logged[table.keyspace] ?? KeyRanges([]),
            expiry: Expiry(keyspace: table.keyspace, now: now))
    }
}

/// The union of ranges of keys.
private struct KeyRanges {
    typealias Range = (lower: [UInt8], upper: [UInt8])

    /// Ascending and disjoint.
    private var ranges: [Range] = []

    init(_ all: [Range]) {
        for range in all.sorted(by: { $0.lower.lexicographicallyPrecedes($1.lower) }) {
            guard let end = ranges.last?.upper, range.lower.lexicographicallyPrecedes(end) else {
                ranges.append(range)
                continue
            }
            if end.lexicographicallyPrecedes(range.upper) {
                ranges[ranges.count - 1].upper = range.upper
            }
        }
    }

    func contains(_ key: UnsafeRawBufferPointer) -> Bool {
        var (low, high) = (0, ranges.count)
        while low < high {
            let middle = (low + high) / 2
            if key.lexicographicallyPrecedes(ranges[middle].lower) {
                high = middle
            } else {
                low = middle + 1
            }
        }
        return low > 0 && key.lexicographicallyPrecedes(ranges[low - 1].upper)
    }
}
