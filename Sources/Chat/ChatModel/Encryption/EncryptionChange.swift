import Bytes

/// What an entry tells of keys: a key epoch began, or keys were shared with somebody.
package struct EncryptionChange: Equatable, Sendable {
    /// The number of the newest key epoch.
    package var keyEpoch: UInt32
    /// Who got keys; nil when the key epoch began with this entry.
    package var sharedWith: UserID?

    package init(keyEpoch: UInt32, sharedWith: UserID? = nil) {
        self.keyEpoch = keyEpoch
        self.sharedWith = sharedWith
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(keyEpoch: try reader.readVarint32(), sharedWith: try reader.readOptionalID())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(keyEpoch))
        writer.write(optionalID: sharedWith)
    }
}
