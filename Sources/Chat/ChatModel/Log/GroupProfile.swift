package import Bytes

/// A group's picture and description. As a change, nil keeps and empty clears.
package struct GroupProfile: Equatable, PortableRecord {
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

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("avatar", &avatar, shown: \.?.asBlob)
        try coder.field("description", &description, shown: \.?.asText)
    }
}
