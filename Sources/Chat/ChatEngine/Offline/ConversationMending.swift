import Bytes
import ChatModel
import LSMTree

/// The part of ``RowMending`` for one conversation: it fills the holes among the entries, and makes
/// missing rows anew from what the entries tell.
struct ConversationMending {
    struct Result {
        let conversation: ConversationID
        var lostMessageCount: UInt64 = 0
        /// Its head or a member was missing.
        var isRebuilt = false
        /// Its rows contradicted each other.
        var isInconsistent: Bool = false
    }

    private let id: ConversationID
    private let rows: OfflineRows
    /// The rows before they were mended.
    private let view: Snapshot
    private var result: Result
    /// The head as the entries so far describe it.
    private var told: HeadRow
    private var members: [UserID: MemberRow] = [:]
    private var senders: Set<UserID> = []
    private var retention: (choice: Retention, seq: EntrySequence)?
    private var isEncrypted = false
    private var deletion: DeletionRow?
    private var expiredSeq: EntrySequence = 0
    /// Only rows beside the entries are lost, so a missing entry is one that was dropped.
    private var areHolesDropped: Bool = false

    init(_ id: ConversationID, in rows: OfflineRows, atMs: Milliseconds) {
        (self.id, self.rows, view) = (id, rows, rows.queries.view)
        result = Result(conversation: id)
        told = HeadRow(kind: .direct, createdBy: .server, lastAtMs: 0, title: "")
        // Lists heed only higher counts than they have heard of, and no count is so high.
        told.change = atMs
    }

    /// - Parameters:
    ///   - isTouched: rows of its head and members may be missing.
    ///   - hasAllEntries: no gap touches its entries.
    ///   - listers: the users who have it in their lists.
    mutating func run(isTouched: Bool, hasAllEntries: Bool, listers: [UserID]) throws -> Result {
        areHolesDropped = isTouched && hasAllEntries
        let (view, id) = (view, id)
        let prefix = KeySchema.partition(id).bytes
        expiredSeq = try RetentionRow.read(view, id).textSeq
        try view.scan(.entries, from: prefix, to: prefix + [0xFF], isReversed: false) {
            try take(StoredEntry(key: $0, value: $1))
            return true
        }
        let stored = try view.head(id)
        if let stored { try fill(upTo: stored.seq, m: stored.m, atMs: stored.lastAtMs) }
        let isBehind = stored?.seq ?? 0 < told.seq
        if isBehind { result.isInconsistent = true }
        if isTouched || isBehind { try rebuild(stored, listers) }
        if result.lostMessageCount > 0 { try dropLostMentions() }
        if isTouched || result.isInconsistent { try rebuildThreads() }
        try mendIndexes()
        return result
    }

    private func change(_ body: (Applier) throws -> Void) throws {
        try rows.change(rows.shard(of: id), body)
    }

    // MARK: Entries

    private mutating func take(_ stored: StoredEntry) throws {
        let entry = stored.entry
        var mBefore = entry.m
        if case .message = entry.body { mBefore -= min(1, mBefore) }
        try fill(upTo: entry.seq - 1, m: mBefore, atMs: entry.atMs)
        (told.seq, told.m, told.lastAtMs) = (entry.seq, entry.m, entry.atMs)
        if told.createdBy == .server { told.createdBy = entry.from }
        switch entry.body {
        case .message(let message):
            senders.insert(entry.from)
            if message.content.isEncrypted { isEncrypted = true }
            try mend(message, of: stored)
            if !message.isErased,
                try entry.seq <= expiredSeq
                    || view.get(.conversations, KeySchema.erased(id, entry.seq)) != nil
                    || view.dropped(id, around: entry.seq) != nil
            {
                try eraseAgain(entry.seq, revision: nil)
            }
        case .membership(let user, let change, let role): follow(change, of: user, role, entry)
        case .settings(let title, let rule):
            told.title = title ?? told.title
            if let rule { follow(rule, at: entry.seq) }
        case .erase(let target): try eraseAgain(target, revision: entry.seq)
        case .retention(let choice): retention = (choice, entry.seq)
        case .encryption: isEncrypted = true
        case .expiry where entry.from != .server:
            deletion = DeletionRow(seq: entry.seq, m: entry.m, nextMember: .server)
        default: break
        }
    }

