package import Bytes

// What the calls about identities and key epochs carry. Their bytes are unchecked, since neither
// side trusts the other: each parses them itself.

/// One of an account's identities, as its owner posts and gets it.
package struct OwnIdentity: Equatable, PortableRecord {
    /// An account keeps so many.
    package static let keptMax = 20

    /// Counts the account's identities from 1.
    package var version: UInt32
    /// A ``PublicIdentity``.
    package var identity: [UInt8]
    /// The private halves, which the recovery secret opens.
    package var backup: [UInt8]

    package init(version: UInt32, identity: [UInt8], backup: [UInt8]) {
        self.version = version
        self.identity = identity
        self.backup = backup
    }

    /// Whether the backup is as long as a box of two scalars and up to 19 recovery secrets.
    package var hasBackupLength: Bool {
        let (secrets, rest) = (backup.count - 92).quotientAndRemainder(dividingBy: 16)
        return (0..<Self.keptMax).contains(secrets) && rest == 0
    }

    package static var blank: Self { Self(version: 0, identity: [], backup: []) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("version", &version)
        try coder.field("publicKeyStart", &identity) { Array($0.prefix(8)).asHex }
        try coder.field("backup", &backup, shown: \.asSecret)
    }
}

/// Somebody's newest identity.
package struct UserIdentity: Equatable, Sendable {
    package var user: UserID
    /// A ``PublicIdentity``.
    package var identity: [UInt8]

    package init(user: UserID, identity: [UInt8]) {
        self.user = user
        self.identity = identity
    }
}

/// A key epoch with wrapped keys.
package struct KeyEpoch: Equatable, Sendable {
    /// A ``KeyEpochRecord``.
    package var record: [UInt8]
    /// When posted, a ``WrappedKey`` for each member in the record's order. In a page, those for
    /// the asker.
    package var keys: [[UInt8]]

    package init(record: [UInt8], keys: [[UInt8]]) {
        self.record = record
        self.keys = keys
    }
}

/// Some key epochs of a conversation, ascending.
package struct KeyEpochPage: Equatable, Sendable {
    /// Most key epochs of a page.
    package static let countMax = 25

    /// Those that list the asker, and for a present member the newest.
    package var keyEpochs: [KeyEpoch]
    /// Later ones follow.
    package var hasMore: Bool

    package init(keyEpochs: [KeyEpoch], hasMore: Bool) {
        self.keyEpochs = keyEpochs
        self.hasMore = hasMore
    }
}

/// Keys of earlier key epochs, wrapped anew for a member who has replaced their identity.
package struct SharedKeys: Equatable, PortableRecord {
    /// The key of one key epoch.
    package struct Key: Equatable, PortableRecord {
        package var keyEpoch: UInt32
        /// A ``WrappedKey``.
        package var key: [UInt8]

        package init(keyEpoch: UInt32, key: [UInt8]) {
            self.keyEpoch = keyEpoch
            self.key = key
        }

        package static var blank: Self { Self(keyEpoch: 0, key: []) }

        package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.fields(&keyEpoch, &key)
        }
    }

    /// Most keys of a call.
    package static let countMax = 200

    package var user: UserID
    /// At most one for each key epoch.
    package var keys: [Key]

    package init(user: UserID, keys: [Key]) {
        self.user = user
        self.keys = keys
    }

    package static var blank: Self { Self(user: .zero, keys: []) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field(&user)
        try coder.field(&keys, as: .list(max: Self.countMax))
    }
}
