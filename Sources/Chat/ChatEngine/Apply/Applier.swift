import Bytes
import ChatModel
import LSMTree

/// The work of one batch: rows being written, events so far, the time.
///
/// Each command checks everything before it writes anything, so that a refusal leaves no trace.
struct Applier {
    let rows: RowTransaction
    let shard: UInt16
    let limits: Limits
    /// The time that people see. An import sets it back for a while.
    var stampMs: Milliseconds
    /// The time by which things expire.
    let innerMs: Milliseconds
    /// By how much the first is ahead of the second, wrapping.
    let driftMs: Milliseconds
    let level: ShardLevel
    let old: OldRules
    /// How often the clock fell so far.
    let clockFalls: UInt64
    /// The shard's turn before the batch, and now.
    private let lastTurn: Turn
    private(set) var turn: Turn
    /// The conversations and users for which the batch took its turn.
    var turned: [RecentTurns.Key] = []
    var audiences: ConversationCache<Audience>
    var events: [Event] = []
    var splits = SplitsRow()
    /// The shard's slots of accounts, of which ``splits`` may have given some away.
    var accountSlots: ClosedRange<Slot>?
    /// No other voter has the shard's rows.
    var isOnlyCopy: Bool = true
    /// A split has begun, has moved all its rows, or is finished.
    var hasSplitNews = false
    /// The programs among the users whom the present command names.
    var programs: [UserID: ProgramKind] = [:]
    /// For bytes that are only hashed.
    var scratch = ByteWriter(capacity: 512)

    init(
        rows: RowTransaction, shard: UInt16, limits: Limits, stamp: StampRow,
        audiences: ConversationCache<Audience>
    ) {
        self.rows = rows
        self.shard = shard
        self.limits = limits
        stampMs = stamp.ms
        innerMs = stamp.innerMs
        driftMs = stamp.ms &- stamp.innerMs
        (level, old) = (stamp.level, OldRules(stamp.level))
        clockFalls = stamp.falls.count
        (lastTurn, turn) = (stamp.turn, stamp.turn)
        self.audiences = audiences
    }

    mutating func apply(_ command: Command) throws -> CommandResult {
        let (revision, told) = (rows.revision, events.count)
        do {
            if !splits.splits.isEmpty, !command.isMeta { try admit(command.slot) }
            return try perform(command)
        } catch let refusal as ServiceError {
            precondition(
                rows.revision == revision && events.count == told,
                "a refused command must leave no trace")
            return .refused(refusal)
        }
    }

    mutating func perform(_ command: Command) throws -> CommandResult {
        guard level == .newest || command.level <= level else { throw ServiceError.olderNodes }
        return switch command {
        case .createAccount(let account): try createAccount(account)
        case .openDevice(let user, let device, let name):
            try openDevice(user, device, name: name)
        case .useDevice(let user, let device): try useDevice(user, device)
        case .addDeviceSecret(let user, let device, let hash):
            try addDeviceSecret(user, device, hash: hash)
        case .revokeDevice(let user, let device): try revokeDevice(user, device)
        case .updateProfile(let user, let change): try updateProfile(user, change)
        case .createDirect(let conversation, let by, let peer):
            try createDirect(conversation, by: by, peer: peer)
        case .createGroup(let group): try createGroup(group)
        case .message(let conversation, let peer, let by, let change):
            try self.change(conversation, peer: peer, by: by, change)
        case .changeMembers(let conversation, let by, let users, let role):
            try changeMembers(conversation, by: by, users: users, role: role)
        case .setTitle(let conversation, let by, let title):
            try setTitle(conversation, by: by, title: title)
        case .setGroupProfile(let conversation, let by, let change):
            try setGroupProfile(conversation, by: by, change)
        case .setRule(let conversation, let by, let rule): try setRule(conversation, by: by, rule)
        case .mark(let conversation, let user, let delivered, let read):
            try mark(conversation, user, delivered: delivered, read: read)
        case .markPart(let conversation, let user, let change): try mark(conversation, user, change)
        case .touchFeed(let user, let touch): try touchFeed(user, touch)
        case .clearWork(let conversation, let work, let change):
            try clearWork(conversation, work, change: change)
        case .registerBlob(let blob): try registerBlob(blob)
        case .retireBlob(let blob): try retireBlob(blob)
        case .setFate(let blob, let fate): try setFate(blob, fate)
        case .held(let untilMs, let command): try perform(command, untilMs: untilMs)
        case .setLastSeen(let user, let atMs): try setLastSeen(user, atMs: atMs)
        case .setLastSeenBatch(let batch): try setLastSeen(batch)
        case .setMap(let map): try setMap(map)
        case .setKey(let key): try setKey(key)
        case .setNodeSettings(let settings): try setNodeSettings(settings)
        case .split(let step, let split): try perform(step, of: split)
        case .people(let command): try perform(command)
        case .push(let command): try perform(command)
        case .encryption(let command): try perform(command)
        case .program(let command): try perform(command)
        case .withBots(let bots, let command): try perform(command, withBots: bots)
        case .retention(let conversation, let change): try perform(change, in: conversation)
        case .imported(let conversation, let change): try perform(change, in: conversation)
        }
    }

