import Bytes
package import ChatModel
package import LSMTree

/// Where a newer copy of the data differs from older rows, in the kinds of rows that have a
/// ``Guard``. Going back to the older rows must not reopen what the copy has closed.
///
/// First ``expect(_:key:)`` the older rows that may have changed, then ``note(_:key:value:)`` the
/// copy's rows that stand in their place, and then ``settle(gaps:isDamaged:)``.
package struct Closures {
    /// How far a shard has come. Within a line of history it only grows.
    package typealias Progress = (innerMs: Milliseconds, turn: Turn)

    /// The keyspaces that a copy must show, ascending.
    package static let keyspaces: [Keyspace] = RowDefinition.keyspaces(
        with: RestoreRule.Closure.allCases)

    private static let deletable: [RestoreRule.Closure] = RestoreRule.Closure.allCases.filter {
        $0.guard.absence != .nothing
    }

    /// Of each shard whose stamp the copy has shown.
    package private(set) var progress: [UInt32: Progress] = [:]
    /// The time of the copy's last change.
    package private(set) var lastMs: Milliseconds = 0
    /// The newer values by key; nil for a row that is gone.
    private var rows: [RestoreRule.Closure: [[UInt8]: [UInt8]?]] = [:]
    private var gaps = RowGaps()
    private let older: OfflineRows
    private let view: Snapshot

    /// No difference yet.
    package init(against older: OfflineRows) { (self.older, view) = (older, older.queries.view) }

    // MARK: Reading a copy

    /// Notes an older row whose absence from the copy would close something.
    package mutating func expect(_ keyspace: Keyspace, key: UnsafeRawBufferPointer) {
        guard case .newer(let closure) = RowDefinition.of(keyspace, key: key)?.restore,
            Self.deletable.contains(closure)
        else { return }
        rows[closure, default: [:]][Array(key)] = .some(nil)
    }

    /// Expects all older rows.
    package mutating func expectAll() throws { try expect(Self.deletable) }

    /// Takes all rows for gone that are closed in doubt, because a newer copy cannot be read.
    package mutating func doubtAll() throws {
        try expect(Self.deletable.filter { $0.guard.absence == .closesInDoubt })
    }

    private mutating func expect(_ closures: [RestoreRule.Closure]) throws {
        let (older, wanted) = (older, closures.map(RestoreRule.newer))
        for keyspace in RowDefinition.keyspaces(with: closures) {
            try older.scan(keyspace) { key, _ in
                guard let rule = RowDefinition.of(keyspace, key: key)?.restore else { return }
                if wanted.contains(rule) { expect(keyspace, key: key) }
            }
        }
    }

    /// Notes a row of the copy.
    package mutating func note(
        _ keyspace: Keyspace, key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer
    ) throws {
        if keyspace == .meta, let shard = KeySchema.shard(ofStamp: key) {
            let stamp = try StampRow(decoding: Array(value))
            progress[UInt32(shard)] = (stamp.innerMs, stamp.turn)
            lastMs = max(lastMs, stamp.ms)
        }
        guard case .newer(let closure) = RowDefinition.of(keyspace, key: key)?.restore,
            closure != .droppedEntries
        else { return }
        if closure == .entry {
            switch try StoredEntry(key: key, value: value).entry.body {
            case .membership: break
            case .message(let message) where message.editedAtMs != nil && !message.isErased: break
            default: return
            }
        }
        let (key, value) = (Array(key), Array(value))
        let isSame = try view.get(keyspace, key) == value
        rows[closure, default: [:]][key] = isSame ? .none : .some(value)
    }

    /// Ends the reading. In the `gaps` of the copy, the absence of a row tells nothing.
    ///
    /// - Parameter isDamaged: the gaps are lost rows, and not the shards of other nodes.
    package mutating func settle(gaps: RowGaps, isDamaged: Bool) {
        self.gaps = gaps
        for closure in Self.deletable
        where !gaps.isEmpty && !(isDamaged && closure.guard.absence == .closesInDoubt) {
            let keyspace = RowDefinition.of(closure).keyspace
            rows[closure] = rows[closure]?.filter { $1 != nil || !gaps.touch(keyspace, $0) }
        }
    }

    /// Lets a copy of the same line of history speak for the shards in which it has come further.
    package mutating func supersede(by copy: Closures, in shards: Set<UInt32>, of map: ShardMap) {
        for closure in RestoreRule.Closure.allCases {
            let definition = RowDefinition.of(closure)
            func isCovered(_ key: [UInt8]) -> Bool {
                shards.contains(map.shard(of: key, definition))
            }
            let kept = rows[closure, default: [:]].filter { key, _ in
                !isCovered(key) || copy.gaps.touch(definition.keyspace, key)
            }
            let added = copy.rows[closure, default: [:]].filter { isCovered($0.key) }
            rows[closure] = kept.merging(added) { $1 }
        }
    }

    // MARK: What differs

    /// In the order of their keys.
    func differences(_ closure: RestoreRule.Closure) -> [(key: [UInt8], newer: [UInt8]?)] {
        rows[closure, default: [:]].map { ($0, $1) }.sorted { $0.0.lexicographicallyPrecedes($1.0) }
    }

    func newer(_ closure: RestoreRule.Closure, _ key: [UInt8]) -> [UInt8]? {
        rows[closure]?[key] ?? nil
    }

    /// How many more messages were sent in the copy.
    package func laterMessageCount() throws -> UInt64 {
        var count: UInt64 = 0
        for case (let key, let value?) in rows[.head] ?? [:] {
            let sent = try HeadRow(decoding: value).m
            count &+= sent - min(sent, try view.head(KeyPart.owner(of: key))?.m ?? 0)
        }
        return count
    }
}
