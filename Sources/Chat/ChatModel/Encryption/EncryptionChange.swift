package import Bytes

/// What an entry tells of keys: a key epoch began, or keys were shared with somebody.
package struct EncryptionChange: Equatable, PortableRecord {
    /// The number of the newest key epoch.
    package var keyEpoch: UInt32
    /// Who got keys; nil when the key epoch began with this entry.
    package var sharedWith: UserID?

    package init(keyEpoch: UInt32, sharedWith: UserID? = nil) {
        self.keyEpoch = keyEpoch
        self.sharedWith = sharedWith
    }

    package static var blank: Self { Self(keyEpoch: 0) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("keyEpoch", &keyEpoch)
        try coder.field("sharedWith", &sharedWith)
    }
}