    /// The tombstone of a message may be lost, and an older table may have its text.
    private mutating func eraseAgain(_ seq: EntrySequence, revision: EntrySequence?) throws {
        guard let old = try rows.queries.view.entry(id, seq),
            case .message(let message) = old.entry.body,
            !message.isErased
        else { return }
        try change { _ = try $0.scrub(old, onlyFiles: false, revision: revision) }
        result.isInconsistent = true
    }

    /// Entries have no holes and count the messages among them. So lost messages become erased
    /// ones, and other lost entries erasures that change nothing.
    private mutating func fill(upTo last: EntrySequence, m: MessageNumber, atMs: Milliseconds)
        throws
    {
        guard told.seq < last else { return }
        for seq in (told.seq + 1)...last {
            if let dropped = try view.dropped(id, around: seq)?.entry(id, seq) {
                (told.m, told.lastAtMs) = (dropped.m, dropped.atMs)
                continue
            }
            if !areHolesDropped {
                result.isInconsistent = true
                // A lost entry may have removed anybody, or closed the group.
                members = members.filter { $0.value.left != nil }
                (told.isOpen, told.openSince) = (false, nil)
            }
            // The next dropped row counts the messages before it.
            let next = try view.dropped(id, around: seq + DroppedRow.entryCount)
            let limit = next?.mBefore ?? m
            var body = EntryBody.erase(target: seq)
            if told.m < min(m, limit), try view.dropped(id, around: seq) == nil {
                body = .message(
                    Message(content: MessageContent(text: ""), isErased: true, revision: seq))
                told.m += 1
                if !areHolesDropped { result.lostMessageCount += 1 }
            }
            let entry = Entry(
                conversation: id, seq: seq, m: told.m, cid: nil, from: .server,
                atMs: told.lastAtMs > 0 ? told.lastAtMs : atMs, body: body)
            try change { $0.rows.put(.entries, KeySchema.entry(id, seq), EntryCodec.encode(entry)) }
        }
        told.seq = last
    }

    /// An erasure walks along a message's edits, and only files that a row shows are kept.
    private func mend(_ message: Message, of stored: StoredEntry) throws {
        guard !message.isErased else { return }
        let own = stored.entry.seq
        for blob in message.content.blobs {
            let key = KeySchema.shown(id, blob, at: own)
            if try view.get(.media, key) == nil { try change { $0.rows.put(.media, key, []) } }
        }
        var seq = message.revision
        while seq > own, let edit = try view.entry(id, seq), edit.previous < seq {
            seq = edit.previous
        }
        if seq == own { return }
        var (entry, message) = (stored.entry, message)
        message.revision = own
        entry.body = .message(message)
        let value = EntryCodec.encode(entry, edits: stored.edits)
        try change { $0.rows.put(.entries, KeySchema.entry(id, own), value) }
    }

    private mutating func follow(
        _ change: MembershipChange, of user: UserID, _ role: Role, _ entry: Entry
    ) {
        told.kind = .group
        switch change {
        case .joined:
            var row = MemberRow(
                role: role, joinedSeq: entry.seq, floor: entry.m == 0 ? 1 : entry.seq,
                joinedM: entry.m)
            if row.floor > 1 {
                row.earlier = members[user]?.stretches(upTo: entry.seq - 1) ?? Stretches()
                let known = row.earlier.ranges.last?.upperBound ?? 0
                if let since = told.openSince {
                    row.earlier.append(max(since, known + 1), through: entry.seq - 1)
                }
            }
            members[user] = row
        case .left, .removed:
            // Going back bars those who came and were removed later, by this entry alone.
            if change == .removed, entry.from == .server, members[user] == nil {
                members[user] = MemberRow(
                    role: role, joinedSeq: entry.seq, floor: entry.seq, joinedM: entry.m)
            }
            members[user]?.left = MemberRow.LeftMark(seq: entry.seq, m: entry.m)
            // A group closes when its last member goes, and no entry says so.
            if told.isOpen { told.isOpen = members.values.contains { $0.left == nil } }
        case .role: members[user]?.role = role
        }
    }