    private mutating func perform(
        _ command: Command, untilMs: Milliseconds
    ) throws -> CommandResult {
        #if PlantedBugs
            if PlantedBug.lateSend.isOn { return try perform(command) }
        #endif
        guard innerMs <= untilMs else { throw ServiceError.lookUpExpired }
        return try perform(command)
    }

    /// The conversation and the asker's place in it; strangers learn nothing.
    func access(
        _ conversation: ConversationID, _ user: UserID
    ) throws -> (head: HeadRow, member: MemberRow) {
        guard let hot = try rows.hot(conversation), let member = try hot.member(user, rows),
            member.left == nil, try rows.deletion(conversation, hot.head) == nil
        else { throw ServiceError(.notFound, "no such conversation") }
        return (hot.head, member)
    }

    /// The marks of a member.
    func marks(
        _ conversation: ConversationID, _ user: UserID, _ member: MemberRow
    ) throws -> MarkRow {
        member.marks(stored: try rows.hot(conversation)?.marks(user, rows))
    }

    /// Those who hear of the conversation now.
    mutating func audience(_ conversation: ConversationID) throws -> Audience {
        if let cached = audiences.get(conversation) { return cached }
        let audience = try rows.audience(conversation)
        audiences.set(conversation, audience)
        return audience
    }

    /// Adds an entry after the head; `head` is the caller's to write. The rows get `stored` where
    /// that differs from what is told.
    @discardableResult
    mutating func append(
        _ body: EntryBody, from user: UserID, cid: ClientMessageID? = nil,
        to conversation: ConversationID, _ head: inout HeadRow, hears audience: Audience,
        previous: EntrySequence = 0, storing stored: EntryBody? = nil
    ) -> Entry {
        head.eras.goOn(after: head.seq, falls: clockFalls)
        head.seq += 1
        if case .message = body { head.m += 1 }
        head.lastAtMs = stampMs
        if head.driftMs != driftMs {
            head.driftMs = driftMs
            rows.put(.conversations, KeySchema.drift(conversation, from: head.seq), driftMs)
        }
        let entry = Entry(
            conversation: conversation, seq: head.seq, m: head.m, cid: cid, from: user,
            atMs: stampMs, body: body)
        var kept = entry
        if let stored { kept.body = stored }
        rows.put(.entries, KeySchema.entry(conversation, entry.seq)) {
            EntryCodec.write(kept, previous: previous, to: &$0)
        }
        events.append(.entry(entry, audience: audience))
        return entry
    }

    /// The turn to write into a row that feeds look at. Whatever changes a conversation or a
    /// user's list must name it here, or a ``ListCache`` would pass over it.
    @discardableResult
    mutating func takeTurn<Kind>(for id: Identifier<Kind>) -> Turn {
        if !old.writesFeeds {
            turn = lastTurn + 1
            turned.append(RecentTurns.Key(id))
        }
        return turn
    }

    /// Notes a change that one user's feed must show although the head does not tell them. Their
    /// list cannot stand in: a node may apply its shard before this one.
    mutating func noteOwnChange(_ conversation: ConversationID, _ user: UserID) throws {
        guard !old.writesFeeds, let member = try rows.anyMember(conversation, user) else {
            return
        }
        var marks = try marks(conversation, user, member)
        marks.turn = takeTurn(for: conversation)
        rows.put(marks, of: user, in: conversation)
    }

    /// Writes the head of a conversation that changed, and a dirty mark for each user whose list
    /// must hear that they came or went. Of a quiet change only these hear.
    ///
    /// - Parameter before: the head before a change of the members.
    mutating func noteChange(
        _ conversation: ConversationID, _ head: inout HeadRow, from before: HeadRow? = nil,
        cameOrWent users: [UserID] = [], isQuiet: Bool = false
    ) {
        head.change += 1
        if !isQuiet { head.turn = takeTurn(for: conversation) }
        rows.put(head, of: conversation)
        let isForAll = feedsAll(head) || before.map(feedsAll) ?? false
        if isForAll { rows.put(.work, KeySchema.work(conversation, .feeds), head.change) }
        for user in users {
            rows.put(.work, KeySchema.work(conversation, .feeds, user), head.change)
            if old.lacksJoinedRows { continue }
            set(ShardTable.joined.key(user.bytes + conversation.bytes, in: shard), true)
            takeTurn(for: user)
        }
        if isForAll || !users.isEmpty { events.append(.unlisted(conversation)) }
    }
}
