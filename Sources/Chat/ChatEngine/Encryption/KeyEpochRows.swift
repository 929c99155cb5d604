import Bytes
import ChatModel
import LSMTree

/// What a send must know of a conversation's newest key epoch. It is a part of the ``HeadRow``, so
/// that no message reads another row for it.
struct NewestKeyEpoch: Equatable, PortableRecord {
    /// 0 only where mending found no record left; the next one is then the first again.
    var number: UInt32
    var hash: [UInt8]
    /// Somebody has joined or gone since it began.
    var isStale = false

    /// What the first key epoch follows.
    static let beforeFirst = NewestKeyEpoch(number: 0, hash: KeyEpochRecord.noHash, isStale: true)

    static var blank: Self { beforeFirst }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("number", &number)
        try coder.field("hash", &hash, as: .raw(KeyEpochRecord.hashBytes), shown: \.asHex)
        try coder.field("isStale", &isStale)
    }
}

/// A key epoch's record. Its hash is kept because the engine computes none.
struct KeyEpochRow: StoredRow, PortableRecord {
    var hash: [UInt8]
    var record: [UInt8]

    static var blank: Self { Self(hash: [], record: []) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("hash", &hash, as: .raw(KeyEpochRecord.hashBytes), shown: \.asHex)
        try coder.field(&record)
        coder.show(
            KeyEpochRecord(record).map {
                [
                    "signer": $0.signer.user, "members": $0.members.map(\.user),
                    "previousHash": $0.previousHash.asHex,
                ]
            } ?? [:])
    }
}

/// The key of one key epoch as it was wrapped for one user. The row exists for exactly those whom
/// the record lists, so it is also the index of a user's key epochs.
struct WrappedKeysRow: StoredRow, PortableRecord {
    struct Shared: Equatable, PortableRecord {
        var giver: UserID
        var key: [UInt8]

        static var blank: Self { Self(giver: .zero, key: []) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field("giver", &giver)
            try coder.field("key", &key, shown: \.asSecret)
        }
    }

    /// The one that came with the record.
    var first: [UInt8]
    /// One of each giver, so that nobody can replace a good key by a bad one.
    var shared: [Shared] = []

    var keys: [[UInt8]] { [first] + shared.map(\.key) }

    mutating func take(_ key: [UInt8], from giver: UserID) {
        if let place = shared.firstIndex(where: { $0.giver == giver }) {
            shared[place].key = key
        } else {
            shared.append(Shared(giver: giver, key: key))
        }
    }

    static var blank: Self { Self(first: []) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("key", &first, shown: \.asSecret)
        try coder.field("shared", &shared, as: .list(max: KeyEpochRecord.membersMax))
    }
}

extension KeySchema {
    /// The number at the end of the key of a key epoch, or of its wrapped keys.
    static func keyEpochNumber(in key: UnsafeRawBufferPointer) throws -> UInt32 {
        let number = OrderedKey.integer(UInt64.self, in: key, at: max(0, key.count - 8))
        guard let number = number.flatMap({ UInt32(exactly: $0) }) else {
            throw EngineError.corruptRow(
                keyspace: Keyspace.conversations.rawValue, key: [UInt8](key),
                found: "no number of a key epoch")
        }
        return number
    }
}