    private mutating func follow(_ rule: GroupRule, at seq: EntrySequence) {
        switch rule {
        case .open(let isOn):
            told.isOpen = isOn
            if isOn { told.openSince = seq }
        case .openHistory(let isOn): told.openSince = isOn ? seq : nil
        case .adminsOnly(let isOn): told.isAdminsOnly = isOn
        case .membersReply(let isOn): told.letsMembersReply = isOn
        case .openPast:
            told.openSince = 1
            for (user, var row) in members where row.left == nil {
                row.earlier = Stretches()
                row.earlier.append(1, through: row.floor - 1)
                members[user] = row
            }
        }
    }

    // MARK: The other rows

    private mutating func rebuild(_ stored: HeadRow?, _ listers: [UserID]) throws {
        var head = stored ?? told
        // An older table may have brought back a head that the entries have left behind.
        if head.seq < told.seq {
            (head.seq, head.m, head.lastAtMs) = (told.seq, told.m, told.lastAtMs)
            (head.isOpen, head.openSince) = (told.isOpen, told.openSince)
            (head.isAdminsOnly, head.change) = (told.isAdminsOnly, told.change)
            head.letsMembersReply = told.letsMembersReply
            if !told.title.isEmpty { head.title = told.title }
        }
        let users = senders.union(listers)
        if stored == nil, users.count > 2 { head.kind = .group }
        if stored == nil, head.kind == .group, head.title.isEmpty { head.title = "Restored group" }
        if head.kind == .direct {
            let row = MemberRow(role: .member, joinedSeq: 1, floor: 1, joinedM: 0)
            members = Dictionary(uniqueKeysWithValues: users.map { ($0, row) })
        }
        let missing = try members.filter { user, told in
            guard let row = try view.anyMember(id, user) else { return true }
            return head.kind == .group && row.isOutdated(by: told)
        }
        result.isRebuilt = stored == nil || !missing.isEmpty
        let choice = try lostChoice(behind: stored?.seq)
        let wasEncrypted = isEncrypted || head.keyEpoch != nil
        try change { [id, view] applier in
            for (user, var row) in missing {
                let account = try view.account(user)
                (row.isGuest, row.program) = (account.isGuest, account.program)
                // No entry tells that somebody was removed after they had left.
                row.isBarred = row.left != nil
                applier.rows.put(row, of: user, in: id)
            }
            (head.memberCount, head.ownerCount) = (0, 0)
            try applier.rows.scanMembers(id) { _, row in
                if row.left == nil { head.memberCount += 1 }
                if row.left == nil, row.role == .owner { head.ownerCount += 1 }
                return true
            }
            head.keyEpoch = try applier.rows.mendKeyEpochs(of: id, wasEncrypted: wasEncrypted)
            applier.rows.put(head, of: id)
            if let choice {
                var row = try RetentionRow.read(view, id)
                row.choice = choice
                applier.rows.put(.conversations, KeySchema.retention(id), row)
            }
        }
    }

    /// The choice of retention, if its row is lost or outdated. A conversation that is known to
    /// have chosen something unknown becomes exempt.
    private func lostChoice(behind seq: EntrySequence?) throws -> Retention? {
        guard try view.get(.conversations, KeySchema.retention(id)) == nil else {
            return seq ?? 0 < retention?.seq ?? 0 ? retention?.choice : nil
        }
        if let retention { return retention.choice }
        let listed = ShardTable.retained.key(id.bytes, in: UInt16(rows.shard(of: id)))
        guard deletion == nil, try view.get(.meta, listed) != nil else { return nil }
        var choice = Retention()
        choice.isExempt = true
        return choice
    }

