import Bytes
package import LSMTree

/// A tree's snapshot is what the engine reads when no batch is being applied.
extension Snapshot: RowView {
    /// The value of `key`, or nil. Throws ``TreeError``.
    package func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
        try get(keyspace, key: key)
    }

    /// Visits the rows of a range. Throws ``TreeError`` or what `body` throws.
    package func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
        _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) throws -> Bool
    ) throws {
        if keyspace == .entries, !isReversed, let seqs = Self.page(from: lower, to: upper) {
            return try scan(keyspace, prefix: Array(lower.dropLast(8)), numbers: seqs, body)
        }
        let iterator = try makeIterator(keyspace, lower: lower, upper: upper)
        if isReversed { try iterator.seekToLast() } else { try iterator.seekToFirst() }
        while iterator.isValid, try body(iterator.key, iterator.value) {
            if isReversed { try iterator.previous() } else { try iterator.next() }
        }
    }

    /// The seqs between two keys of one conversation, if they are few enough to visit each.
    private static func page(from lower: [UInt8], to upper: [UInt8]) -> Range<UInt64>? {
        let start = KeySchema.partitionBytes
        guard lower.count == start + 8, upper.count == start + 8, lower[..<start] == upper[..<start]
        else { return nil }
        let first = lower.span.load(UInt64.self, at: start).byteSwapped
        let end = upper.span.load(UInt64.self, at: start).byteSwapped
        return first > 0 && first < end && end - first <= 1_024 ? first..<end : nil
    }
}
