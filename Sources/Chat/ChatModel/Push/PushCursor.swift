package import Bytes

/// A place in a shard's log. As the shard's row: no message before it is still to be pushed.
package struct PushCursor: Equatable, Sendable {
    /// The place exactly, as an index of the log.
    package var index: UInt64
    /// The same place as a time, for finding messages in the rows, which know no index.
    package var ms: Milliseconds

    package init(index: UInt64, ms: Milliseconds) {
        self.index = index
        self.ms = ms
    }

    /// The place that is behind neither. A clock that fell orders times otherwise than indexes.
    package func earlier(_ other: PushCursor) -> PushCursor {
        PushCursor(index: min(index, other.index), ms: min(ms, other.ms))
    }

    /// Reads what ``write(to:)`` appended.
    package init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(index: try reader.readVarint(), ms: try reader.readVarint())
    }

    /// Appends its bytes, in commands and rows alike.
    package func write(to writer: inout ByteWriter) {
        writer.write(varint: index)
        writer.write(varint: ms)
    }
}
