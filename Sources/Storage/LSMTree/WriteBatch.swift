import Bytes

/// Rows that become visible, and durable, together. A later row of a batch wins over an earlier
/// one.
///
/// The batch is one flat buffer, without an object per row. All replicas that apply the same
/// commands write the same bytes, so their hashes can be compared.
///
/// Layout: docs/formats/cut-state.md.
package struct WriteBatch: Sendable {
    private var writer: ByteWriter
    /// Rows in the batch.
    package private(set) var count = 0
    /// Range deletes among them.
    package private(set) var rangeDeletes = 0

    /// An empty batch, with room for `capacity` bytes.
    package init(capacity: Int = 0) { writer = ByteWriter(capacity: capacity) }

    var bytes: [UInt8] { writer.bytes }

    /// Bytes of the flat form.
    package var byteCount: Int { writer.count }
    /// True without rows.
    package var isEmpty: Bool { count == 0 }

    /// Forgets all rows.
    package mutating func removeAll(keepingCapacity: Bool = true) {
        if keepingCapacity { writer.removeAll() } else { writer = ByteWriter(capacity: 0) }
        count = 0
        rangeDeletes = 0
    }

    /// Sets `key` to `value`.
    package mutating func put(_ keyspace: Keyspace, key: [UInt8], value: [UInt8]) {
        put(keyspace, key: key.span, value: value.span)
    }

    /// Sets `key` to `value`.
    package mutating func put(_ keyspace: Keyspace, key: Span<UInt8>, value: Span<UInt8>) {
        key.withUnsafeBytes { key in
            value.withUnsafeBytes { put(keyspace, key: key, value: $0) }
        }
    }

    /// Sets `key` to `value`.
    package mutating func put(
        _ keyspace: Keyspace, key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer
    ) {
        precondition(value.count <= TreeOptions.valueBytesMax, "value too long")
        add(.put, keyspace, key, value)
    }

    /// Removes `key`, which need not exist.
    package mutating func delete(_ keyspace: Keyspace, key: [UInt8]) {
        delete(keyspace, key: key.span)
    }

    /// Removes `key`, which need not exist.
    package mutating func delete(_ keyspace: Keyspace, key: Span<UInt8>) {
        key.withUnsafeBytes { delete(keyspace, key: $0) }
    }

    /// Removes `key`, which need not exist.
    package mutating func delete(_ keyspace: Keyspace, key: UnsafeRawBufferPointer) {
        add(.delete, keyspace, key, nil)
    }

    /// Removes every key in `lower ..< upper`; nothing when the range is empty.
    package mutating func deleteRange(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8]
    ) {
        lower.withUnsafeBytes { lower in
            upper.withUnsafeBytes { deleteRange(keyspace, from: lower, to: $0) }
        }
    }

    /// Removes every key in `lower ..< upper`; nothing when the range is empty.
    package mutating func deleteRange(
        _ keyspace: Keyspace, from lower: UnsafeRawBufferPointer, to upper: UnsafeRawBufferPointer
    ) {
        guard KeyOrder.compare(lower, upper) < 0 else { return }
        precondition(upper.count <= TreeOptions.keyBytesMax, "key too long")
        add(.rangeDelete, keyspace, lower, upper)
        rangeDeletes += 1
    }

    /// Adds all rows of `other` after those here.
    package mutating func append(_ other: WriteBatch) {
        writer.write(raw: other.bytes)
        count += other.count
        rangeDeletes += other.rangeDeletes
    }

    /// The checksum of the flat form, for a state hash.
    package func checksum(seed: UInt64) -> UInt64 {
        bytes.withUnsafeBytes { Checksum.xxh3(long: $0, seed: seed) }
    }

    /// The flat form.
    package func withBytes<Result, Failure: Error>(
        _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try bytes.withRaw(body)
    }

    /// What a row does.
    package enum Kind: UInt8, Sendable {
        /// The key is gone.
        case delete = 1
        /// The key has the row's value.
        case put = 2
        /// The keys of a range are gone.
        case rangeDelete = 3
    }

    /// One row, as bytes that live only during the visit.
    package struct Row {
        /// What the row does.
        package let kind: Kind
        /// Where.
        package let keyspace: Keyspace
        /// The key; a range delete's lower bound.
        package let key: UnsafeRawBufferPointer
        /// The value; a range delete's exclusive upper bound; empty for a delete.
        package let value: UnsafeRawBufferPointer
    }

    /// Visits the rows in their order.
    package func forEach(_ body: (Row) -> Void) {
        bytes.withUnsafeBytes { raw in
            var offset = 0
            while offset < raw.count {
                // The buffer was built here, so its lengths are right by construction.
                let kind = Kind(rawValue: raw[offset]) ?? .delete
                let keyspace = Keyspace(rawValue: raw[offset + 1])
                offset += 2
                let key = Self.prefixed(raw, &offset)
                let value =
                    kind == .delete
                    ? UnsafeRawBufferPointer(start: nil, count: 0) : Self.prefixed(raw, &offset)
                body(Row(kind: kind, keyspace: keyspace, key: key, value: value))
            }
        }
    }

    @inline(__always)
    private mutating func add(
        _ kind: Kind, _ keyspace: Keyspace, _ key: UnsafeRawBufferPointer,
        _ value: UnsafeRawBufferPointer?
    ) {
        precondition(key.count <= TreeOptions.keyBytesMax, "key too long")
        let valueBytes = value.map { ByteRoom.bytes(prefixed: $0.count) } ?? 0
        writer.write(atMost: 2 + ByteRoom.bytes(prefixed: key.count) + valueBytes) { room in
            room.write(kind.rawValue)
            room.write(keyspace.rawValue)
            room.write(prefixed: key)
            if let value { room.write(prefixed: value) }
        }
        count += 1
    }

    @inline(__always)
    private static func prefixed(
        _ raw: UnsafeRawBufferPointer, _ offset: inout Int
    ) -> UnsafeRawBufferPointer {
        var length = 0
        var shift = 0
        while true {
            let byte = raw[offset]
            offset &+= 1
            length |= Int(byte & 0x7f) &<< shift
            if byte < 0x80 { break }
            shift &+= 7
        }
        let part = UnsafeRawBufferPointer(rebasing: raw[offset..<(offset + length)])
        offset += length
        return part
    }
}
