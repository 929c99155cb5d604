import Bytes
package import ChatModel
package import LSMTree

/// The rows of a whole cluster: this node's snapshot, and those of other nodes for the shards that
/// are remote. Each shard is read at one moment, as within a single snapshot.
package struct ClusterRows: RowView, Sendable {
    /// Consecutive keys, with the remote shard that has them, if any.
    package typealias Piece = (keys: KeyRange, remoteShard: UInt32?)

    private static let accountKeyspaces = KeySchema.keyspaces(of: .accounts)

    /// This node's rows.
    package let snapshot: Snapshot
    /// Nil if those are all.
    package let remote: RemoteRows?
    /// Counts the reads of this node's rows.
    private let budget: RowBudget?

    package init(
        _ snapshot: Snapshot, remote shards: Set<UInt32> = [], in map: ShardMap,
        budget: RowBudget? = nil
    ) {
        (self.snapshot, self.budget) = (snapshot, budget)
        remote = shards.isEmpty ? nil : RemoteRows(shards, in: map)
    }

    /// See ``RowView``. Also throws ``RemoteError``.
    package func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
        guard let remote, let shard = stretch(of: keyspace, at: key).remoteShard else {
            try budget?.spend()
            return try snapshot.get(keyspace, key)
        }
        return try remote.get(keyspace, key, of: shard)
    }

    /// See ``RowView``. Also throws ``RemoteError``.
    package func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
        _ body: RowVisitor
    ) throws {
        if remote == nil {
            return try scanHere(keyspace, from: lower, to: upper, isReversed: isReversed, body)
        }
        let pieces = pieces(of: keyspace, from: lower, to: upper)
        try scan(keyspace, isReversed ? pieces.reversed() : pieces, isReversed: isReversed, body)
    }

    /// See ``RowView``.
    package func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], without shards: Set<UInt32>,
        _ body: RowVisitor
    ) throws {
        let pieces = pieces(of: keyspace, from: lower, to: upper).filter {
            $0.remoteShard.map(shards.contains) != true
        }
        try scan(keyspace, pieces, isReversed: false, body)
    }

    private func scan(_ keyspace: Keyspace, _ pieces: [Piece], isReversed: Bool, _ body: RowVisitor)
        throws
    {
        var goesOn = true
        for (keys, shard) in pieces where goesOn {
            if let shard, let remote {
                goesOn = try remote.scan(keyspace, keys, of: shard, isReversed: isReversed, body)
                continue
            }
            try scanHere(keyspace, from: keys.lower, to: keys.upper, isReversed: isReversed) {
                goesOn = try body($0, $1)
                return goesOn
            }
        }
    }

    private func scanHere(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
        _ body: RowVisitor
    ) throws {
        try budget?.spend()
        try snapshot.scan(keyspace, from: lower, to: upper, isReversed: isReversed) {
            try budget?.spend()
            return try body($0, $1)
        }
    }

    /// The first rows of a remote piece, packed as the tree does, and the key behind them. They are
    /// forgotten afterwards, so a whole shard can pass through.
    package func chunk(of keyspace: Keyspace, _ keys: KeyRange, in shard: UInt32) throws -> (
        packed: [UInt8], next: [UInt8]
    ) {
        var (writer, next) = (ByteWriter(), keys.upper)
        if let gap = remote?.gap(keyspace, keys) {
            if gap == keys.lower { try remote?.require(keyspace, keys, of: shard) }
            next = gap
        }
        try scan(keyspace, from: keys.lower, to: next, isReversed: false) { key, value in
            writer.write(prefixed: key)
            writer.write(prefixed: value)
            return true
        }
        remote?.forgetRows()
        return (writer.bytes, next)
    }

    /// Divides a range among those who have it, ascending.
    package func pieces(of keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8]) -> [Piece] {
        var (pieces, start) = ([Piece](), lower)
        while start.precedes(upper) {
            let (last, shard) = stretch(of: keyspace, at: start)
            let bound = last < .max ? [UInt8((last + 1) >> 8), UInt8((last + 1) & 0xFF)] : upper
            let end = bound.precedes(upper) ? bound : upper
            if let before = pieces.last, before.remoteShard == shard {
                pieces[pieces.count - 1].keys.upper = end
            } else {
                pieces.append((KeyRange(lower: start, upper: end), shard))
            }
            start = end
        }
        // No key lies before slot 0, and no source holds what does.
        if pieces.first?.remoteShard != nil, lower.count < 2 {
            pieces[0].keys.lower = Array((lower + [0, 0]).prefix(2))
        }
        return pieces
    }

    /// Whether another node answers for a key.
    func isRemote(_ keyspace: Keyspace, _ key: [UInt8]) -> Bool {
        stretch(of: keyspace, at: key).remoteShard != nil
    }

    /// Who has a key, and up to which first two bytes the keys behind it are theirs, too.
    private func stretch(of keyspace: Keyspace, at key: [UInt8]) -> (
        last: UInt16, remoteShard: UInt32?
    ) {
        guard let remote else { return (.max, nil) }
        let (map, number) = (
            remote.map, UInt16(key.first ?? 0) << 8 | UInt16(key.dropFirst().first ?? 0)
        )
        let (last, shard): (UInt16, UInt32)
        if number < Slot.count {
            if Self.accountKeyspaces.contains(keyspace) { return (Slot.last.rawValue, nil) }
            shard = map.shard(of: Slot(rawValue: number))
            last = map.slots(of: shard)?.upperBound.rawValue ?? number
        } else {
            let prefix = UInt32(number) - UInt32(Slot.count)
            guard prefix < map.nextShard else { return (.max, nil) }
            (last, shard) = (
                number, map.splits.first { $0.child == prefix && !$0.isFinished }?.parent ?? prefix
            )
        }
        return (last, remote.shards.contains(shard) ? shard : nil)
    }
}
