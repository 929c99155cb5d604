import Bytes
package import ChatModel
import LSMTree

/// The next messages of a conversation that are to expire.
package struct DueRange: Sendable {
    /// What makes them expire.
    package let command: Command
    /// The uploads of their senders, whose own links end with them.
    package let uploads: [BlobID]
    /// More may be due behind them.
    package let isFull: Bool
}

/// What decides about the messages of one conversation at one moment.
private struct Terms {
    let conversation: ConversationID
    let row: RetentionRow
    let policy: RetentionPolicy
    let time: ShardTime

    /// The lifetime of the message at `seq`, or of its files; nil if they are kept.
    func lifetime(ofFiles: Bool, at seq: EntrySequence) -> Lifetime? {
        let rule = policy.inForce(row.choice)
        guard let chosen = ofFiles ? rule.files : rule.text else { return nil }
        let isSpared = seq <= row.sparedSeq && time.stamp.innerMs < row.sparedUntilMs
        return isSpared ? (ofFiles ? policy.maximum.files : policy.maximum.text) : chosen
    }
}

/// What retention asks for. It follows from the rows, so any node can find it.
package struct RetentionQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// The operator's choices.
    package func retentionPolicy() throws -> RetentionPolicy { try RetentionRules.policy(view) }

    /// The operator's choices, with the exemptions and a change that still waits.
    package func serverRetention(wallMs: Milliseconds) throws -> ServerRetention {
        let nowMs = try ShardTime(of: 0, view, wallMs: wallMs)?.innerMs ?? 0
        let delay = try runningDelay().map {
            ServerRetention.Delay(
                meanwhile: $0.meanwhile, remainingMs: $0.untilMs - min(nowMs, $0.untilMs))
        }
        let (exempt, isPartial) = try exemptConversations()
        return ServerRetention(
            policy: try retentionPolicy(), exempt: exempt, delay: delay, isPartial: isPartial)
    }

    /// The policy by which messages expire now: during the delay of a change, a more lenient one.
    private func enforcedPolicy() throws -> RetentionPolicy {
        try runningDelay()?.meanwhile ?? retentionPolicy()
    }

    /// Apply cannot check a delay in another shard, so this node's clock has no say in its end.
    private func runningDelay() throws -> RetentionDelay? {
        guard let delay = try RetentionRules.delay(view),
            let stamp: StampRow = try view.row(.meta, KeySchema.stamp(shard: 0)),
            stamp.innerMs < delay.untilMs
        else { return nil }
        return delay
    }

    /// The first conversations that are exempt, without those of a shard that is down: an operator
    /// must be able to change the policy then, too.
    package func exemptConversations() throws -> (ids: [ConversationID], isPartial: Bool) {
        let (found, isPartial): ([TableRow<ConversationKindTag>], _) = try chat.answeringRows(
            of: .exempt, prefix: [], after: nil, limit: 1_000)
        return (found.map(\.id), isPartial)
    }

    func retention(of conversation: ConversationID) throws -> RetentionView {
        let (row, policy) = (try RetentionRow.read(view, conversation), try retentionPolicy())
        var shown = RetentionView()
        (shown.inForce, shown.maximum) = (policy.inForce(row.choice), policy.maximum)
        shown.expiredSeq = row.textSeq
        return shown
    }

    /// The next conversations of a shard in which something may expire, ascending: all under a
    /// policy, and otherwise those that have chosen or are being deleted.
    package func retained(
        in slots: ClosedRange<Slot>, after last: ConversationID?, limit: Int
    ) throws -> [ConversationID] {
        if try retentionPolicy().inForce(Retention()) != Retention() {
            return try chat.list.conversations(in: slots, after: last, limit: limit)
        }
        let found: [TableRow<ConversationKindTag>] = try view.rows(
            of: .retained, in: shards.tablePrefixes(of: shards.shard(of: slots.lowerBound)),
            after: last?.bytes, limit: limit)
        return found.map(\.id)
    }

    /// The last seq that all people have read, also in the threads that count for them; nil where
    /// that ends nothing.
    package func readByAll(in conversation: ConversationID) throws -> EntrySequence? {
        let row = try RetentionRow.read(view, conversation)
        return try readByAll(in: conversation, row, rule: retentionPolicy().inForce(row.choice))
    }

    func readByAll(
        in conversation: ConversationID, _ row: RetentionRow, rule: Retention
    ) throws -> EntrySequence? {
        let isText = rule.text?.endsWhenReceived == true
        guard isText || rule.files?.endsWhenReceived == true else { return nil }
        let done = isText ? row.textSeq : row.filesSeq
        guard let head = try view.head(conversation) else { return nil }
        var least = head.seq
        try chat.prefetchMarks(in: conversation)
        try view.scanMembers(conversation) { user, member in
            guard member.left == nil, member.program == nil else { return true }
            let marks = try view.marks(conversation, user, member)
            least = min(least, marks.read)
            if marks.threadsRead < least {
                let unread = Unread(of: user, in: conversation, head, marks, view)
                least = min(least, try unread.readWithThreads())
            }
            return least > done
        }
        return least > done ? least : nil
    }

    /// What is due at the beginning of a conversation.
    ///
    /// - Parameters:
    ///   - received: up to here, all members have received everything.
    ///   - wallMs: says how far an idle shard's time would move. Apply checks the time again, so a
    ///     wrong clock here erases nothing early.
    package func dueRanges(
        in conversation: ConversationID, received: EntrySequence, wallMs: Milliseconds
    ) throws -> [DueRange] {
        guard let terms = try terms(in: conversation, wallMs: wallMs),
            let head = try view.head(conversation)
        else { return [] }
        let ranges = try [false, true].compactMap {
            try dueRange(ofFiles: $0, upTo: head.seq, received: received, terms)
        }
        return ranges.isEmpty
            ? chat.oldData.oldTombstones(in: conversation, head, terms.row) : ranges
    }

    /// The next step of a conversation's deletion; nil if there is none.
    package func duePurge(of conversation: ConversationID) throws -> DueRange? {
        guard let head = try view.head(conversation),
            let deletion = try view.deletion(conversation, head), !deletion.isComplete
        else { return nil }
        let entries = try deletion.nextEntries?.map {
            try view.existingEntry(conversation, $0).entry
        }
        return DueRange(
            command: .people(.purge(conversation, upTo: deletion.nextStep)),
            uploads: try ownUploads(of: entries ?? []),
            isFull: true)
    }

    /// What is due among the imported messages that lie behind newer ones, or the next step towards
    /// their index.
    package func dueImports(
        in conversation: ConversationID, wallMs: Milliseconds
    ) throws -> [DueRange] {
        guard let terms = try terms(in: conversation, wallMs: wallMs),
            let imports = try ImportsRow.read(view, conversation)
        else { return [] }
        guard imports.indexedSeq >= imports.lastSeq else {
            let index = Command.retention(conversation, .indexImports)
            return [DueRange(command: index, uploads: [], isFull: true)]
        }
        return try [false, true].compactMap { try dueImports(ofFiles: $0, terms) }
    }

    /// Nil where nothing expires.
    private func terms(in conversation: ConversationID, wallMs: Milliseconds) throws -> Terms? {
        let (row, policy) = (try RetentionRow.read(view, conversation), try enforcedPolicy())
        let rule = policy.inForce(row.choice)
        guard rule.text != nil || rule.files != nil,
            let time = try ShardTime(of: chat.shard(conversation.slot), view, wallMs: wallMs),
            let head = try view.head(conversation), try view.deletion(conversation, head) == nil
        else { return nil }
        return Terms(conversation: conversation, row: row, policy: policy, time: time)
    }

    private func dueRange(
        ofFiles: Bool, upTo last: EntrySequence, received: EntrySequence, _ terms: Terms
    ) throws -> DueRange? {
        guard terms.lifetime(ofFiles: ofFiles, at: .max) != nil,
            let seqs = terms.row.next(ofFiles: ofFiles, upTo: last)
        else { return nil }
        let times = try terms.time.sendingTimes(of: seqs, in: terms.conversation, view)
        var (upTo, dueMs, messages): (EntrySequence, Milliseconds, [Entry]) = (0, 0, [])
        for seq in seqs {
            let entry = try view.existingEntry(terms.conversation, seq).entry
            if case .message = entry.body {
                guard let lifetime = terms.lifetime(ofFiles: ofFiles, at: seq) else { break }
                if !lifetime.endsWhenReceived || seq > received {
                    let sentMs = times.innerMs(of: entry)
                    guard let ms = lifetime.ms, terms.time.hasPassed(ms, since: sentMs) else {
                        break
                    }
                    dueMs = max(dueMs, sentMs + ms)
                }
                messages.append(entry)
            }
            upTo = seq
        }
        let isFull = upTo == seqs.upperBound && upTo < last
        guard !messages.isEmpty || isFull else { return nil }
        let uploads = try ownUploads(of: messages)
        let change = RetentionChange.expire(
            Expiry(upTo: upTo, isOfFiles: ofFiles), revision: terms.row.revision, dueMs: dueMs)
        return DueRange(
            command: .retention(terms.conversation, change), uploads: uploads, isFull: isFull)
    }

    private func dueImports(ofFiles: Bool, _ terms: Terms) throws -> DueRange? {
        let (conversation, nowMs) = (terms.conversation, terms.time.innerMs)
        guard let ms = terms.lifetime(ofFiles: ofFiles, at: 0)?.ms, ms <= nowMs else { return nil }
        let due = try Straggler.oldest(view, conversation, ofFiles: ofFiles, sentUpTo: nowMs - ms)
        guard let sentMs = due.last?.sentMs else { return nil }
        let change = RetentionChange.expireImports(
            sentUpToMs: sentMs, isOfFiles: ofFiles, revision: terms.row.revision,
            dueMs: sentMs + ms)
        let uploads = try ownUploads(
            of: due.map { try view.existingEntry(conversation, $0.seq).entry })
        return DueRange(
            command: .retention(conversation, change), uploads: uploads,
            isFull: due.count == Straggler.countMax)
    }

    private func ownUploads(of entries: [Entry]) throws -> [BlobID] {
        let files = entries.flatMap { entry -> [(id: BlobID, sender: UserID)] in
            guard case .message(let message) = entry.body else { return [] }
            return message.content.blobs.map { ($0, entry.from) }
        }
        try chat.prefetch(files.map(\.id), chat.blobs.blob)
        return try files.filter { try chat.blobs.blob($0.id)?.uploader == $0.sender }.map(\.id)
    }
}
