import ChatModel

/// What a member has left unread below their read mark: either threads or mentions.
///
/// A single seq below which all is read would stay at the first reply that they ignore, and each
/// count would walk over all that they have read since. So ``settled`` moves past such a reply and
/// lists it. It stops only when the list is full, and then the list alone fills a count.
struct Backlog: Equatable {
    static let leftMax: Int = Int(ThreadView.countMax)

    /// Up to here nothing counts but what is in ``left``, so no walk looks below it.
    var settled: EntrySequence
    /// Readers check these again, since they may have been erased. Mentions ascend.
    var left: [EntrySequence] = []
}

/// The work that one mark spends on a backlog, while the shard's sends wait. These numbers decide
/// what is stored, so only a new level may change them.
struct SettlingBounds {
    /// A backlog stays so many entries behind, which spares most marks any search.
    var lagMin: UInt64 = 64
    var looksMax: Int = 256
    /// A thread that begins with more replies that do not count is listed, and left to readers.
    var skipsMax: Int = 64
    /// A scan of threads also pays for a tombstone at each earlier reply.
    var entriesMax: Int = 4_096
    var leftMax: Int = Backlog.leftMax
}

extension Unread {
    /// The member's marks for threads, with each backlog a bounded step nearer to the read mark.
    ///
    /// - Parameter rechecks: something that is listed may have been read.
    func settledThreads(rechecks: Bool, _ bounds: SettlingBounds = SettlingBounds()) throws
        -> MarkRow.Threads?
    {
        guard var threads = marks.threads else { return nil }
        func isUnread(_ root: EntrySequence) throws -> Bool {
            try followedReplies(in: root, upTo: 1, skipsMax: bounds.skipsMax).count > 0
        }
        func unsettled(_ backlog: Backlog) -> Range<EntrySequence>? {
            let isDue =
                backlog.left.count < bounds.leftMax && marks.read - backlog.settled >= bounds.lagMin
            return isDue ? (backlog.settled + 1)..<(marks.read + 1) : nil
        }
        if rechecks {
            threads.followed.left = try threads.followed.left.filter(isUnread)
            threads.mentions.left = try threads.mentions.left.filter(isMentioned)
        }
        // What has expired must not keep a list full.
        if threads.followed.left.count == bounds.leftMax {
            try threads.followed.left.trimPrefix { try !isUnread($0) }
        }
        if threads.mentions.left.count == bounds.leftMax {
            try threads.mentions.left.trimPrefix { try !isMentioned(at: $0) }
        }
        if let seqs = unsettled(threads.followed)?.prefix(bounds.entriesMax) {
            var (left, settled, looks) = (threads.followed.left, seqs.upperBound - 1, 0)
            try view.scan(seqs, keyed: { KeySchema.activeThread(conversation, at: $0) }) {
                (seq, root: EntrySequence) in
                if !left.contains(root), try isUnread(root) { left.append(root) }
                looks += 1
                if looks < bounds.looksMax, left.count < bounds.leftMax { return true }
                settled = seq
                return false
            }
            threads.followed = Backlog(settled: settled, left: left)
        }
        if let seqs = unsettled(threads.mentions) {
            let room = bounds.leftMax - threads.mentions.left.count
            let walk = try walkMentions(in: seqs, .threads, count: room, looksMax: bounds.looksMax)
            threads.mentions.settled = walk.rest.lowerBound - 1
            threads.mentions.left += walk.found.map(\.seq)
        }
        return threads
    }

    /// The read mark, or the seq before the first hidden reply that counts if that is lower. It
    /// looks at all unread threads.
    func readWithThreads() throws -> EntrySequence {
        guard marks.threads != nil else { return marks.read }
        let followed = try followedThreads(countsReplies: false).map(\.first)
        let named = try mentions(in: 0..<marks.read + 1, .threads, count: 1).map(\.seq)
        return min(marks.read, ((followed + named).min() ?? .max) - 1)
    }
}
