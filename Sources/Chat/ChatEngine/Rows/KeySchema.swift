import Bytes
package import ChatModel
package import LSMTree

/// The keys of all rows of the service.
///
/// Each key starts with a slot and 16 bytes of an id: the partition. So a partition is one prefix
/// of 18 bytes, a slot one range, and a shard a set of ranges. Integers are big endian, so byte
/// order is numeric order. Slots end at 0x3FFF; 0x4000 + shard holds the rows of a shard as a
/// whole.
///
/// Layout: docs/formats/rows.md.
package enum KeySchema {
    /// Every keyspace with what a tree must know, ascending by number.
    package static let all: [KeyspaceOptions] = [
        KeyspaceOptions(
            .entries, name: "entries", filterPrefixLength: partitionBytes, isNumbered: true),
        KeyspaceOptions(
            .conversations, name: "conversations", filterPrefixLength: partitionBytes,
            isPointRead: true),
        KeyspaceOptions(
            .accounts, name: "accounts", filterPrefixLength: partitionBytes, isPointRead: true),
        KeyspaceOptions(.feeds, name: "feeds", filterPrefixLength: partitionBytes),
        KeyspaceOptions(
            .dedup, name: "dedup", isExpiring: true, isPointRead: true, isRarelyScanned: true),
        KeyspaceOptions(
            .media, name: "media", filterPrefixLength: partitionBytes, isPointRead: true),
        KeyspaceOptions(.presence, name: "presence", isPointRead: true),
        KeyspaceOptions(.work, name: "work"),
        KeyspaceOptions(.meta, name: "meta"),
    ]

    /// The keyspaces in which the slots of a kind have their rows.
    static func keyspaces(of kind: Slot.Kind) -> Set<Keyspace> {
        let ofAccounts: Set<Keyspace> = [.accounts, .feeds, .presence]
        return kind == .accounts ? ofAccounts : Set(all.map(\.keyspace)).subtracting(ofAccounts)
    }

    /// What follows the number of a field in a key.
    enum Part {
        case id(String)
        case number(String)
    }

    /// The fields of each keyspace by number, with their names for dumps. Numbers are never reused.
    static let fields: [Keyspace: [UInt8: (name: String, parts: [Part])]] = [
        .conversations: [
            0: ("head", []),
            1: ("member", [.id("user")]),
            2: ("marks", [.id("user")]),
            3: ("former title", [.number("until seq")]),
            4: ("erased", [.number("seq")]),
            5: ("reactions", [.number("to seq")]),
            6: ("own reactions", [.number("to seq"), .id("user")]),
            7: ("pin", [.number("seq")]),
            8: ("relation", []),
            9: ("own settings", [.id("user")]),
            10: ("erased up to", [.id("user")]),
            11: ("group profile", []),
            12: ("retention", []),
            13: ("drift", [.number("from seq")]),
            14: ("imported", [.id("cid")]),
            15: ("imports", []),
            16: ("history", [.number("seq")]),
            17: ("straggler", [.number("sent"), .number("seq")]),
            18: ("straggler with files", [.number("sent"), .number("seq")]),
            19: ("key epoch", [.number("number")]),
            20: ("wrapped keys", [.id("user"), .number("key epoch")]),
            21: ("program", [.id("user")]),
            22: ("mention", [.id("user"), .number("seq")]),
            23: ("deletion", []),
        ],
        .accounts: [
            0: ("profile", []), 1: ("credential", []), 2: ("device", [.id("device")]),
            3: ("account", []), 4: ("grant", []), 5: ("push subscriptions", []),
            6: ("identities", []), 7: ("bot settings", []),
        ],
        .feeds: [
            0: ("feed head", []),
            1: ("feed", [.id("conversation")]),
            2: ("feed index", [.number("position"), .id("conversation")]),
            3: ("large index", [.id("conversation")]),
        ],
        .media: [
            0: ("blob", []),
            1: ("shown", [.id("blob"), .number("seq")]),
            2: ("retired blob", []),
            3: ("fate of blob", []),
        ],
        .presence: [0: ("last seen", [])],
    ]

    /// Bytes of a key that name its partition.
    package static let partitionBytes = 18

    static func partition<Kind>(_ id: Identifier<Kind>, capacity: Int = 43) -> OrderedKey {
        var key = OrderedKey(capacity: capacity)
        key.append(id.slot.rawValue)
        key.append(id.high)
        key.append(id.low)
        return key
    }

    private static func key<Kind>(_ id: Identifier<Kind>, _ field: UInt8) -> [UInt8] {
        var key = partition(id, capacity: 19)
        key.append(field)
        return key.bytes
    }

    private static func key<Kind, Other>(
        _ id: Identifier<Kind>, _ field: UInt8, _ other: Identifier<Other>
    ) -> [UInt8] {
        var key = partition(id)
        key.append(field)
        key.append(other.high)
        key.append(other.low)
        return key.bytes
    }

    private static func key(_ prefix: [UInt8], then number: UInt64) -> [UInt8] {
        var key = OrderedKey(capacity: prefix.count + 8)
        key.append(raw: prefix)
        key.append(number)
        return key.bytes
    }

    /// `entries`: one entry.
    package static func entry(_ conversation: ConversationID, _ seq: EntrySequence) -> [UInt8] {
        var key = partition(conversation, capacity: 26)
        key.append(seq)
        return key.bytes
    }

    static func head(_ conversation: ConversationID) -> [UInt8] { key(conversation, 0) }
    static func member(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        key(conversation, 1, user)
    }
    static func members(_ conversation: ConversationID) -> [UInt8] { key(conversation, 1) }
    static func marks(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        key(conversation, 2, user)
    }

    /// The title that an entry replaced.
    static func formerTitle(
        _ conversation: ConversationID, until seq: EntrySequence
    ) -> [UInt8] {
        key(key(conversation, 3), then: seq)
    }

    /// That a message was erased.
    static func erased(_ conversation: ConversationID, _ seq: EntrySequence) -> [UInt8] {
        key(key(conversation, 4), then: seq)
    }

    /// The reactions to a message, counted.
    static func reactions(_ conversation: ConversationID, to seq: EntrySequence) -> [UInt8] {
        key(key(conversation, 5), then: seq)
    }

    /// What one user reacted to a message with; without a user, the prefix of all.
    static func ownReactions(
        _ conversation: ConversationID, by user: UserID? = nil, to seq: EntrySequence
    ) -> [UInt8] {
        key(key(conversation, 6), then: seq) + (user?.bytes ?? [])
    }

    /// That a message is pinned.
    static func pin(_ conversation: ConversationID, _ seq: EntrySequence) -> [UInt8] {
        key(pins(conversation), then: seq)
    }
    static func pins(_ conversation: ConversationID) -> [UInt8] { key(conversation, 7) }

    static func relation(_ pair: ConversationID) -> [UInt8] { key(pair, 8) }
    static func ownSettings(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        key(conversation, 9, user)
    }
    /// The seq up to which there is no message of a user left to erase.
    static func erasedUpTo(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        key(conversation, 10, user)
    }
    static func groupProfile(_ conversation: ConversationID) -> [UInt8] { key(conversation, 11) }
    static func retention(_ conversation: ConversationID) -> [UInt8] { key(conversation, 12) }
    /// By how much the times of entries from `seq` on are ahead of inner time.
    static func drift(_ conversation: ConversationID, from seq: EntrySequence) -> [UInt8] {
        key(key(conversation, 13), then: seq)
    }
    /// The seq that an imported message became.
    static func imported(_ conversation: ConversationID, _ cid: ClientMessageID) -> [UInt8] {
        key(conversation, 14, cid)
    }
    static func imported(_ conversation: ConversationID) -> [UInt8] { key(conversation, 14) }
    static func imports(_ conversation: ConversationID) -> [UInt8] { key(conversation, 15) }
    /// That an imported message counts as unread for nobody.
    static func history(_ conversation: ConversationID, _ seq: EntrySequence) -> [UInt8] {
        key(key(conversation, 16), then: seq)
    }
    static func stragglers(_ conversation: ConversationID, ofFiles: Bool) -> [UInt8] {
        key(conversation, ofFiles ? 18 : 17)
    }
    static func straggler(
        _ conversation: ConversationID, ofFiles: Bool, _ straggler: Straggler
    ) -> [UInt8] {
        let prefix = stragglers(conversation, ofFiles: ofFiles)
        return key(key(prefix, then: straggler.sentMs), then: straggler.seq)
    }
    static func keyEpochs(_ conversation: ConversationID) -> [UInt8] { key(conversation, 19) }
    static func keyEpoch(_ conversation: ConversationID, _ number: UInt32) -> [UInt8] {
        key(keyEpochs(conversation), then: UInt64(number))
    }
    static func wrappedKeys(_ conversation: ConversationID) -> [UInt8] { key(conversation, 20) }
    static func wrappedKeys(
        _ conversation: ConversationID, _ user: UserID, _ keyEpoch: UInt32
    ) -> [UInt8] {
        key(key(conversation, 20, user), then: UInt64(keyEpoch))
    }
    static func programs(_ conversation: ConversationID) -> [UInt8] { key(conversation, 21) }
    /// That a program is a member, and the entry up to which it has had its events.
    static func program(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        key(conversation, 21, user)
    }
    /// That a message names or answers a member.
    static func mention(
        _ conversation: ConversationID, _ user: UserID, at seq: EntrySequence
    ) -> [UInt8] {
        key(key(conversation, 22, user), then: seq)
    }
    static func mentions(_ conversation: ConversationID) -> [UInt8] { key(conversation, 22) }
    static func deletion(_ conversation: ConversationID) -> [UInt8] { key(conversation, 23) }

    static func profile(_ user: UserID) -> [UInt8] { key(user, 0) }
    static func credential(_ user: UserID) -> [UInt8] { key(user, 1) }
    static func device(_ user: UserID, _ device: DeviceID) -> [UInt8] { key(user, 2, device) }
    static func devices(_ user: UserID) -> [UInt8] { key(user, 2) }
    static func account(_ user: UserID) -> [UInt8] { key(user, 3) }
    static func grant(_ user: UserID) -> [UInt8] { key(user, 4) }
    static func subscriptions(_ user: UserID) -> [UInt8] { key(user, 5) }
    static func identities(_ user: UserID) -> [UInt8] { key(user, 6) }
    static func botSettings(_ user: UserID) -> [UInt8] { key(user, 7) }

    static func feedHead(_ user: UserID) -> [UInt8] { key(user, 0) }
    static func list(_ user: UserID) -> [UInt8] { key(user, 1) }
    static func feed(_ user: UserID, _ conversation: ConversationID) -> [UInt8] {
        key(user, 1, conversation)
    }
    static func feedIndex(
        _ user: UserID, _ position: UInt64, _ conversation: ConversationID
    ) -> [UInt8] {
        key(key(user, 2), then: position) + conversation.bytes
    }
    static func largeIndex(_ user: UserID, _ conversation: ConversationID) -> [UInt8] {
        key(user, 3, conversation)
    }

    /// The short form keeps 62 random bits of the user, whose id nobody can choose. So only a
    /// user's own ids can have the same hash, and by chance that takes billions of messages.
    static func dedup(
        _ conversation: ConversationID, _ author: Author, isShort: Bool = false
    ) -> [UInt8] {
        var key = partition(conversation, capacity: isShort ? 34 : 50)
        if isShort {
            let cid = (author.cid.high.bigEndian, author.cid.low.bigEndian)
            key.append(author.user.low)
            key.append(withUnsafeBytes(of: cid) { Checksum.xxh3($0) })
        } else {
            key.append(author.user.high)
            key.append(author.user.low)
            key.append(author.cid.high)
            key.append(author.cid.low)
        }
        return key.bytes
    }

    static func blob(_ blob: BlobID) -> [UInt8] { key(blob, 0) }
    static func retired(_ blob: BlobID) -> [UInt8] { key(blob, 2) }
    static func fate(_ blob: BlobID) -> [UInt8] { key(blob, 3) }
    static func shown(_ conversation: ConversationID, _ blob: BlobID) -> [UInt8] {
        key(conversation, 1, blob)
    }
    static func shown(
        _ conversation: ConversationID, _ blob: BlobID, at seq: EntrySequence
    ) -> [UInt8] {
        key(shown(conversation, blob), then: seq)
    }

    static func lastSeen(_ user: UserID) -> [UInt8] { key(user, 0) }

    static func work(_ conversation: ConversationID, _ kind: WorkKind) -> [UInt8] {
        key(conversation, kind.rawValue)
    }
    static func work(
        _ conversation: ConversationID, _ kind: WorkKind, _ user: UserID
    ) -> [UInt8] {
        key(conversation, kind.rawValue, user)
    }

    static func stamp(shard: UInt16) -> [UInt8] { own(shard, field: 0) }

    /// The cluster's map, in the meta shard.
    static var clusterMap: [UInt8] { own(0, field: 1) }
    /// What the cluster signs with, in the meta shard.
    static var clusterKey: [UInt8] { own(0, field: 2) }

    /// That a user's name or picture changed, for those who were away.
    static func changedProfile(
        _ shard: UInt16, at ms: Milliseconds, _ user: UserID? = nil
    ) -> [UInt8] {
        ShardTable.changedProfiles.key(at: ms, user?.bytes ?? [], in: shard)
    }

    static func own(_ shard: UInt16, field: UInt8) -> [UInt8] {
        var key = OrderedKey(capacity: 19)
        key.append(shardSlot(shard))
        key.append(UInt64(0))
        key.append(UInt64(0))
        key.append(field)
        return key.bytes
    }

    private static func shardSlot(_ shard: UInt16) -> UInt16 {
        precondition(shard < 0xBFFF, "a shard's number must leave room above the slots")
        return UInt16(Slot.count) + shard
    }

    /// The bounds of the rows of slots `first…last`, in every keyspace.
    package static func bounds(slots: ClosedRange<Slot>) -> (lower: [UInt8], upper: [UInt8]) {
        bounds(slots.lowerBound.rawValue...slots.upperBound.rawValue)
    }

    /// The bounds of what belongs to a shard as a whole: its last stamp and its tables.
    package static func bounds(shard: UInt16) -> (lower: [UInt8], upper: [UInt8]) {
        bounds(shardSlot(shard)...shardSlot(shard))
    }

    private static func bounds(_ range: ClosedRange<UInt16>) -> (lower: [UInt8], upper: [UInt8]) {
        var lower = OrderedKey(capacity: 2)
        lower.append(range.lowerBound)
        var upper = OrderedKey(capacity: 2)
        upper.append(range.upperBound + 1)
        return (lower.bytes, upper.bytes)
    }
}

extension Keyspace {
    /// The conversations' logs.
    package static let entries = Keyspace(rawValue: 1)
    /// Heads, members, marks.
    package static let conversations = Keyspace(rawValue: 2)
    /// Profiles, credentials, devices.
    package static let accounts = Keyspace(rawValue: 3)
    /// Each user's list of conversations.
    package static let feeds = Keyspace(rawValue: 4)
    /// Which client message ids became which seq.
    package static let dedup = Keyspace(rawValue: 5)
    /// Uploads, and where they were shown.
    package static let media = Keyspace(rawValue: 6)
    /// When users were last seen.
    package static let presence = Keyspace(rawValue: 7)
    /// Dirty marks of work that crosses partitions.
    package static let work = Keyspace(rawValue: 8)
    /// What belongs to shards as a whole.
    package static let meta = Keyspace(rawValue: 9)
}
