import ChatModel
import LSMTree

/// The unread replies that count in a thread, and not in the conversation.
struct UnreadReplies {
    let root: EntrySequence
    var count: UInt64 = 0
    var first: EntrySequence = .max
    /// How many replies were looked at and do not count.
    var passed: Int = 0
    /// The walk gave up after this reply.
    var stoppedAt: EntrySequence?
}

/// The followed threads that have unread replies, as far as a walk has come.
struct FollowedThreads {
    var found: [UnreadReplies] = []
    var replyCount: UInt64 = 0
    var isComplete: Bool = false

    /// The number of their replies. A walk that has not ended takes all of some `messages`.
    func count(among messages: UInt64) -> UInt64 {
        min(max(replyCount, isComplete ? 0 : messages), ThreadView.countMax)
    }
}

extension Unread {
    /// The threads that are listed at first: enough to fill a count.
    private static var firstThreadsMax: Int { 128 }
    /// So few replies or threads are looked at without asking whether there is a shorter way.
    private static var few: Int { 16 }

    func mark(in root: EntrySequence) throws -> ThreadMarkRow {
        try ThreadMarkRow.read(view, of: user, inThread: root, conversation, head.kind)
    }

    /// How far a thread is read, by its own mark or by that of all threads.
    func read(_ mark: ThreadMarkRow) -> EntrySequence { max(marks.threadsRead, mark.read) }

    /// Whether a reply is somebody else's, and neither erased nor imported.
    func isNews(_ seq: EntrySequence, in root: EntrySequence) throws -> Bool {
        let key = KeySchema.reply(conversation, root, seq)
        return try view.row(.conversations, key, ReplyRow.self).map(isNews) ?? false
    }

    private func isNews(_ reply: ReplyRow) -> Bool { reply.sender != user && !reply.isImported }

    // MARK: Counting

    /// The value of ``ThreadView/unread``.
    func replyCount(in thread: ThreadView, _ mark: ThreadMarkRow) throws -> UInt64 {
        let replies = try replies(in: thread.root, mark, upTo: ThreadView.countMax, looks: looksMax)
        guard let seq = replies.stoppedAt else { return replies.count }
        let unseen =
            mark.followsAfter != nil
            ? thread.lastSeq - min(seq, thread.lastSeq)
            : try ReplyRuns(view, conversation)?.count(after: seq, upTo: thread.lastSeq) ?? 0
        return min(replies.count + unseen, ThreadView.countMax)
    }

    /// - Parameter countsReplies: the walk ends once the count is full. Otherwise it finds as many
    ///   threads as it can, each with only its first unread reply.
    func followedThreads(countsReplies: Bool) throws -> FollowedThreads {
        var followed = FollowedThreads()
        var (looks, limit) = (looksMax, min(Self.firstThreadsMax, looksMax))
        var seen: Set<EntrySequence> = []
        func find(_ root: EntrySequence) throws -> UnreadReplies {
            let mark = try mark(in: root)
            guard mark.followsAfter != nil else { return UnreadReplies(root: root) }
            let count = countsReplies ? ThreadView.countMax : 1
            return try replies(in: root, mark, upTo: count, looks: looks)
        }
        while true {
            let (listed, areAll) = try candidates(limit: limit)
            let roots = listed.filter { seen.insert($0).inserted }
            try view.prefetch(roots, find)
            for root in roots {
                let replies = try find(root)
                if replies.count > 0 || replies.stoppedAt != nil { followed.found.append(replies) }
                followed.replyCount += replies.count
                looks -= replies.passed
                let isFull = countsReplies && followed.replyCount >= ThreadView.countMax
                if isFull || replies.stoppedAt != nil { return followed }
            }
            followed.isComplete = areAll
            if areAll || limit == looksMax { return followed }
            limit = min(8 * limit, looksMax)
        }
    }

    /// The roots of the threads that count, because they are followed or mention the member.
    func roots() throws -> (roots: Set<EntrySequence>, areAll: Bool) {
        let followed = try followedThreads(countsReplies: false)
        let named = try mentions(
            in: above(marks.settled), .threads, isReversed: true, count: looksMax)
        var roots = Set(followed.found.map(\.root) + named.found.compactMap(\.row.hiddenIn))
        if followed.isComplete, named.rest.isEmpty { return (roots, true) }
        // Both walks begin with the newest, but it is the oldest reply that makes them long.
        var rest = above(marks.settled)
        if let oldest = try pass(&rest, count: Self.few) { roots.insert(oldest) }
        return (roots, false)
    }

