package import ChatModel
import LSMTree

/// Threads, as far as one reader may see them.
package struct ThreadQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// The most threads in a list of unread ones.
    private static var listedThreadsMax: Int { 100 }

    /// A page of the replies in the thread of a root or a reply. Nil for strangers; throws if the
    /// asker can read nothing of the thread.
    package func thread(
        _ seq: EntrySequence, in conversation: ConversationID, asker: UserID,
        anchor: PageAnchor = .newest, limit: Int? = nil
    ) throws -> PageView? {
        guard let reader = try Reader(asker, in: conversation, view) else { return nil }
        let readable = reader.sight.stretches
        guard let root = try view.root(of: seq, in: conversation, readable) else {
            throw ServiceError(.notFound, "no such message")
        }
        let part = try SparsePage(anchor, upTo: reader.sight.last, count: chat.clamp(limit)) {
            seqs, isReversed, count in
            var found: [EntrySequence] = []
            try view.scanReplies(
                to: root, in: conversation, readable.parts(of: seqs), isReversed: isReversed
            ) { seq, _ in
                found.append(seq)
                return found.count < count
            }
            return found
        }
        var page = part.page(of: try chat.entries(in: part.spans, for: reader), reader.sight)
        page.root = try chat.entries(in: rootSpans([root], reader), for: reader).first
        page.threads = [try threads(of: [root], reader).first ?? ThreadView(root: root)]
        page.counts = try counts(of: reader)
        return page
    }

    /// The threads that count for the asker, newest first, with their roots and newest replies.
    package func unreadThreads(in conversation: ConversationID, asker: UserID) throws -> PageView? {
        guard let reader = try Reader(asker, in: conversation, view) else { return nil }
        let roots = try reader.unread()?.roots(newest: Self.listedThreadsMax) ?? []
        try chat.prefetch(in: conversation, roots.sorted()) {
            try view.thread($0, in: conversation)
        }
        let newest = try roots.sorted().map {
            (root: $0, seq: try view.thread($0, in: conversation)?.lastSeq ?? 0)
        }
        .sorted { $0.seq > $1.seq }.prefix(Self.listedThreadsMax)
        let threads = try threads(of: newest.map(\.root), reader).sorted { $0.lastSeq > $1.lastSeq }
        let hasMore = roots.count > newest.count
        var page = PageView(
            conversation: conversation,
            entries: try rootsAndNewestReplies(of: threads, reader),
            hasMore: hasMore, hasMoreBefore: hasMore, hasMoreAfter: false, floor: reader.sight.floor
        )
        (page.threads, page.counts) = (threads, try counts(of: reader))
        return page
    }

    /// The threads of those messages that have replies which the asker may read.
    package func threads(
        of roots: [EntrySequence], in conversation: ConversationID, asker: UserID
    ) throws -> [ThreadView] {
        try Reader(asker, in: conversation, view).map { try threads(of: roots, $0) } ?? []
    }

    /// The threads that some entries begin or belong to.
    func threads(among entries: [Entry], _ reader: Reader<View>) throws -> [ThreadView] {
        let roots = entries.filter(\.body.isMessage).map { $0.body.thread?.root ?? $0.seq }
        return try threads(of: Set(roots).sorted(), reader)
    }

    /// What a list shows of some threads, ascending.
    func rootsAndNewestReplies(of threads: [ThreadView], _ reader: Reader<View>) throws -> [Entry] {
        let spans =
            try rootSpans(threads.map(\.root), reader) + threads.map { $0.lastSeq...$0.lastSeq }
        return try chat.entries(in: spans.sorted { $0.lowerBound < $1.lowerBound }, for: reader)
    }

    func threads(of roots: [EntrySequence], _ reader: Reader<View>) throws -> [ThreadView] {
        let conversation = reader.sight.conversation
        guard try ReplyRuns(view, conversation) != nil else { return [] }
        let (unread, times) = (try reader.unread(), try chat.times(of: conversation, reader.head))
        // One walk usually finds the mentions of all threads.
        let mentions = try unread?.mentions(in: 0..<EntrySequence.max, .threads)
        func thread(_ root: EntrySequence) throws -> ThreadView? {
            guard var thread = try summary(of: root, reader.sight) else { return nil }
            thread.lastAtMs = times.shown(thread.lastAtMs, of: thread.lastSeq)
            guard let unread, let mentions else { return thread }
            let mark = try unread.mark(in: root)
            (thread.isFollowing, thread.read) = (mark.followsAfter != nil, unread.read(mark))
            thread.unread = try unread.replyCount(in: thread, mark)
            thread.unreadMentions =
                mentions.count < ThreadView.countMax
                ? UInt64(mentions.count { $0.row.hiddenIn == root })
                : try unread.mentionCount(in: thread)
            return thread
        }
        try chat.prefetch(in: conversation, roots, thread)
        return try roots.compactMap(thread)
    }

    /// The newest few replies tell all but their number.
    private func summary(of root: EntrySequence, _ sight: Sight) throws -> ThreadView? {
        guard let row = try view.thread(root, in: sight.conversation), root < row.lastSeq else {
            return nil
        }
        let seqs = (root + 1)..<(row.lastSeq + 1)
        let parts = sight.stretches.parts(of: seqs)
        var (thread, looked) = (ThreadView(root: root), 0)
        try view.scanReplies(to: root, in: sight.conversation, parts, isReversed: true) {
            seq, reply in
            if looked == 0 { (thread.lastSeq, thread.lastAtMs) = (seq, reply.atMs) }
            looked += 1
            if !thread.writers.contains(reply.sender) { thread.writers.append(reply.sender) }
            return looked < 20 && thread.writers.count < 3
        }
        guard looked > 0 else { return nil }
        func count(in ranges: [Range<EntrySequence>]) throws -> UInt64 {
            var count: UInt64 = 0
            try view.scanReplies(to: root, in: sight.conversation, ranges) { _, _ in
                count += 1
                return count < ThreadView.countMax
            }
            return count
        }
        // The row has the number of all replies, so it will do to count those out of sight.
        let holes = zip(
            [seqs.lowerBound] + parts.map(\.upperBound), parts.map(\.lowerBound) + [seqs.upperBound]
        )
        let unseen = try count(in: holes.map { $0..<$1 })
        thread.replyCount =
            unseen < ThreadView.countMax
            ? row.replyCount - min(unseen, row.replyCount) : try count(in: parts)
        return thread
    }

    /// The roots that the reader may read, and that have not expired.
    private func rootSpans(_ roots: [EntrySequence], _ reader: Reader<View>) throws -> [ClosedRange<
        EntrySequence
    >] {
        let expiredSeq = try RetentionRow.read(view, reader.sight.conversation).textSeq
        return roots.filter { $0 > expiredSeq && reader.sight.stretches.contains($0) }.map {
            $0...$0
        }
    }

    private func counts(of reader: Reader<View>) throws -> ThreadCounts? {
        guard let unread = try reader.unread() else { return nil }
        let found = try unread.counts()
        var counts = ThreadCounts()
        (counts.unread, counts.unreadMentions) = (found.messages, found.mentions)
        counts.read = unread.read(ThreadMarkRow())
        return found.threads ?? counts
    }
}
