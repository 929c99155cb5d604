package import Bytes

/// A list of presences as nodes and relays send it. Layout: docs/formats/peer-frames.md.
extension [PresenceView] {
    package init(reading reader: inout ByteReader) throws(DecodeError) {
        self = []
        for _ in 0..<(try reader.readCount(max: reader.remaining / 18)) {
            append(
                PresenceView(
                    user: try reader.readID(), state: try reader.readCase(),
                    lastSeenMs: try reader.readOptionalVarint()))
        }
    }

    /// Appends the count and each presence.
    package func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(count))
        for view in self {
            writer.write(id: view.user)
            writer.write(view.state.rawValue)
            writer.write(optionalVarint: view.lastSeenMs)
        }
    }
}
