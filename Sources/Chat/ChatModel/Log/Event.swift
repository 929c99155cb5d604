/// What applying a command made known. Events are hints for those who listen now; the rows are the
/// truth.
package enum Event: Sendable {
    /// A new entry, for everyone who may read it.
    case entry(Entry, audience: Audience)
    /// Entries that are too many to be told have come, and an audience hears of the new head; or,
    /// without one, they have changed.
    case entries(ConversationID, ClosedRange<EntrySequence>, audience: Audience?)
    /// A member's marks moved. Without an audience only the member's own sockets hear of it.
    case mark(ConversationID, MarkView, audience: Audience?)
    /// A user's list has heard of a conversation that they may read up to `head`.
    case listed(user: UserID, ConversationID, head: EntrySequence)
    /// The lists of some users are still to hear of a conversation.
    case unlisted(ConversationID)
    /// A device is signed out: its sockets close and its tokens end.
    case deviceRevoked(user: UserID, device: DeviceID)
    /// An account is disabled or deleted: its sockets close.
    case accountClosed(user: UserID)
    /// A user's view of another has changed.
    case relation(user: UserID, RelationView)
    /// A user's own settings of a conversation have changed.
    indirect case own(user: UserID, ConversationID, OwnSettings)
    /// A user does not want to be seen any more.
    case hidden(user: UserID)
    /// A user has another name or picture.
    case profile(user: UserID)
    /// A blob is registered, and every node is to have its bytes; or it is deleted.
    indirect case blob(BlobRecord, isDeleted: Bool)
    /// The cluster has another map.
    indirect case map(ClusterMap)
    /// The cluster signs with another key.
    case key(ClusterKey)
    /// The shard's messages are pushed up to here.
    case pushCursor(PushCursor)
    /// A bot has other settings, another token or a newer socket.
    case bot(UserID)
    /// Text that no entry holds was erased, and is to leave the disk too.
    case erasure
}

/// Who hears of an entry: an immutable list that all its events share by reference.
package final class Audience: Sendable {
    /// What a member may read.
    package struct Reach: Sendable {
        /// Everything from here on.
        package let first: EntrySequence
        /// And parts of the time before.
        package let earlier: Stretches

        /// All of it.
        package static let all = Reach(first: 1, earlier: Stretches())

        /// - Parameter earlier: parts before `first`; one that touches it moves it.
        package init(first: EntrySequence, earlier: Stretches) {
            guard let last = earlier.ranges.last, last.upperBound + 1 == first else {
                (self.first, self.earlier) = (first, earlier)
                return
            }
            self.first = last.lowerBound
            self.earlier = Stretches(stored: earlier.ranges.dropLast()) ?? Stretches()
        }
    }

    /// Ascending, without repeats.
    package let members: [UserID]
    /// The bots among the members.
    package let bots: [UserID]
    /// The first entry that each member may read; empty when all may read from the first one on.
    private let floors: [EntrySequence]
    private let lastFloor: EntrySequence
    /// Those who were away and have come back.
    private let earlier: [UserID: Stretches]

    /// An audience.
    ///
    /// - Parameter reaches: what each may read; empty: all may read everything.
    /// - Precondition: `members` ascend strictly.
    package init(ascending members: [UserID], reaches: [Reach] = [], bots: [UserID] = []) {
        assert(zip(members, members.dropFirst()).allSatisfy(<), "an audience must ascend")
        assert(reaches.isEmpty || reaches.count == members.count, "each member has a reach")
        self.members = members
        self.bots = bots
        lastFloor = reaches.lazy.map(\.first).max() ?? 1
        floors = lastFloor > 1 ? reaches.map(\.first) : []
        var earlier: [UserID: Stretches] = [:]
        for (user, reach) in zip(members, reaches) where !reach.earlier.ranges.isEmpty {
            earlier[user] = reach.earlier
        }
        self.earlier = earlier
    }

    /// Those who may read an entry, and those who may not.
    package func split(at seq: EntrySequence) -> (readers: [UserID], others: [UserID]) {
        guard lastFloor > seq else { return (members, []) }
        var (readers, others): ([UserID], [UserID]) = ([], [])
        for (user, floor) in zip(members, floors) {
            if floor <= seq || earlier[user]?.contains(seq) ?? false {
                readers.append(user)
            } else {
                others.append(user)
            }
        }
        return (readers, others)
    }

    private func reach(at index: Int) -> Reach {
        guard !floors.isEmpty else { return .all }
        return Reach(first: floors[index], earlier: earlier[members[index]] ?? Stretches())
    }

    /// Whether `user` hears; by binary search.
    package func contains(_ user: UserID) -> Bool {
        members.sortedIndex(of: user) != nil
    }

    /// The audience with others added; `newBots` are the bots among them.
    package func adding(_ users: [(user: UserID, reach: Reach)], bots newBots: [UserID] = [])
        -> Audience
    {
        let sorted = users.sorted { $0.user < $1.user }
        var merged: [UserID] = []
        var reaches: [Reach] = []
        merged.reserveCapacity(members.count + sorted.count)
        reaches.reserveCapacity(members.count + sorted.count)
        var index = 0
        func takeOver(while isBefore: (UserID) -> Bool) {
            while index < members.count, isBefore(members[index]) {
                merged.append(members[index])
                reaches.append(reach(at: index))
                index += 1
            }
        }
        for (user, reach) in sorted where merged.last != user {
            takeOver { $0 < user }
            if index < members.count, members[index] == user { index += 1 }
            merged.append(user)
            reaches.append(reach)
        }
        takeOver { _ in true }
        return Audience(ascending: merged, reaches: reaches, bots: bots + newBots)
    }

    /// The audience without `user`.
    package func removing(_ user: UserID) -> Audience {
        guard let index = members.sortedIndex(of: user) else { return self }
        var (rest, reaches) = (members, members.indices.map(reach))
        rest.remove(at: index)
        reaches.remove(at: index)
        return Audience(ascending: rest, reaches: reaches, bots: bots.filter { $0 != user })
    }
}

extension [UserID] {
    /// Finds `user` by binary search. The array must ascend.
    package func sortedIndex(of user: UserID) -> Int? {
        var low = 0
        var high = count
        while low < high {
            let middle = (low + high) / 2
            if self[middle] < user { low = middle + 1 } else { high = middle }
        }
        return low < count && self[low] == user ? low : nil
    }
}
