/// Says what bytes are signed or derived for, so that those of one purpose serve no other.
package enum EncryptionLabel: String, Sendable {
    case backup, safety, commitment, epoch, key, message, file

    /// What stands before the bytes.
    package var bytes: [UInt8] { Array("magpie/1 \(rawValue)".utf8) + [0] }
}
