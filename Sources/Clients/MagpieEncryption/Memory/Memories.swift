internal import Bytes
internal import ChatModel
internal import EncryptionCore

/// One of the user's identities, with what opens it.
struct OwnKeys: Sendable {
    let keys: PrivateIdentity
    let secret: [UInt8]
    /// As it was posted, so that it can be posted again after a restore.
    let stored: OwnIdentity
    /// The recovery secrets that its key backup holds, newest first.
    let earlierSecrets: [[UInt8]]

    init(_ stored: OwnIdentity, of user: UserID, secret: [UInt8]) throws(FailedCheck) {
        (keys, earlierSecrets) = try PrivateIdentity.open(stored, of: user, secret: secret)
        (self.stored, self.secret) = (stored, secret)
    }
}

/// What a device remembers for one user, and its records.
///
/// In the notation of docs/formats, a record begins with the version 1 as a u8, and ends with a
/// u64: the XXH3 of its key and all bytes before. Between them, by key:
/// - `USER-device`: the flag `owesRenewals`, and a list of the user's identities, newest first.
///   Each is 16 bytes of recovery secret, a version varint, identity bytes and key backup bytes.
/// - `USER-seen`: a list of people, each an id and a list with the XXH3 (u64) of each identity
///   seen, oldest first.
/// - `USER-pins`: a list of pins, each an id and 130 bytes of identity, and a list of the ids whose
///   pins are verified.
/// - `USER-CONVERSATION`: the flag `isPlainAgain`, the hash of the trusted key epoch as bytes
///   (empty for none), a list of the people's ids, and a list of the ids of those whom the user has
///   removed and the trusted key epoch still lists.
struct Memories: Sendable {
    /// What is saved as one record.
    enum Part: Hashable, Comparable {
        // Parts are saved in this order, since a trusted key epoch rests on pins.
        case device, seen, pins
        case conversation(ConversationID)
    }

    /// What is remembered of a conversation that was seen encrypted.
    struct Conversation: Equatable {
        var trust = Trust()
        /// The user has said to write plain text, after a restore undid the encryption.
        var isPlainAgain = false
    }

    private static let version: UInt8 = 1

    /// Newest first.
    var ownKeys: [OwnKeys] = []
    /// The keys were replaced, and some conversation may not have been renewed since.
    var owesRenewals = false
    var seen: [UserID: SeenIdentities] = [:]
    var pins: [UserID: PublicIdentity] = [:]
    /// Those whose pin was verified since it last changed.
    var verified: Set<UserID> = []
    var conversations: [ConversationID: Conversation] = [:]

    static func key(of part: Part, user: UserID) -> String {
        switch part {
        case .device: "\(user)-device"
        case .seen: "\(user)-seen"
        case .pins: "\(user)-pins"
        case .conversation(let id): "\(user)-\(id)"
        }
    }

    func record(of part: Part, user: UserID) -> [UInt8] {
        var writer = ByteWriter()
        writer.write(Self.version)
        switch part {
        case .device:
            writer.write(flag: owesRenewals)
            writer.write(varint: UInt64(ownKeys.count))
            for own in ownKeys {
                writer.write(raw: own.secret)
                own.stored.write(to: &writer)
            }
        case .seen:
            writer.write(varint: UInt64(seen.count))
            for (user, identities) in seen.sorted(by: { $0.key < $1.key }) {
                writer.write(id: user)
                identities.write(to: &writer)
            }
        case .pins:
            writer.write(varint: UInt64(pins.count))
            for (user, identity) in pins.sorted(by: { $0.key < $1.key }) {
                writer.write(id: user)
                writer.write(raw: identity.bytes)
            }
            writer.write(ids: verified.sorted())
        case .conversation(let id):
            let conversation = conversations[id] ?? Conversation()
            writer.write(flag: conversation.isPlainAgain)
            writer.write(prefixed: conversation.trust.keyEpoch ?? [])
            writer.write(ids: conversation.trust.people.sorted())
            writer.write(ids: conversation.trust.removed.sorted())
        }
        writer.write(
            fixed: Checksum.xxh3(Array(Self.key(of: part, user: user).utf8) + writer.bytes))
        return writer.bytes
    }

    /// The memories of all users in a store. Throws for any damaged record: a device that went on
    /// without it would trust at first sight again, or write plain text.
    static func all(in records: [String: [UInt8]]) throws(ServiceError) -> [UserID: Memories] {
        var all: [UserID: Memories] = [:]
        for (key, record) in records {
            do {
                guard let user = UserID(key.prefix(36)) else {
                    throw DecodeError.invalid(offset: 0, what: "key")
                }
                try ByteReader.readAll(record) { reader in
                    try all[user, default: Memories()].read(key.dropFirst(37), of: user, &reader)
                    let end = reader.offset
                    guard
                        try reader.readFixed(UInt64.self)
                            == Checksum.xxh3(Array(key.utf8) + record[..<end])
                    else { throw DecodeError.invalid(offset: end, what: "checksum") }
                }
            } catch {
                throw ServiceError.invalid(
                    "encryption", "the record \(key) is damaged or from a later release (\(error))")
            }
        }
        return all
    }

    private mutating func read(_ name: Substring, of user: UserID, _ reader: inout ByteReader)
        throws
    {
        guard try reader.readByte() == Self.version else {
            throw DecodeError.invalid(offset: 0, what: "version")
        }
        if name == "device" {
            owesRenewals = try reader.readFlag()
            for _ in 0..<(try reader.readCount(max: reader.remaining)) {
                let secret = Array(try reader.readRaw(RecoveryPhrase.secretBytes))
                ownKeys.append(try OwnKeys(OwnIdentity(from: &reader), of: user, secret: secret))
            }
        } else if name == "seen" {
            for _ in 0..<(try reader.readCount(max: reader.remaining)) {
                let person: UserID = try reader.readID()
                seen[person] = try SeenIdentities(from: &reader)
            }
        } else if name == "pins" {
            for _ in 0..<(try reader.readCount(max: reader.remaining)) {
                let person: UserID = try reader.readID()
                guard let pin = PublicIdentity(Array(try reader.readRaw(PublicIdentity.byteCount)))
                else { throw DecodeError.invalid(offset: reader.offset, what: "pin") }
                pins[person] = pin
            }
            verified = Set(try reader.readIDs())
        } else if let id = ConversationID(name) {
            var conversation = Conversation(isPlainAgain: try reader.readFlag())
            let hash = try reader.readPrefixedBytes()
            conversation.trust.keyEpoch = hash.isEmpty ? nil : hash
            conversation.trust.people = Set(try reader.readIDs())
            conversation.trust.removed = Set(try reader.readIDs())
            conversations[id] = conversation
        } else {
            throw DecodeError.invalid(offset: 0, what: "key")
        }
    }
}
