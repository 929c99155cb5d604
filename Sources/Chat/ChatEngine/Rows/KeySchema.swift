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
            .entries, name: "entries", filterPrefixLength: partitionBytes, isNumbered: true,
            fields: EntryCodec.fields),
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
        // Any release can read the shards' levels here, and so refuses later data unharmed.
        KeyspaceOptions(.meta, name: "meta", hasWordsInKeys: true, allowsZstd: false),
    ]

    /// The keyspaces in which the slots of a kind have their rows.
    static func keyspaces(of kind: Slot.Kind) -> Set<Keyspace> {
        let ofAccounts: Set<Keyspace> = [.accounts, .feeds, .presence]
        return kind == .accounts ? ofAccounts : Set(all.map(\.keyspace)).subtracting(ofAccounts)
    }

    /// Bytes of a key that name its partition.
    package static let partitionBytes = 18

    static func partition<Kind>(_ id: Identifier<Kind>) -> PartitionKey { PartitionKey(id) }

    static func key<Kind>(_ id: Identifier<Kind>, _ kind: ChatRowKind) -> [UInt8] {
        PartitionKey(id, kind).bytes
    }

    private static func key<Kind, Other>(
        _ id: Identifier<Kind>, _ kind: ChatRowKind, _ other: Identifier<Other>
    ) -> [UInt8] {
        PartitionKey(id, kind, other).bytes
    }

    private static func key(_ prefix: [UInt8], then number: UInt64) -> [UInt8] {
        var key = OrderedKey(capacity: prefix.count + 8)
        key.append(raw: prefix)
        key.append(number)
        return key.bytes
    }

    /// `entries`: one entry.
    package static func entry(_ conversation: ConversationID, _ seq: EntrySequence) -> [UInt8] {
        PartitionKey(conversation, entry: seq).bytes
    }

    static func head(_ conversation: ConversationID) -> [UInt8] { key(conversation, .head) }
    static func member(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        key(conversation, .member, user)
    }
    static func members(_ conversation: ConversationID) -> [UInt8] { key(conversation, .member) }
    static func marks(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        key(conversation, .marks, user)
    }

    /// The title that an entry replaced.
    static func formerTitle(
        _ conversation: ConversationID, until seq: EntrySequence
    ) -> [UInt8] {
        key(key(conversation, .formerTitle), then: seq)
    }

    /// That a message was erased.
    static func erased(_ conversation: ConversationID, _ seq: EntrySequence) -> [UInt8] {
        key(key(conversation, .erased), then: seq)
    }

    /// The reactions to a message, counted.
    static func reactions(_ conversation: ConversationID, to seq: EntrySequence) -> [UInt8] {
        key(key(conversation, .reactions), then: seq)
    }

    /// What one user reacted to a message with; without a user, the prefix of all.
    static func ownReactions(
        _ conversation: ConversationID, by user: UserID? = nil, to seq: EntrySequence
    ) -> [UInt8] {
        key(key(conversation, .ownReactions), then: seq) + (user?.bytes ?? [])
    }

    /// Who has lately reacted to a member's messages.
    static func reacted(_ conversation: ConversationID, _ author: UserID) -> [UInt8] {
        key(conversation, .reacted, author)
    }

    /// That a message is pinned.
    static func pin(_ conversation: ConversationID, _ seq: EntrySequence) -> [UInt8] {
        key(pins(conversation), then: seq)
    }
    static func pins(_ conversation: ConversationID) -> [UInt8] { key(conversation, .pin) }

    static func relation(_ pair: ConversationID) -> [UInt8] { key(pair, .relation) }
    /// The pair whose relation has this key in `conversations`; nil for other rows.
    static func pair(ofRelation key: [UInt8]) -> ConversationID? {
        guard key.count == partitionBytes + 1, key.last == ChatRowKind.relation.field else {
            return nil
        }
        return ConversationID(bytes: key[2..<partitionBytes])
    }
    static func ownSettings(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        key(conversation, .ownSettings, user)
    }
    /// The seq up to which there is no message of a user left to erase.
    static func erasedUpTo(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        key(conversation, .erasedUpTo, user)
    }
    static func groupProfile(_ conversation: ConversationID) -> [UInt8] {
        key(conversation, .groupProfile)
    }
    static func retention(_ conversation: ConversationID) -> [UInt8] {
        key(conversation, .retention)
    }
    /// By how much the times of entries from `seq` on are ahead of inner time.
    static func drift(_ conversation: ConversationID, from seq: EntrySequence) -> [UInt8] {
        key(key(conversation, .drift), then: seq)
    }
    /// What is left of the entries from one on.
    static func dropped(_ conversation: ConversationID, from seq: EntrySequence) -> [UInt8] {
        key(key(conversation, .dropped), then: seq)
    }
    /// The seq that an imported message became.
    static func imported(_ conversation: ConversationID, _ cid: ClientMessageID) -> [UInt8] {
        key(conversation, .imported, cid)
    }
    static func imported(_ conversation: ConversationID) -> [UInt8] { key(conversation, .imported) }
    static func imports(_ conversation: ConversationID) -> [UInt8] { key(conversation, .imports) }
    /// That an imported message counts as unread for nobody.
    static func history(_ conversation: ConversationID, _ seq: EntrySequence) -> [UInt8] {
        key(key(conversation, .history), then: seq)
    }
    static func stragglers(_ conversation: ConversationID, ofFiles: Bool) -> [UInt8] {
        key(conversation, ofFiles ? .fileStraggler : .straggler)
    }
    static func straggler(
        _ conversation: ConversationID, ofFiles: Bool, _ straggler: Straggler
    ) -> [UInt8] {
        let prefix = stragglers(conversation, ofFiles: ofFiles)
        return key(key(prefix, then: straggler.sentMs), then: straggler.seq)
    }
    static func keyEpochs(_ conversation: ConversationID) -> [UInt8] {
        key(conversation, .keyEpoch)
    }
    static func keyEpoch(_ conversation: ConversationID, _ number: UInt32) -> [UInt8] {
        key(keyEpochs(conversation), then: UInt64(number))
    }
    static func wrappedKeys(_ conversation: ConversationID) -> [UInt8] {
        key(conversation, .wrappedKeys)
    }
    static func wrappedKeys(
        _ conversation: ConversationID, _ user: UserID, _ keyEpoch: UInt32
    ) -> [UInt8] {
        key(key(conversation, .wrappedKeys, user), then: UInt64(keyEpoch))
    }
    static func programs(_ conversation: ConversationID) -> [UInt8] { key(conversation, .program) }
    /// That a program is a member, and the entry up to which it has had its events.
    static func program(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        key(conversation, .program, user)
    }
    /// That a message names or answers a member.
    static func mention(
        _ conversation: ConversationID, _ user: UserID, at seq: EntrySequence
    ) -> [UInt8] {
        key(key(conversation, .mention, user), then: seq)
    }
    static func mentions(_ conversation: ConversationID) -> [UInt8] { key(conversation, .mention) }
    static func deletion(_ conversation: ConversationID) -> [UInt8] { key(conversation, .deletion) }

    static func thread(_ conversation: ConversationID, _ root: EntrySequence) -> [UInt8] {
        key(key(conversation, .thread), then: root)
    }
    static func reply(_ conversation: ConversationID, _ root: EntrySequence, _ seq: EntrySequence)
        -> [UInt8]
    {
        key(key(key(conversation, .reply), then: root), then: seq)
    }
    /// The root of the thread whose newest reply has this seq.
    static func activeThread(_ conversation: ConversationID, at seq: EntrySequence) -> [UInt8] {
        key(key(conversation, .activeThread), then: seq)
    }
    /// The root of a reply that the conversation shows too.
    static func shownReply(_ conversation: ConversationID, _ seq: EntrySequence) -> [UInt8] {
        key(key(conversation, .shownReply), then: seq)
    }
    static func newestRun(_ conversation: ConversationID) -> [UInt8] {
        key(conversation, .newestRun)
    }
    static func run(_ conversation: ConversationID, upTo seq: EntrySequence) -> [UInt8] {
        key(key(conversation, .run), then: seq)
    }
    static func threadMarks(_ conversation: ConversationID, _ root: EntrySequence) -> [UInt8] {
        key(key(conversation, .threadMark), then: root)
    }
    static func threadMark(_ conversation: ConversationID, _ root: EntrySequence, _ user: UserID)
        -> [UInt8]
    {
        threadMarks(conversation, root) + user.bytes
    }
    /// That a member follows a thread; without a root, the prefix of all that they follow.
    static func followed(
        _ conversation: ConversationID, _ user: UserID, _ root: EntrySequence? = nil
    ) -> [UInt8] {
        let prefix = key(conversation, .followed, user)
        return root.map { key(prefix, then: $0) } ?? prefix
    }
    /// The rows of threads that only repeat what the entries say.
    static func threadIndexes(_ conversation: ConversationID) -> [[UInt8]] {
        [.thread, .reply, .activeThread, .shownReply, .newestRun, .run].map {
            key(conversation, $0)
        }
    }

    static func indexStart(_ conversation: ConversationID) -> [UInt8] {
        key(conversation, .indexStart)
    }
    /// That an entry is neither a message nor a change of one.
    static func notice(_ conversation: ConversationID, _ seq: EntrySequence) -> [UInt8] {
        key(key(conversation, .notice), then: seq)
    }
    /// The prefix of the tallies of a block of entries. A sender's id follows it.
    static func tallies(_ conversation: ConversationID, size: UInt64, after seq: EntrySequence)
        -> [UInt8]
    {
        key(key(key(conversation, .tally), then: size), then: seq)
    }
    static func shownTally(_ conversation: ConversationID, size: UInt64, after seq: EntrySequence)
        -> [UInt8]
    {
        key(key(key(conversation, .shownTally), then: size), then: seq)
    }
    /// The rows that only spare readers a walk.
    static func shortcuts(_ conversation: ConversationID) -> [[UInt8]] {
        [.indexStart, .notice, .tally, .shownTally].map { key(conversation, $0) }
    }

    static func profile(_ user: UserID) -> [UInt8] { key(user, .profile) }
    static func credential(_ user: UserID) -> [UInt8] { key(user, .credential) }
    static func device(_ user: UserID, _ device: DeviceID) -> [UInt8] { key(user, .device, device) }
    static func devices(_ user: UserID) -> [UInt8] { key(user, .device) }
    static func account(_ user: UserID) -> [UInt8] { key(user, .account) }
    static func grant(_ user: UserID) -> [UInt8] { key(user, .grant) }
    static func subscriptions(_ user: UserID) -> [UInt8] { key(user, .subscriptions) }
    static func identities(_ user: UserID) -> [UInt8] { key(user, .identities) }
    static func botSettings(_ user: UserID) -> [UInt8] { key(user, .botSettings) }

    static func feedHead(_ user: UserID) -> [UInt8] { key(user, .feedHead) }
    static func list(_ user: UserID) -> [UInt8] { key(user, .feed) }
    static func feed(_ user: UserID, _ conversation: ConversationID) -> [UInt8] {
        key(user, .feed, conversation)
    }
    static func feedIndex(
        _ user: UserID, _ position: UInt64, _ conversation: ConversationID
    ) -> [UInt8] {
        key(key(user, .feedIndex), then: position) + conversation.bytes
    }
    static func largeIndex(_ user: UserID, _ conversation: ConversationID) -> [UInt8] {
        key(user, .largeIndex, conversation)
    }

    /// The short form keeps 62 random bits of the user, whose id nobody can choose. So only a
    /// user's own ids can have the same hash, and by chance that takes billions of messages.
    static func dedup(
        _ conversation: ConversationID, _ author: Author, isShort: Bool = false
    ) -> [UInt8] {
        guard isShort else { return PartitionKey(conversation, author).bytes }
        let cid = (author.cid.high.bigEndian, author.cid.low.bigEndian)
        var key = PartitionKey(conversation)
        key.append(author.user.low)
        key.append(withUnsafeBytes(of: cid) { Checksum.xxh3($0) })
        return key.bytes
    }

    static func blob(_ blob: BlobID) -> [UInt8] { key(blob, .blob) }
    static func retired(_ blob: BlobID) -> [UInt8] { key(blob, .retired) }
    static func fate(_ blob: BlobID) -> [UInt8] { key(blob, .fate) }
    static func shown(_ conversation: ConversationID, _ blob: BlobID) -> [UInt8] {
        key(conversation, .shown, blob)
    }
    static func shown(
        _ conversation: ConversationID, _ blob: BlobID, at seq: EntrySequence
    ) -> [UInt8] {
        key(shown(conversation, blob), then: seq)
    }

    static func lastSeen(_ user: UserID) -> [UInt8] { key(user, .lastSeen) }

    static func work(_ conversation: ConversationID, _ kind: WorkKind) -> [UInt8] {
        key(conversation, rowKind(of: kind))
    }
    static func work(
        _ conversation: ConversationID, _ kind: WorkKind, _ user: UserID
    ) -> [UInt8] {
        key(conversation, rowKind(of: kind), user)
    }
    private static func rowKind(of work: WorkKind) -> ChatRowKind {
        switch work {
        case .feeds: .feedWork
        }
    }

    static func stamp(shard: UInt16) -> [UInt8] { own(shard, field: ChatRowKind.stamp.field) }

    /// The shard whose stamp has this key in `meta`; nil for other rows.
    static func shard(ofStamp key: UnsafeRawBufferPointer) -> UInt16? {
        guard key.count == partitionBytes + 1, key.last == ChatRowKind.stamp.field,
            let slot = OrderedKey.integer(UInt16.self, in: key, at: 0), slot >= Slot.count
        else { return nil }
        return slot - UInt16(Slot.count)
    }

    /// The cluster's map, in the meta shard.
    static var clusterMap: [UInt8] { own(0, field: ChatRowKind.clusterMap.field) }
    /// What the cluster signs with, in the meta shard.
    static var clusterKey: [UInt8] { own(0, field: ChatRowKind.clusterKey.field) }
    /// The settings of the cluster's nodes, in the meta shard.
    static var nodeSettings: [UInt8] { own(0, field: ChatRowKind.nodeSettings.field) }

    /// That a user's name or picture changed, for those who were away.
    static func changedProfile(
        _ shard: UInt16, at ms: Milliseconds, _ user: UserID? = nil
    ) -> [UInt8] {
        ShardTable.changedProfiles.key(at: ms, user?.bytes ?? [], in: shard)
    }

    static func prefix(of table: ShardTable, in shard: UInt16) -> [UInt8] {
        own(shard, field: table.rawValue)
    }

    /// The key of a kind that has one row in each shard; nil for other kinds.
    static func onlyKey(of definition: RowDefinition, in shard: UInt16) -> [UInt8]? {
        guard definition.keyspace == .meta, definition.keys.allSatisfy(\.isEmpty) else {
            return nil
        }
        return definition.field.map { own(shard, field: $0) }
    }

    private static func own(_ shard: UInt16, field: UInt8) -> [UInt8] {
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
