import Bytes
package import ChatModel
import LSMTree

#if PlantedBugs
    import Bytes
#endif

/// Why a query could not go on. No query may take either for an absent row.
package enum RemoteError: Error {
    /// It has asked for something that is still to be fetched, and will be run again.
    case pending
    /// No node answers for a shard that it needs.
    case silent
}

/// What one read has fetched of the shards that other nodes answer for, and what it still wants.
///
/// A query never waits. It throws ``RemoteError/pending``, its caller fetches the
/// ``takeRequests()``, and it runs again from its start. So it must have no effects before its last
/// read. See docs/engine/replication.md.
// One lane at a time runs the read.
package final class RemoteRows: @unchecked Sendable {
    /// What has come for one question.
    struct Answers {
        var shards: Set<UInt32> = []
        var parts: [[UInt8]] = []
        var local: (any Sendable)?
    }

    /// A miss fetches the rows behind it, too: most conversations come whole with their first row.
    private static let partitionBytes = 4 << 10
    private static let wantedMax = 4_096

    /// The shards that are not read here.
    package let shards: Set<UInt32>
    /// The table of slots, with the unfinished splits that the sources have told of.
    package private(set) var map: ShardMap
    /// Those of the shards for which nobody has answered.
    package private(set) var silent: Set<UInt32> = []
    /// The size of what it keeps.
    package private(set) var byteCount = 0
    /// By the kind and the bytes of the question.
    var answers: [[UInt8]: Answers] = [:]
    private var fetched: [Keyspace: FetchedRows] = [:]
    private var pinned: Set<UInt32> = []
    private var wanted: [UInt32: [WantedRows]] = [:]
    private var distinctWanted: Set<WantedRows> = []
    private var questions: [SourceRequest] = []

    package init(_ shards: Set<UInt32>, in map: ShardMap) {
        (self.shards, self.map) = (shards, map)
    }

    // MARK: The caller

    /// What the last run of the query lacked.
    package func takeRequests() -> [SourceRequest] {
        defer { (wanted, distinctWanted, questions) = ([:], [], []) }
        return questions
            + wanted.sorted { $0.key < $1.key }.map { shard, rows in
                let isFirst = !pinned.contains(shard)
                // Nearly every query goes on to the shard's times.
                let stamp = isFirst ? [Self.row(.meta, KeySchema.stamp(shard: UInt16(shard)))] : []
                return SourceRequest(
                    shards: [ShardVersion(shard, in: map)],
                    body: .rows(stamp + rows, isFirst: isFirst))
            }
    }

    /// Takes the reply to a request, or to the part of it that one source got. Nil is silence.
    package func take(_ reply: [UInt8]?, to request: SourceRequest) throws {
        let shards = request.shards.map(\.shard)
        guard let reply else { return silent.formUnion(shards) }
        byteCount += reply.count
        switch request.body {
        case .question(let kind, let bytes):
            answers[[kind.rawValue] + bytes, default: Answers()].shards.formUnion(shards)
            answers[[kind.rawValue] + bytes]?.parts.append(reply)
        case .rows:
            let rows = try RowsReply(unpacking: reply)
            for shard in shards
            where pinned.insert(shard).inserted && map.splits(of: shard) != rows.splits {
                map = map.with(rows.splits, of: shard)
            }
            for span in rows.spans { fetched[span.keyspace, default: FetchedRows()].add(span) }
        }
    }

    /// Frees the rows that were fetched. Later ones still come from the same snapshots.
    package func forgetRows() { (fetched, byteCount) = ([:], 0) }

    // MARK: The query

    func ask(_ question: SourceRequest) {
        if !questions.contains(question) { questions.append(question) }
    }

    func get(_ keyspace: Keyspace, _ key: [UInt8], of shard: UInt32) throws -> [UInt8]? {
        var found: [UInt8]?
        let rows = fetched[keyspace] ?? FetchedRows()
        let gap = try rows.walk(from: key, to: key + [0]) {
            try $0.scan(from: $1, to: $2, isReversed: false) { _, value in
                found = [UInt8](value)
                return false
            }
        }
        if gap == nil { return found }
        #if PlantedBugs
            if PlantedBug.absentIsNo.isOn, silent.contains(shard) { return nil }
        #endif
        guard keyspace == .conversations || keyspace == .media else {
            throw want(Self.row(keyspace, key), of: shard)
        }
        let start = Array(key.prefix(KeySchema.partitionBytes))
        let isBegun = rows.gap(from: start, to: start + [0]) == nil
        throw want(
            WantedRows(
                keyspace: keyspace, lower: isBegun ? key : start, upper: start + [0xFF],
                bytesMax: Self.partitionBytes), of: shard)
    }

    /// Visits a range within one shard, and returns false as soon as `body` does. A scan that has
    /// run through what it got asks for twice as much, so its repeats cost no more than it does.
    func scan(
        _ keyspace: Keyspace, _ range: KeyRange, of shard: UInt32, isReversed: Bool,
        _ body: RowVisitor
    ) throws -> Bool {
        var (goesOn, bytes) = (true, keyspace == .entries ? 128 << 10 : 16 << 10)
        let gap = try (fetched[keyspace] ?? FetchedRows()).walk(
            from: range.lower, to: range.upper, isReversed: isReversed
        ) {
            bytes += 2 * $0.byteCount
            goesOn = try $0.scan(from: $1, to: $2, isReversed: isReversed, body)
            return goesOn
        }
        guard let gap else { return goesOn }
        throw want(
            WantedRows(
                keyspace: keyspace, lower: gap.lower, upper: gap.upper, isReversed: isReversed,
                bytesMax: min(bytes, WantedRows.replyBytesMax)), of: shard)
    }

    /// The first key of a range that is still to be fetched.
    func gap(_ keyspace: Keyspace, _ range: KeyRange) -> [UInt8]? {
        (fetched[keyspace] ?? FetchedRows()).gap(from: range.lower, to: range.upper)?.lower
    }

    /// Throws until all of a range within one shard is here.
    func require(_ keyspace: Keyspace, _ range: KeyRange, of shard: UInt32) throws {
        guard let gap = (fetched[keyspace] ?? FetchedRows()).gap(from: range.lower, to: range.upper)
        else { return }
        throw want(
            WantedRows(
                keyspace: keyspace, lower: gap.lower, upper: gap.upper,
                bytesMax: WantedRows.replyBytesMax), of: shard)
    }

    private static func row(_ keyspace: Keyspace, _ key: [UInt8]) -> WantedRows {
        WantedRows(keyspace: keyspace, lower: key, upper: key + [0], bytesMax: partitionBytes)
    }

    private func want(_ rows: WantedRows, of shard: UInt32) -> RemoteError {
        if silent.contains(shard) { return .silent }
        if distinctWanted.count < Self.wantedMax, distinctWanted.insert(rows).inserted {
            wanted[shard, default: []].append(rows)
        }
        return .pending
    }
}
