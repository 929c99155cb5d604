import Bytes

/// A blob in a message. A sender names `blob`, `name` and `look`; the rest is filled in from the
/// blob's own row when the command is made.
package struct MediaReference: Equatable, Sendable {
    package var blob: BlobID
    /// File name for people.
    package var name: String
    /// MIME type.
    package var type: String
    package var size: UInt64
    /// What can be shown of a picture or video before it is loaded.
    package var look: Look

    package init(
        blob: BlobID, name: String, type: String = "", size: UInt64 = 0, look: Look = Look()
    ) {
        self.blob = blob
        self.name = name
        self.type = type
        self.size = size
        self.look = look
    }

    /// The file and its thumbnail.
    package var blobs: [BlobID] { [blob] + (look.thumbnail.map { [$0] } ?? []) }
}

/// What can be shown of a picture or video before it is loaded.
package struct Look: Equatable, Sendable {
    /// Four rows of four colours, each red, green and blue. So nobody has to decode it.
    package static let previewBytes = 48

    /// Pixels, when known.
    package var width: UInt32?
    /// Pixels, when known.
    package var height: UInt32?
    /// A small picture of it.
    package var thumbnail: BlobID?
    /// Its colours, ``previewBytes`` long.
    package var preview: [UInt8]?

    package init(
        width: UInt32? = nil, height: UInt32? = nil, thumbnail: BlobID? = nil,
        preview: [UInt8]? = nil
    ) {
        self.width = width
        self.height = height
        self.thumbnail = thumbnail
        self.preview = preview
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        let bits = try reader.readByte()
        guard bits < 16 else {
            throw .invalid(offset: reader.offset - 1, what: "pixel bits")
        }
        if bits & 1 != 0 { width = try reader.readVarint32() }
        if bits & 2 != 0 { height = try reader.readVarint32() }
        if bits & 4 != 0 { thumbnail = try reader.readID() }
        if bits & 8 != 0 { preview = try reader.readPrefixedBytes() }
    }

    /// Appends a bit for each part that is there, then these parts.
    func write(to writer: inout ByteWriter) {
        let parts = [width != nil, height != nil, thumbnail != nil, preview != nil]
        writer.write(parts.reversed().reduce(UInt8(0)) { $0 << 1 | ($1 ? 1 : 0) })
        if let width { writer.write(varint: UInt64(width)) }
        if let height { writer.write(varint: UInt64(height)) }
        if let thumbnail { writer.write(id: thumbnail) }
        if let preview { writer.write(prefixed: preview) }
    }
}