    /// Makes the rows of threads anew from the entries. The members' marks in them stay. Notices
    /// and tallies begin anew with the next entries.
    private func rebuildThreads() throws {
        let view = rows.queries.view
        for prefix in KeySchema.threadIndexes(id) + KeySchema.shortcuts(id) {
            try view.scan(.conversations, prefix: prefix) { rest, _ in
                let key = prefix + [UInt8](rest)
                try change { $0.rows.delete(.conversations, key) }
                return true
            }
        }
        try StoredEntry.scan(view, id, 1...max(1, told.seq)) { entry in
            guard entry.body.thread != nil else { return true }
            let isImported =
                try entry.cid.flatMap { try ImportRules.imported(view, id, $0) } == entry.seq
            try change { try ThreadIndex($0.rows, id).add(entry, isImported: isImported) }
            return true
        }
        // A thread that has lost its newest reply may now lie below what is settled.
        try view.scanMembers(id) { user, member in
            var marks = try view.marks(id, user, member)
            guard let read = marks.threads?.read else { return true }
            marks.threads = .init(read: read, settled: read)
            try change { $0.rows.put(marks, of: user, in: id) }
            return true
        }
    }

    /// The tombstone of a lost message mentions nobody.
    private func dropLostMentions() throws {
        let prefix = KeySchema.mentions(id)
        try view.scan(.conversations, prefix: prefix) { rest, _ in
            guard let seq = OrderedKey.integer(UInt64.self, in: rest, at: 16),
                try view.entry(id, seq) == nil
            else { return true }
            let key = prefix + [UInt8](rest)
            try change { $0.rows.delete(.conversations, key) }
            return true
        }
    }

    /// The rows in other keyspaces that only repeat what the conversation's own rows say.
    private func mendIndexes() throws {
        try change { applier in
            let rows = applier.rows
            guard var head = try rows.head(id) else { return }
            if let deletion {
                // The deletion begins again, because rows that were made anew know nothing of it.
                (head.memberCount, head.ownerCount, head.title, head.isOpen) = (0, 0, "", false)
                rows.put(head, of: id)
                rows.put(.conversations, KeySchema.deletion(id), deletion)
                return applier.set(ShardTable.retained.key(id.bytes, in: applier.shard), true)
            }
            let choice = try RetentionRow.read(rows, id).choice
            if choice != Retention() {
                applier.set(ShardTable.retained.key(id.bytes, in: applier.shard), true)
                applier.set(ShardTable.exempt.key(id.bytes, in: applier.shard), choice.isExempt)
            }
            // The search for earlier mentions brings back those rows that were lost.
            rows.delete(.meta, ShardTable.mentionCursor.key(in: applier.shard))
            if head.isOpen { applier.relist(id, from: nil, to: head.title) }
            if let picture = try ConversationRules.groupProfile(rows, id).picture {
                rows.put(.media, KeySchema.shown(id, picture, at: 0), [])
            }
            var unlisted: [UserID] = []
            var programs: [(user: UserID, kind: ProgramKind)] = []
            try rows.scanMembers(id) { user, row in
                if try view.get(.feeds, KeySchema.feed(user, id)) == nil { unlisted.append(user) }
                if row.left == nil, let kind = row.program { programs.append((user, kind)) }
                return true
            }
            for (user, kind) in programs {
                let cursor = try ProgramRules.cursor(rows, of: user, in: id) ?? head.seq
                rows.put(.conversations, KeySchema.program(id, user), cursor)
                let seat = ShardTable.seat(of: user, kind, in: id, head.kind, shard: applier.shard)
                applier.set(seat, true)
            }
            guard head.kind == .group || head.m > 0 else { return }
            for user in unlisted { rows.put(.work, KeySchema.work(id, .feeds, user), head.change) }
        }
    }
}

extension MemberRow {
    /// Whether the entries tell of a change that this row has missed.
    fileprivate func isOutdated(by told: MemberRow) -> Bool {
        guard joinedSeq == told.joinedSeq else { return joinedSeq < told.joinedSeq }
        return left == nil && (told.left != nil || role != told.role)
    }
}
