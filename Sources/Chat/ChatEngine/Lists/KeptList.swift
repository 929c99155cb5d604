import ChatModel
import LSMTree

/// A user's list as one snapshot has it, with as much of its order as was asked for so far.
struct KeptList: Sendable {
    /// What is known of a conversation's place in the order.
    enum Standing {
        /// Its rows are still to be read, or it is not shown.
        case unknown
        /// The user is a member, and the time is the head's: the true one is not later.
        case estimated
        case present
        case left
    }

    struct Item {
        let conversation: ConversationID
        let row: ListRow
        var standing = Standing.unknown
        /// Whether mentions or replies wait there for the user; nil until the inbox is asked for.
        var isInInbox: Bool?
        /// Nil until a search for company has read the head. A kind never changes.
        var isDirect: Bool?
        /// If above 0, the user reads all entries from this one on, and none is encrypted.
        private(set) var floor: UInt32 = 0
        var atMs: Milliseconds = 0
        /// An optional would take 8 bytes more.
        private var reactedMs = Milliseconds.max

        /// When somebody last reacted to the user's messages, or 0; nil until the inbox asks.
        var reactedAtMs: Milliseconds? {
            get { reactedMs == .max ? nil : reactedMs }
            set { reactedMs = newValue ?? .max }
        }

        init(_ conversation: ConversationID, _ row: ListRow) {
            (self.conversation, self.row) = (conversation, row)
        }

        /// Keeps what the user may read, if one number can say it.
        mutating func note(_ sight: Sight) {
            guard let first = sight.stretches.ranges.first, first.upperBound == sight.last,
                !sight.hasLeft, !sight.isEncrypted
            else { return floor = 0 }
            floor = UInt32(exactly: first.lowerBound) ?? 0
        }

        mutating func forget() {
            (standing, isInInbox, floor, reactedAtMs) = (.unknown, nil, 0, nil)
        }

        var knowsAnything: Bool {
            standing != .unknown || isInInbox != nil || floor > 0 || reactedAtMs != nil
        }
    }

    /// The conversations of one data shard, ascending, and the shard's stamp in the snapshot.
    struct Part {
        var stamp: StampRow
        var items: [Item] = []

        func contains(_ conversation: ConversationID) -> Bool {
            let place = items.partitionPoint { $0.conversation < conversation }
            return place < items.count && items[place].conversation == conversation
        }

        /// Goes over to another snapshot, and forgets the places that may differ there.
        mutating func move(to other: StampRow, _ difference: RecentTurns.Difference) {
            // A corrected clock changes times without taking a turn.
            let difference = other.falls == stamp.falls ? difference : .anything
            stamp = other
            if case .nothing = difference { return }
            for index in items.indices
            where items[index].knowsAnything && difference.mayInclude(items[index].conversation) {
                items[index].forget()
            }
        }

        /// Takes over the places that another part of the same snapshot knows. Rights are read
        /// anew, since the user has come or gone somewhere.
        mutating func adoptPlaces(of other: Part) {
            var known = other.items[...]
            for index in items.indices {
                let conversation = items[index].conversation
                known = known.drop { $0.conversation < conversation }
                guard let item = known.first, item.conversation == conversation else { continue }
                (items[index].standing, items[index].atMs) = (item.standing, item.atMs)
                items[index].isInInbox = item.isInInbox
                items[index].reactedAtMs = item.reactedAtMs
                items[index].isDirect = item.isDirect
            }
        }
    }

    var parts: [Part]
    /// The shards that were not read, and whose parts are empty.
    var remote: Set<UInt32>?

    var count: Int { parts.reduce(0) { $0 + $1.items.count } }

    /// About how much memory it takes in a cache.
    var bytes: Int {
        parts.reduce(96) { $0 + 96 + $1.items.capacity * MemoryLayout<Item>.stride }
    }
}

extension ListQueries {
    /// A user's first ``listMax`` local conversations. It reads the list's rows only if
    /// the cache lacks them, or if the user may have joined or left something.
    func currentList(of user: UserID) throws -> KeptList {
        let stamps = try chat.dataShards.map {
            try (chat.isLocal(UInt32($0)) ? view.row(.meta, KeySchema.stamp(shard: $0)) : nil)
                ?? StampRow()
        }
        guard let lists, var kept = lists.list(of: user), kept.parts.count == stamps.count,
            kept.remote == view.remote?.shards
        else {
            return try readList(of: user, stamps)
        }
        var hasSameRows = true
        for (index, stamp) in stamps.enumerated() where chat.isLocal(shards.dataShards[index]) {
            let turn = kept.parts[index].stamp.turn
            let difference = lists.difference(turn, stamp.turn, in: shards.dataShards[index])
            if difference.mayInclude(user) { hasSameRows = false }
            kept.parts[index].move(to: stamp, difference)
        }
        if hasSameRows { return kept }
        var list = try readList(of: user, stamps)
        for (index, part) in kept.parts.enumerated() { list.parts[index].adoptPlaces(of: part) }
        return list
    }

    private func readList(of user: UserID, _ stamps: [StampRow]) throws -> KeptList {
        var list = KeptList(
            parts: stamps.map { KeptList.Part(stamp: $0) }, remote: view.remote?.shards)
        let local = list.remote.map(Set(shards.dataShards).subtracting)
        try chat.narrowed(to: local).list.scanList(of: user) { conversation, row in
            let item = KeptList.Item(conversation, row)
            list.parts[shards.place(of: conversation.slot)].items.append(item)
            return true
        }
        return list
    }
}
