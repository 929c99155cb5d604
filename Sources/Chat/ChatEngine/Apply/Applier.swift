import Bytes
import ChatModel
import LSMTree

/// What the rules of one batch share: the rows being written, the events so far, and the time.
///
/// Its extensions hold the rules of messages and marks. Each other feature has its own ``Rules``.
final class Applier {
    static let noConversation: ServiceError = ServiceError(.notFound, "no such conversation")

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
    var scratch: ByteWriter = ByteWriter(capacity: 0)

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

    /// Carries out a command, or refuses it.
    func apply(_ command: Command) throws -> CommandResult {
        let (revision, told) = (rows.revision, events.count)
        var visitor = CommandVisitor(applyingBy: self)
        do {
            try command.define(&visitor)
            return visitor.result
        } catch let refusal as ServiceError {
            precondition(
                rows.revision == revision && events.count == told,
                "a refused command must leave no trace")
            return .refused(refusal)
        }
    }

    /// Whether ``admit(_:)`` takes every level and slot, so that neither need be worked out.
    var takesAllTerms: Bool { level == .newest && splits.splits.isEmpty }

    /// Refuses a command that this shard must not take now, whatever its rule says.
    func admit(_ terms: CommandTerms) throws {
        if !splits.splits.isEmpty, let slot = terms.partitions.first {
            try SplitRules(self).admit(slot)
        }
        guard terms.level <= level else { throw ServiceError.olderNodes }
        #if PlantedBugs
            if PlantedBug.lateSend.isOn { return }
        #endif
        guard innerMs <= terms.untilMs else { throw ServiceError.lookUpExpired }
    }

    /// The conversation and the asker's place in it; strangers learn nothing.
    func access(
        _ conversation: ConversationID, _ user: UserID
    ) throws -> (head: HeadRow, member: MemberRow) {
        guard let hot = try rows.hot(conversation) else { throw Self.noConversation }
        let head = hot.head
        return (head, try presentMember(user, of: hot, head))
    }

    /// The same for a caller that has the conversation.
    func presentMember(
        _ user: UserID, of hot: HotConversation, _ head: HeadRow
    ) throws -> MemberRow {
        guard let member = try hot.member(user, rows), member.left == nil,
            try rows.deletion(hot.id, head) == nil
        else { throw Self.noConversation }
        return member
    }

    /// The marks of a member.
    func marks(
        _ conversation: ConversationID, _ user: UserID, _ member: MemberRow
    ) throws -> MarkRow {
        member.marks(stored: try rows.hot(conversation)?.marks(user, rows))
    }

    /// Those who hear of the conversation now.
    func audience(_ conversation: ConversationID) throws -> Audience {
        if let cached = audiences.get(conversation) { return cached }
        let audience = try rows.audience(conversation)
        audiences.set(conversation, audience)
        return audience
    }

    /// Adds an entry after the head; `head` is the caller's to write. If the rows are to get less
    /// than what is told, `stored` makes that of the entry.
    @discardableResult
    func append(
        _ body: consuming EntryBody, from user: UserID, cid: ClientMessageID? = nil,
        to conversation: ConversationID, _ head: inout HeadRow, hears audience: Audience,
        previous: EntrySequence = 0, storing stored: (Entry) -> Entry = { $0 }
    ) -> Entry {
        head.eras.goOn(after: head.seq, falls: clockFalls)
        head.seq += 1
        let isMessage = body.isMessage
        if isMessage { head.m += 1 }
        head.lastAtMs = stampMs
        if head.driftMs != driftMs {
            head.driftMs = driftMs
            rows.put(.conversations, KeySchema.drift(conversation, from: head.seq), driftMs)
        }
        let entry = Entry(
            conversation: conversation, seq: head.seq, m: head.m, cid: cid, from: user,
            atMs: stampMs, body: body)
        rows.put(.entries, PartitionKey(conversation, entry: head.seq)) {
            EntryCodec.write(stored(entry), previous: previous, to: &$0)
        }
        if !isMessage, entry.isNotice, isIndexed(entry.seq) {
            rows.put(.conversations, KeySchema.notice(conversation, entry.seq), [])
        }
        events.append(.entry(entry, audience: audience))
        return entry
    }

    /// The turn to write into a row that feeds look at. Whatever changes a conversation or a
    /// user's list must name it here, or a ``ListCache`` would pass over it.
    @discardableResult
    func takeTurn<Kind>(for id: Identifier<Kind>) -> Turn {
        if !old.writesFeeds {
            turn = lastTurn + 1
            turned.append(RecentTurns.Key(id))
        }
        return turn
    }

    /// Notes a change that one user's feed must show although the head does not tell them. Their
    /// list cannot stand in: a node may apply its shard before this one.
    func noteOwnChange(_ conversation: ConversationID, _ user: UserID) throws {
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
    func noteChange(
        _ conversation: ConversationID, _ head: inout HeadRow, from before: HeadRow? = nil,
        cameOrWent users: [UserID] = [], isQuiet: Bool = false
    ) {
        let wasForAll = before.map(feedsAll) ?? false
        writeChange(conversation, &head, wasForAll: wasForAll, cameOrWent: users, isQuiet: isQuiet)
        rows.cached(conversation)?.head = head
    }

    /// The same for the head that is borrowed from a hot conversation.
    func writeChange(
        _ conversation: ConversationID, _ head: inout HeadRow, wasForAll: Bool = false,
        cameOrWent users: [UserID], isQuiet: Bool = false
    ) {
        head.change += 1
        if !isQuiet { head.turn = takeTurn(for: conversation) }
        rows.write(head, of: conversation)
        let isForAll = wasForAll || feedsAll(head)
        if isForAll { rows.put(.work, KeySchema.work(conversation, .feeds), head.change) }
        for user in users {
            rows.put(.work, KeySchema.work(conversation, .feeds, user), head.change)
            if old.lacksJoinedRows { continue }
            set(ShardTable.joined.key(user.bytes + conversation.bytes, in: shard), true)
            takeTurn(for: user)
        }
        if isForAll || !users.isEmpty { events.append(.unlisted(conversation)) }
    }

    func set(_ key: [UInt8], _ isThere: Bool) {
        if isThere { rows.put(.meta, key, []) } else { rows.delete(.meta, key) }
    }

    /// Names of people, groups, devices and files.
    func checkName(_ name: String, _ field: String) throws {
        let bytesMax = old.hasShortNames ? 256 : limits.nameBytes
        if name.utf8.count > bytesMax {
            throw ServiceError.invalid(field, "more than \(bytesMax) bytes")
        }
    }

    func profile(_ user: UserID) throws -> ProfileRow {
        guard let row: ProfileRow = try rows.row(.accounts, KeySchema.profile(user)) else {
            throw ServiceError(.notFound, "no such user")
        }
        return row
    }
}