    /// Counts up to `count` replies, and passes over at most `looks` others.
    private func replies(
        in root: EntrySequence, _ mark: ThreadMarkRow, upTo count: UInt64, looks: Int
    ) throws -> UnreadReplies {
        var replies = UnreadReplies(root: root)
        let seqs = above(max(read(mark), mark.followsAfter.map { max($0, marks.settled) } ?? 0))
        try view.scanReplies(to: root, in: conversation, [seqs]) { seq, row in
            guard isNews(row),
                !row.isAlsoInConversation || (mark.followsAfter != nil && seq > marks.read)
            else {
                replies.passed += 1
                if replies.passed > looks { replies.stoppedAt = seq }
                return replies.stoppedAt == nil
            }
            (replies.count, replies.first) = (replies.count + 1, min(replies.first, seq))
            return replies.count < count
        }
        return replies
    }

    /// The threads with a reply above what is settled, or those that the member follows, whichever
    /// are fewer. If both are more than `limit`, it lists the most recently active ones.
    private func candidates(limit: Int) throws -> (roots: [EntrySequence], areAll: Bool) {
        let seqs = above(marks.settled)
        var followed: [EntrySequence]?
        // This list comes first, since the other has a tombstone for each earlier reply.
        if head.kind == .group, seqs.count > limit {
            let roots = try view.seqs(
                in: 0..<head.seq, keyed: { KeySchema.followed(conversation, user, $0) },
                limit: limit + 1)
            if roots.count <= min(Self.few, limit) { return (roots, true) }
            if roots.count <= limit { followed = roots }
        }
        var active: [EntrySequence] = []
        let activeMax = followed?.count ?? limit
        try view.scan(
            seqs, keyed: { KeySchema.activeThread(conversation, at: $0) }, isReversed: true
        ) { (_, root: EntrySequence) in
            active.append(root)
            return active.count <= activeMax
        }
        if active.count <= activeMax { return (active, true) }
        return (followed ?? active, followed != nil)
    }

    // MARK: Settling

    /// How far ``MarkRow/settled`` can move: up to the first hidden reply that counts, and at most
    /// to the read mark. If that reply is too hard to find, it moves a part of the way.
    func settled() throws -> EntrySequence {
        var rest = above(marks.settled).clamped(to: 0..<marks.read + 1)
        // Usually the reply is near. One that stays unread must not make each call list threads.
        if try pass(&rest, count: Self.few) != nil || rest.isEmpty { return rest.lowerBound - 1 }
        let followed = try followedThreads(countsReplies: false)
        guard followed.isComplete else {
            _ = try pass(&rest, count: looksMax)
            return rest.lowerBound - 1
        }
        rest = rest.clamped(to: 0..<(followed.found.map(\.first).min() ?? .max))
        if rest.isEmpty { return rest.lowerBound - 1 }
        let named = try mentions(in: rest, .threads, count: 1)
        return (named.found.first?.seq ?? named.rest.lowerBound) - 1
    }

    /// Takes up to `count` hidden replies that do not count off the start of a range. If it stops
    /// at one that does, it returns that reply's root.
    private func pass(_ rest: inout Range<EntrySequence>, count: Int) throws -> EntrySequence? {
        let count = min(count, rest.count)
        guard count > 0 else { return nil }
        let runs = try ReplyRuns(view, conversation)?.runs(
            in: rest, isReversed: false, limit: count)
        var seqs: [EntrySequence] = []
        for run in runs ?? [] { seqs += run.seqs.clamped(to: rest).prefix(count - seqs.count) }
        try view.prefetch(seqs, rootIfCounted)
        for seq in seqs {
            guard let root = try rootIfCounted(seq) else { continue }
            rest = seq..<rest.upperBound
            return root
        }
        let next = seqs.count == count ? seqs[count - 1] + 1 : rest.upperBound
        rest = next..<rest.upperBound
        return nil
    }

    private func rootIfCounted(_ seq: EntrySequence) throws -> EntrySequence? {
        guard let root = try view.entry(conversation, seq)?.entry.body.thread?.root else {
            return nil
        }
        let mark = try mark(in: root)
        guard seq > read(mark) else { return nil }
        let isFollowed = try seq > mark.followsAfter ?? .max && isNews(seq, in: root)
        return try isFollowed || isMentioned(at: seq) ? root : nil
    }
}
