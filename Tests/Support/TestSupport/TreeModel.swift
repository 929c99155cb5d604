package import LSMTree

/// A tree's simple twin: a dictionary per keyspace.
package struct TreeModel: Equatable, Sendable {
    /// The rows of keyspace n are at n - 1.
    package var rows: [[[UInt8]: [UInt8]]]

    /// An empty model of the keyspaces 1 to `keyspaceCount`.
    package init(_ keyspaceCount: Int) {
        rows = Array(repeating: [:], count: keyspaceCount)
    }

    /// Changes the rows as `Tree.apply` does.
    package mutating func apply(_ batch: WriteBatch) {
        batch.forEach { row in
            let place = Int(row.keyspace.rawValue) - 1
            let key = [UInt8](row.key)
            let value = [UInt8](row.value)
            switch row.kind {
            case .put: rows[place][key] = value
            case .delete: rows[place][key] = nil
            case .rangeDelete:
                rows[place] = rows[place].filter { other in
                    other.key.lexicographicallyPrecedes(key)
                        || !other.key.lexicographicallyPrecedes(value)
                }
            }
        }
    }
}

extension Snapshot {
    /// All rows of a keyspace, read by a forward scan.
    package func dictionary(_ keyspace: Keyspace) throws -> [[UInt8]: [UInt8]] {
        var rows: [[UInt8]: [UInt8]] = [:]
        let iterator = try makeIterator(keyspace)
        try iterator.seekToFirst()
        while iterator.isValid {
            rows[[UInt8](iterator.key)] = [UInt8](iterator.value)
            try iterator.next()
        }
        return rows
    }
}
