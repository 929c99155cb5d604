package import Bytes
package import ChatModel
package import RaftCore
package import ShardStore

/// What an entry of a shard's log has made known, and where the shard stands behind it.
package struct AppliedEntry: Portable {
    package let shard: ShardID
    package var index: LogIndex = 0
    package var turn: Turn = 0
    package var innerMs: Milliseconds = 0
    package var events: [Event] = []

    package init(
        shard: ShardID, index: LogIndex = 0, turn: Turn = 0, innerMs: Milliseconds = 0,
        events: [Event] = []
    ) {
        self.shard = shard
        self.index = index
        self.turn = turn
        self.innerMs = innerMs
        self.events = events
    }

    /// The same place in the log with other events.
    func with(_ events: [Event]) -> AppliedEntry {
        AppliedEntry(shard: shard, index: index, turn: turn, innerMs: innerMs, events: events)
    }
}

extension AppliedEntry {
    package init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(
            shard: try reader.readShard(), index: try reader.readCounter(),
            turn: try reader.readCounter(), innerMs: try reader.readCounter())
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            events.append(try reader.readEvent())
        }
    }

    /// - Precondition: the events come from ``Event/narrowed(to:smallGroupMembers:)``.
    package func write(to writer: inout ByteWriter) {
        for number in [UInt64(shard), index, turn, innerMs, UInt64(events.count)] {
            writer.write(varint: number)
        }
        for event in events { writer.write(event: event) }
    }
}

extension Event {
    /// Whether it is news for users. The other events make work for the node that has the rows.
    var isForSockets: Bool {
        switch self {
        case .entry, .entries, .mark, .listed, .relation, .own: true
        default: false
        }
    }

    /// The event as a node needs it on which these users are online; nil if it does not.
    func narrowed(to online: Set<UserID>, smallGroupMembers: Int) -> Event? {
        switch self {
        case .entry(let entry, let audience):
            let present = audience.members(among: online)
            // A bot's socket may be on any node.
            if present.isEmpty, audience.bots.isEmpty { return nil }
            guard let target = entry.body.target else {
                // Who was in a small group decides who may still watch whom.
                let isWhole = !entry.body.isMessage && audience.members.count <= smallGroupMembers
                return .entry(
                    entry,
                    audience: Audience(
                        ascending: isWhole ? audience.members : present, bots: audience.bots))
            }
            return .entry(
                entry,
                audience: Audience(
                    present, of: target, hiddenFrom: audience.split(at: target).others,
                    bots: audience.bots))
        case .entries(let id, let seqs, let audience?):
            return audience.narrowed(to: online).map { .entries(id, seqs, audience: $0) }
        case .mark(let id, let mark, let audience?):
            return audience.narrowed(to: online).map { .mark(id, mark, audience: $0) }
        case .mark(_, let mark, nil): return online.contains(mark.user) ? self : nil
        case .listed(let user, _, _), .own(let user, _, _):
            return online.contains(user) ? self : nil
        case .relation(let user, let other):
            return online.contains(user) || online.contains(other.user) ? self : nil
        case .blob: return self
        default: return nil
        }
    }
}

extension Audience {
    /// An audience that knows only who may read one entry.
    fileprivate convenience init(
        _ members: [UserID], of target: EntrySequence, hiddenFrom others: [UserID], bots: [UserID]
    ) {
        let later = Reach(first: target &+ 1, earlier: Stretches())
        self.init(
            ascending: members,
            reaches: others.isEmpty
                ? [] : members.map { others.sortedIndex(of: $0) == nil ? .all : later }, bots: bots)
    }

    fileprivate func members(among online: Set<UserID>) -> [UserID] {
        members.count / 8 > online.count
            ? online.filter(contains).sorted() : members.filter(online.contains)
    }

    /// Nil if none of the members is among these users.
    func narrowed(to online: Set<UserID>) -> Audience? {
        let present = members(among: online)
        return present.isEmpty ? nil : Audience(ascending: present)
    }
}

extension ByteWriter {
    fileprivate mutating func write(event: Event) {
        switch event {
        case .entry(let entry, let audience):
            let others = entry.body.target.map { audience.split(at: $0).others } ?? []
            write(kind: 1, entry.seq, entry.conversation, EntryCodec.encode(entry))
            for users in [audience.members, others, audience.bots] { write(ids: users) }
        case .entries(let id, let seqs, let audience):
            write(
                kind: 2, seqs.lowerBound, seqs.upperBound - seqs.lowerBound, id,
                audience?.members ?? [])
        case .mark(let id, let mark, let audience):
            write(
                kind: 3, mark.delivered, mark.read, id, mark.user, audience?.members ?? [mark.user])
        case .listed(let user, let id, let head): write(kind: 4, head, user, id)
        case .relation(let user, let relation): write(kind: 5, user, relation)
        case .own(let user, let id, let settings): write(kind: 6, user, id, settings.packed)
        case .blob(let record, let isDeleted): write(kind: 7, isDeleted, record.packed)
        default: preconditionFailure("no other event leaves its node")
        }
    }
}

extension ByteReader {
    mutating func readAudience() throws(DecodeError) -> Audience {
        Audience(ascending: try readAscendingUsers())
    }

    private mutating func readAscendingUsers() throws(DecodeError) -> [UserID] {
        let (start, users): (_, [UserID]) = (offset, try readIDs())
        guard zip(users, users.dropFirst()).allSatisfy(<) else {
            throw DecodeError.invalid(offset: start, what: "audience")
        }
        return users
    }

    /// Takes a record behind its length, which tells where its last fields end.
    private mutating func readPacked<Value: Portable>() throws(DecodeError) -> Value {
        var inner = ByteReader(try readPrefixed())
        let value = try Value(from: &inner)
        try inner.expectEnd()
        return value
    }

    fileprivate mutating func readEvent() throws(DecodeError) -> Event {
        switch try readByte() {
        case 1:
            let (seq, id): (_, ConversationID) = (try readCounter(), try readID())
            let entry = try EntryCodec.decode(try readPrefixed(), conversation: id, seq: seq).entry
            return .entry(
                entry,
                audience: Audience(
                    try readAscendingUsers(), of: entry.body.target ?? 0,
                    hiddenFrom: try readAscendingUsers(), bots: try readIDs()))
        case 2:
            let (first, more) = (try readCounter(), try readCounter())
            return .entries(try readID(), first...(first + more), audience: try readAudience())
        case 3:
            let (delivered, read) = (try readCounter(), try readCounter())
            return .mark(
                try readID(), MarkView(user: try readID(), delivered: delivered, read: read),
                audience: try readAudience())
        case 4:
            let head = try readCounter()
            return .listed(user: try readID(), try readID(), head: head)
        case 5: return try read(Event.relation)
        case 6: return .own(user: try readID(), try readID(), try readPacked())
        case 7:
            let isDeleted = try readFlag()
            return .blob(try readPacked(), isDeleted: isDeleted)
        default: throw unknown("event")
        }
    }
}
