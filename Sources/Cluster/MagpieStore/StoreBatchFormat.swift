package import Bytes
package import LSMTree

/// A batch of rows as a command in the log. Layout: docs/formats/store-batch.md.
package enum StoreBatchFormat {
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
            switch kind {
            case .delete: rows.delete(keyspace, key: key)
            case .put:
                let value = try reader.readRaw(reader.readCount(max: TreeOptions.valueBytesMax))
                rows.put(keyspace, key: key, value: value)
            case .rangeDelete:
                let upper = try reader.readRaw(reader.readCount(max: TreeOptions.keyBytesMax))
                rows.deleteRange(keyspace, from: key, to: upper)
            }
        }
    }
}
