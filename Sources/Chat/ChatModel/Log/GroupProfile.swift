package import Bytes

/// A group's picture and description. As a change, nil keeps and empty clears.
package struct GroupProfile: Equatable, Sendable {
    /// Most bytes of a description.
    package static let descriptionBytesMax = 2_048

    /// A blob id as text, or empty.
    package var avatar: String?
    /// It may have several lines.
    package var description: String?

    package init(avatar: String? = nil, description: String? = nil) {
        self.avatar = avatar
        self.description = description
    }

    /// The blob that ``avatar`` names.
    package var picture: BlobID? { avatar.flatMap { BlobID($0) } }

    /// Reads what ``write(to:)`` appended.
    package init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(avatar: try reader.readOptionalText(), description: try reader.readOptionalText())
    }

    /// Appends its bytes, in commands, entries and rows alike.
    package func write(to writer: inout ByteWriter) {
        writer.write(optionalText: avatar)
        writer.write(optionalText: description)
    }
}
