package import Bytes
package import LSMTree

/// A batch of rows as a command in the log. Layout: docs/formats/store-batch.md.
package enum StoreBatchFormat {
    /// One change of a command, as bytes that live only during a visit.
    struct Change {
        let kind: WriteBatch.Kind
        let keyspace: Keyspace
        /// The key, or the lower bound of a range.
        let key: UnsafeRawBufferPointer
        /// The value, or the upper bound of a range.
        let value: UnsafeRawBufferPointer
    }

    /// No command of the chat begins with this byte.
    package static let version: UInt8 = 0x81

    /// The version, followed by the batch's own flat form.
    package static func encode(_ rows: WriteBatch) -> [UInt8] {
        var writer = ByteWriter(capacity: 1 + rows.byteCount)
        writer.write(version)
        rows.withBytes { writer.write(raw: $0) }
        return writer.bytes
    }

    /// Adds the rows of a command to `rows`. They must all lie in `keyspaces`.
    package static func decode(
        _ command: UnsafeRawBufferPointer, keyspaces: [Keyspace] = [.store],
        into rows: inout WriteBatch
    ) throws(DecodeError) {
        try visit(command, keyspaces: keyspaces) { change in
            switch change.kind {
            case .delete: rows.delete(change.keyspace, key: change.key)
            case .put: rows.put(change.keyspace, key: change.key, value: change.value)
            case .rangeDelete: rows.deleteRange(change.keyspace, from: change.key, to: change.value)
            }
        }
    }

    /// Visits the changes of a command that a ``Store/Batch`` of this process has made.
    static func visit(own command: [UInt8], _ body: (Change) -> Void) {
        let isValid = command.withUnsafeBytes { (try? visit($0, keyspaces: [.store], body)) != nil }
        precondition(isValid, "a store with transactions takes only batches")
    }

    @inline(__always)
    private static func visit(
        _ command: UnsafeRawBufferPointer, keyspaces: [Keyspace], _ body: (Change) -> Void
    ) throws(DecodeError) {
        var reader = ByteReader(command)
        guard try reader.readByte() == version else {
            throw .invalid(offset: 0, what: "version of a batch")
        }
        while reader.remaining > 0 {
            let kind = WriteBatch.Kind(rawValue: try reader.readByte())
            let keyspace = Keyspace(rawValue: try reader.readByte())
            guard let kind, keyspaces.contains(keyspace) else {
                throw .invalid(offset: reader.offset - 2, what: "kind or keyspace of a row")
            }
            let key = try reader.readRaw(reader.readCount(max: TreeOptions.keyBytesMax))
            var value = UnsafeRawBufferPointer(start: nil, count: 0)
            if kind != .delete {
                let limit = kind == .put ? TreeOptions.valueBytesMax : TreeOptions.keyBytesMax
                value = try reader.readRaw(reader.readCount(max: limit))
            }
            body(Change(kind: kind, keyspace: keyspace, key: key, value: value))
        }
    }
}
