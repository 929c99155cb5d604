package import Bytes

/// A place in a shard's log. As the shard's row: no message before it is still to be pushed.
package struct PushCursor: Equatable, PortableRecord {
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

    package static var blank: Self { Self(index: 0, ms: 0) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("index", &index)
        try coder.field("atMs", &ms, shown: \.asTime)
    }
}
