import Bytes
import LSMTree
import Platform
import ShardStore

/// Reads a whole tree in every way there is, and says so when two ways differ.
struct StoreReading {
    /// Rows by the place of their keyspace, ascending.
    var rows: [[(key: [UInt8], value: [UInt8])]] = []
    /// Where two ways of reading differ.
    var problems: [String] = []

    /// Reads `tree`: forward and backward over a snapshot, and every key one by one from the
    /// snapshot and from the tree itself, with keys that may not be there. Nothing is applied
    /// meanwhile; rows that have expired by the newest batch may go.
    init(_ tree: Tree, seed: UInt64) throws {
        let snapshot = tree.snapshot()
        let horizon = Workload.number(try snapshot.get(Workload.rows, key: Workload.marker) ?? [])
        var generator = SplitMix64(seed: seed)
        for options in Workload.keyspaces {
            let forward = try Self.scan(snapshot, options.keyspace, isForward: true)
            let backward = try Self.scan(snapshot, options.keyspace, isForward: false)
            if !forward.elementsEqual(backward.reversed(), by: ==) {
                problems.append(
                    "\(options.name): \(forward.count) rows forward, \(backward.count) backward")
            }
            for (left, right) in zip(forward, forward.dropFirst())
            where !left.key.lexicographicallyPrecedes(right.key) {
                problems.append("\(options.name): \(Hex.encode(right.key)) is out of order")
            }
            try compare(forward, snapshot, tree, options, horizon, &generator)
            rows.append(forward)
        }
    }

    private mutating func compare(
        _ forward: [(key: [UInt8], value: [UInt8])], _ snapshot: Snapshot, _ tree: Tree,
        _ options: KeyspaceOptions, _ horizon: UInt64, _ generator: inout SplitMix64
    ) throws {
        let known = Dictionary(forward.map { ($0.key, $0.value) }) { first, _ in first }
        let samples = Workload.sampleKeys(options.keyspace, &generator)
        for key in forward.map(\.key) + samples {
            let expected = known[key]
            let found = try snapshot.get(options.keyspace, key: key)
            let direct = try key.withUnsafeBytes { raw in
                let reader = tree.reader()
                return try reader.value(of: raw, in: options.keyspace).map { [UInt8]($0) }
            }
            // Of a row that expired, a scan may pass by the block, and compaction may drop it.
            let mayGo =
                options.isExpiring && found.map { Workload.isExpired($0, horizon) } == true
            let isSame = [expected, direct].allSatisfy { $0 == found || ($0 == nil && mayGo) }
            if !isSame {
                problems.append(
                    "\(options.name): the scan and the look-up of \(Hex.encode(key)) differ")
            }
        }
    }

    /// Tells who started this process, all of it.
    func show(_ reporter: Reporter, _ place: Message.Place) {
        for problem in problems { reporter.say(.problem(problem)) }
        for (options, rows) in zip(Workload.keyspaces, rows) {
            for first in stride(from: 0, to: rows.count, by: 100) {
                let part = rows[first..<min(first + 100, rows.count)]
                reporter.say(.rows(place, keyspace: options.keyspace.rawValue, Array(part)))
            }
        }
        reporter.say(.shown(place))
    }

    private static func scan(
        _ snapshot: Snapshot, _ keyspace: Keyspace, isForward: Bool
    ) throws -> [(key: [UInt8], value: [UInt8])] {
        let iterator = try snapshot.makeIterator(keyspace)
        var rows: [(key: [UInt8], value: [UInt8])] = []
        try isForward ? iterator.seekToFirst() : iterator.seekToLast()
        while iterator.isValid {
            rows.append(([UInt8](iterator.key), [UInt8](iterator.value)))
            try isForward ? iterator.next() : iterator.previous()
        }
        return rows
    }
}
