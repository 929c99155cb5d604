import ChatModel
import LSMTree

/// The unread replies that count in a thread, and not in the conversation.
struct UnreadReplies {
    let root: EntrySequence
    var count: UInt64 = 0
    var first: EntrySequence = .max
}

extension Unread {
    /// The threads that are listed at first: enough to fill a count.
    private static var firstThreadsMax: Int { 128 }
    /// So few threads are looked at without asking whether there is a shorter way.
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
        // Only hidden replies count for those who do not follow, however many others there are.
        if mark.followsAfter == nil, thread.replyCount >= ThreadView.countMax,
            try ReplyRuns(view, conversation)?.hasAny(after: read(mark), upTo: thread.lastSeq)
                != true
        {
            return 0
        }
        return try replies(in: thread.root, mark, upTo: ThreadView.countMax).count
    }

    /// The followed threads that have unread replies.
    ///
    /// - Parameters:
    ///   - countsReplies: the walk ends once the count is full. Otherwise it finds only the first
    ///     unread reply of each thread.
    ///   - newest: the walk may end once it has more than so many of the most recently active ones.
    func followedThreads(countsReplies: Bool, newest: Int = .max) throws -> [UnreadReplies] {
        var (found, seen): ([UnreadReplies], Set<EntrySequence>) = ([], [])
        var (listed, areAll, limit) = (marks.followed.left, false, Self.firstThreadsMax)
        var replyCount: UInt64 = 0
        func find(_ root: EntrySequence) throws -> UnreadReplies {
            try followedReplies(in: root, upTo: countsReplies ? ThreadView.countMax : 1)
        }
        while true {
            let roots = listed.filter { seen.insert($0).inserted }
            try view.prefetch(roots, find)
            for root in roots {
                let replies = try find(root)
                if replies.count > 0 { found.append(replies) }
                replyCount += replies.count
                if countsReplies, replyCount >= ThreadView.countMax { return found }
            }
            if areAll || found.count - marks.followed.left.count > newest { return found }
            (listed, areAll) = try candidates(limit: limit)
            limit *= 8
        }
    }

    /// The roots of the threads that count, because they are followed or mention the member. Of
    /// many, it has at least the `newest` and one more.
    func roots(newest: Int) throws -> Set<EntrySequence> {
        let followed = try followedThreads(countsReplies: false, newest: newest)
        let named = try mentions(in: 0..<EntrySequence.max, .threads, count: .max)
        return Set(followed.map(\.root) + named.compactMap(\.row.hiddenIn))
    }

    /// Counts up to `count` replies, and none unless the member follows. A walk that has passed
    /// over `skipsMax` replies counts the next, whatever it is.
    func followedReplies(in root: EntrySequence, upTo count: UInt64, skipsMax: Int = .max) throws
        -> UnreadReplies
    {
        let mark = try mark(in: root)
        guard mark.followsAfter != nil else { return UnreadReplies(root: root) }
        return try replies(in: root, mark, upTo: count, skipsMax: skipsMax)
    }

    private func replies(
        in root: EntrySequence, _ mark: ThreadMarkRow, upTo count: UInt64, skipsMax: Int = .max
    ) throws
        -> UnreadReplies
    {
        var (replies, skips) = (UnreadReplies(root: root), 0)
        let seqs = above(max(read(mark), mark.followsAfter ?? 0))
        try view.scanReplies(to: root, in: conversation, [seqs]) { seq, row in
            let isHere = !row.isAlsoInConversation || (mark.followsAfter != nil && seq > marks.read)
            guard isHere && isNews(row) || skips == skipsMax else {
                skips += 1
                return true
            }
            (replies.count, replies.first) = (replies.count + 1, min(replies.first, seq))
            return replies.count < count
        }
        return replies
    }

    /// The threads with a reply above what is settled, or those that the member follows, whichever
    /// are fewer. If both are more than `limit`, it lists the most recently active ones.
    private func candidates(limit: Int) throws -> (roots: [EntrySequence], areAll: Bool) {
        let seqs = above(marks.followed.settled)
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
}
