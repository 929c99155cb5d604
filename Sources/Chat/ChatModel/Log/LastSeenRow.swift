import Bytes

/// A last seen time on its way to the store.
package struct LastSeenRow: Equatable, Sendable {
    /// Whose.
    package var user: UserID
    /// The last activity.
    package var atMs: Milliseconds

    package init(user: UserID, atMs: Milliseconds) {
        self.user = user
        self.atMs = atMs
    }
}

/// The bytes of a batch in a command. Layout: docs/formats/commands.md.
extension [LastSeenRow] {
    init(reading reader: inout ByteReader) throws(DecodeError) {
        self = []
        for _ in 0..<(try reader.readCount(max: reader.remaining / 17)) {
            append(LastSeenRow(user: try reader.readID(), atMs: try reader.readVarint()))
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(count))
        for row in self {
            writer.write(id: row.user)
            writer.write(varint: row.atMs)
        }
    }
}
