/// Why bytes of end-to-end encryption were refused. Layouts: docs/api/encryption.md.
package enum FailedCheck: String, Error, Sendable {
    /// The bytes do not have their format's layout.
    case malformed
    /// A point is not on the curve.
    case point
    /// The last word of a recovery phrase does not fit the others.
    case checksum
    /// A box was changed, or was made with another secret or context.
    case box
    /// A record belongs to another conversation.
    case conversation
    /// The signer did not sign these bytes.
    case signature
    /// A message names another key epoch.
    case epoch
    /// The key epoch does not list the sender.
    case member
    /// A wrapped key is not the one that the record promises to all members.
    case commitment
    /// What a message decrypts to is not content.
    case content
    /// A file is not the one that its message describes.
    case digest
}
