package import ChatModel

/// A file on the server: an upload, or an attachment of a message. Either can be sent.
public struct ChatFile: Equatable, Sendable {
    /// Its blob id, as UUID text.
    public var id: String { reference.blob.description }
    /// The name that its sender gave it. Check it before you use it in a path.
    public var name: String { reference.name }
    /// Its media type.
    public var type: String { reference.type }
    /// Its length in bytes.
    public var size: UInt64 { reference.size }
    /// Only the members of its conversation can read it.
    public var isEncrypted: Bool { key != nil }
    /// Its sender has added a small picture of it.
    public var hasThumbnail: Bool { reference.look.thumbnail != nil }

    /// For an encrypted file, name, type and size are those of the plain one.
    package let reference: MediaReference
    /// Nil for a plain file.
    package let key: FileKey?
    /// The only conversation to which an encrypted file may be sent.
    package let conversation: ConversationID?

    package init(reference: MediaReference) {
        (self.reference, key, conversation) = (reference, nil, nil)
    }

    package init(reference: MediaReference, key: FileKey, in conversation: ConversationID) {
        (self.reference, self.key, self.conversation) = (reference, key, conversation)
    }
}
