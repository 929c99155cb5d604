import Bytes
package import ChatModel
import LSMTree

/// What a search needs of the rows: who may read what, and the entries that the index is made of.
package struct SearchQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// What of a conversation the asker may read, as ``page(of:asker:anchor:limit:)`` shows it; nil
    /// for strangers, and when it is nothing.
    package func readable(
        _ conversation: ConversationID, by asker: UserID
    ) throws -> Sight? {
        guard let (head, member) = try chat.place(of: asker, in: conversation) else { return nil }
        let sight = try view.sight(of: Self.searcher(member), in: conversation, head)
        return sight.stretches.ranges.isEmpty ? nil : sight
    }

    /// Whose rights a search has.
    private static func searcher(_ member: MemberRow) -> MemberRow {
        #if PlantedBugs
            if PlantedBug.searchAfterLeaving.isOn {
                var member = member
                member.left = nil
                return member
            }
        #endif
        return member
    }

    /// All that the asker may read. Where their ``KeptList`` knows it, no row is read.
    ///
    /// - Parameters:
    ///   - unlisted: conversations that the asker's list may not have yet.
    ///   - needsTitles: every conversation is to have its sight.
    package func reach(
        of asker: UserID, besides unlisted: [ConversationID], needsTitles: Bool = false
    ) throws -> Reach {
        var list = try chat.list.currentList(of: asker)
        var reach = Reach(isComplete: list.count < ListQueries<View>.listMax)
        reach.spans.reserveCapacity(list.count)
        for place in list.parts.indices where chat.scope?.contains(shards.dataShards[place]) ?? true
        {
            for index in list.parts[place].items.indices {
                let item = list.parts[place].items[index]
                if item.floor > 0, !needsTitles {
                    reach.spans.append((item.conversation, EntrySequence(item.floor)...(.max)))
                } else if let sight = try readable(item.conversation, by: asker) {
                    list.parts[place].items[index].note(sight)
                    reach.add(sight)
                }
            }
        }
        lists?.keep(list, of: asker)
        for conversation in unlisted where chat.isInScope(conversation) {
            guard !list.parts[shards.place(of: conversation.slot)].contains(conversation),
                let sight = try readable(conversation, by: asker)
            else { continue }
            reach.add(sight)
        }
        reach.spans.sort { $0.conversation < $1.conversation }
        return reach
    }

    /// Whether lists are still to hear of a conversation.
    package func hasFeedWork(_ conversation: ConversationID) throws -> Bool {
        guard chat.isLocal(conversation.slot) else { return false }
        var isFound = false
        try FeedRules.visitWork(view, conversation, .feeds) { _, _ in isFound = true }
        return isFound
    }

    /// An entry as it is now, or nil. Whether the asker may read it is the caller's to know.
    package func entry(
        _ conversation: ConversationID, _ seq: EntrySequence
    ) throws -> Entry? {
        guard let entry = try view.entry(conversation, seq)?.entry else { return nil }
        return try chat.times(of: conversation)?.shown(entry) ?? entry
    }

    /// Visits each seq of a stretch of a conversation with the entry that stands there now, if any.
    package func visitEntries(
        of conversation: ConversationID, _ seqs: ClosedRange<EntrySequence>,
        _ body: (EntrySequence, Entry?) throws -> Void
    ) throws {
        var next = seqs.lowerBound
        let times = try chat.times(of: conversation)
        try view.scan(
            .entries, from: KeySchema.entry(conversation, seqs.lowerBound),
            to: KeySchema.entry(conversation, seqs.upperBound &+ 1), isReversed: false
        ) { key, value in
            let entry = try storedEntry(key, value)
            while next < entry.seq {
                try body(next, nil)
                next += 1
            }
            try body(entry.seq, times?.shown(entry) ?? entry)
            next += 1
            return true
        }
        while next <= seqs.upperBound {
            try body(next, nil)
            next += 1
        }
    }

    /// Visits at most `limit` local entries of some slots, from `key` on (nil: from
    /// the beginning); the key to go on from, or nil at the end.
    package func visitEntries(
        in slots: ClosedRange<Slot>, from key: [UInt8]?, limit: Int,
        _ body: (Entry) throws -> Void
    ) throws -> [UInt8]? {
        let bounds = KeySchema.bounds(slots: slots)
        var left = limit
        var times: (of: ConversationID, ShownTimes?)?
        var following: [UInt8]?
        try view.scan(
            .entries, from: key ?? bounds.lower, to: bounds.upper,
            without: view.remote?.shards ?? []
        ) { key, value in
            if left == 0 {
                following = [UInt8](key)
                return false
            }
            left -= 1
            let entry = try storedEntry(key, value)
            if times?.of != entry.conversation {
                times = (entry.conversation, try self.chat.times(of: entry.conversation))
            }
            try body(times?.1?.shown(entry) ?? entry)
            return true
        }
        return following
    }

    private func storedEntry(
        _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer
    ) throws -> Entry {
        guard let high = OrderedKey.integer(UInt64.self, in: key, at: 2),
            let low = OrderedKey.integer(UInt64.self, in: key, at: 10),
            let seq = OrderedKey.integer(UInt64.self, in: key, at: KeySchema.partitionBytes)
        else {
            throw EngineError.corruptRow(
                keyspace: Keyspace.entries.rawValue, key: [UInt8](key), found: "a key's length")
        }
        return try view.decode(.entries, [UInt8](key)) {
            try EntryCodec.decode(
                value, conversation: ConversationID(high: high, low: low), seq: seq
            ).entry
        }
    }
}
