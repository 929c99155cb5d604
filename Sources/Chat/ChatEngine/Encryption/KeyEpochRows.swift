import Bytes
import ChatModel
import LSMTree

/// What a send must know of a conversation's newest key epoch. It is a part of the ``HeadRow``, so
/// that no message reads another row for it.
struct NewestKeyEpoch: Equatable {
    /// 0 only where mending found no record left; the next one is then the first again.
    var number: UInt32
    var hash: [UInt8]
    /// Somebody has joined or gone since it began.
    var isStale = false

    /// What the first key epoch follows.
    static let beforeFirst = NewestKeyEpoch(number: 0, hash: KeyEpochRecord.noHash, isStale: true)

    static func read(_ reader: inout ByteReader) throws -> Self {
        NewestKeyEpoch(
            number: try reader.readVarint32(),
            hash: Array(try reader.readRaw(KeyEpochRecord.hashBytes)),
            isStale: try reader.readFlag())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(number))
        writer.write(raw: hash)
        writer.write(flag: isStale)
    }
}

/// A key epoch's record. Its hash is kept because the engine computes none.
struct KeyEpochRow: StoredRow {
    var hash: [UInt8]
    var record: [UInt8]

    static func read(_ reader: inout ByteReader) throws -> Self {
        KeyEpochRow(
            hash: Array(try reader.readRaw(KeyEpochRecord.hashBytes)),
            record: try reader.readPrefixedBytes())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(raw: hash)
        writer.write(prefixed: record)
    }
}

/// The key of one key epoch as it was wrapped for one user. The row exists for exactly those whom
/// the record lists, so it is also the index of a user's key epochs.
struct WrappedKeysRow: StoredRow {
    struct Shared: Equatable {
        var giver: UserID
        var key: [UInt8]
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

    static func read(_ reader: inout ByteReader) throws -> Self {
        var row = WrappedKeysRow(first: try reader.readPrefixedBytes())
        for _ in 0..<(try reader.readCount(max: KeyEpochRecord.membersMax)) {
            row.shared.append(
                Shared(giver: try reader.readID(), key: try reader.readPrefixedBytes()))
        }
        return row
    }

    func write(to writer: inout ByteWriter) {
        writer.write(prefixed: first)
        writer.write(varint: UInt64(shared.count))
        for one in shared {
            writer.write(id: one.giver)
            writer.write(prefixed: one.key)
        }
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
