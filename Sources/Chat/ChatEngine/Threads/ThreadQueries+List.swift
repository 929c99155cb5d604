package import ChatModel
import LSMTree

/// The threads of a conversation, by their newest replies.
extension ThreadQueries {
    /// A thread, and the seq under which the index has it: that of its newest reply, erased or not.
    private typealias Place = (seq: EntrySequence, root: EntrySequence)

    /// So many followed threads are sorted. Of a member who follows more, the index is filtered.
    private static var sortedMax: Int { 256 }
    /// One page filters so many threads. Then it ends early.
    private static var looksMax: Int { 1_024 }

    /// The threads whose newest reply lies before a seq, newest first, with their roots and newest
    /// replies. Nil for strangers. Those who left get none, since the order would tell them what
    /// has happened since.
    package func list(
        in conversation: ConversationID, asker: UserID, before: EntrySequence? = nil,
        limit: Int? = nil, areFollowed: Bool = false
    ) throws -> PageView? {
        guard let reader = try Reader(asker, in: conversation, view) else { return nil }
        let end = max(1, min(before ?? .max, reader.sight.last + 1))
        let parts = reader.sight.hasLeft ? [] : reader.sight.stretches.parts(of: 1..<end)
        let count = chat.clamp(limit)
        var (places, next) =
            try areFollowed
            ? followed(in: parts, count: count, reader) : active(in: parts, count: count, reader)
        if places.count > count { next = places.removeLast().seq + 1 }

        var threads = try threads(of: places.map(\.root), reader)
        var entries = try rootsAndNewestReplies(of: threads, reader)
        while threads.count > 1, entries.reduce(0, { $0 + $1.estimatedBytes }) > Limits.pageBytesMax
        {
            threads.removeLast(threads.count / 2)
            next = places.first { $0.root == threads.last?.root }?.seq
            let kept = Set(threads.flatMap { [$0.root, $0.lastSeq] })
            entries.removeAll { !kept.contains($0.seq) }
        }
        var page = PageView(
            conversation: conversation, entries: entries, hasMore: next != nil,
            hasMoreBefore: next != nil, hasMoreAfter: false, floor: reader.sight.floor)
        page.threads = threads
        page.covered = end > 1 ? (next ?? 1)...(end - 1) : nil
        return page
    }

    /// The first `count` places and one more, or fewer and the seq before which the walk goes on.
    private func active(
        in parts: [Range<EntrySequence>], count: Int, _ reader: Reader<View>,
        where isWanted: (_ root: EntrySequence) throws -> Bool = { _ in true }
    ) throws -> (places: [Place], next: EntrySequence?) {
        let conversation = reader.sight.conversation
        var (places, looks, size) = ([Place](), 0, count + 1)
        for var part in parts.reversed() {
            while !part.isEmpty {
                var batch: [Place] = []
                try view.scan(
                    part, keyed: { KeySchema.activeThread(conversation, at: $0) }, isReversed: true
                ) { (seq, root: EntrySequence) in
                    batch.append((seq, root))
                    return batch.count < size
                }
                try chat.prefetch(in: conversation, batch.map(\.root), isWanted)
                places += try batch.filter { try isWanted($0.root) }
                if places.count > count { return (Array(places.prefix(count + 1)), nil) }
                guard batch.count == size, let last = batch.last else { break }
                looks += size
                if looks >= Self.looksMax { return (places, last.seq) }
                (part, size) = (part.lowerBound..<last.seq, min(2 * size, Self.looksMax - looks))
            }
        }
        return (places, nil)
    }

    /// The same among the threads that the reader follows.
    private func followed(in parts: [Range<EntrySequence>], count: Int, _ reader: Reader<View>)
        throws -> (places: [Place], next: EntrySequence?)
    {
        let (conversation, user, kind) = (reader.sight.conversation, reader.user, reader.head.kind)
        let roots = try view.seqs(
            in: 0..<reader.head.seq, keyed: { KeySchema.followed(conversation, user, $0) },
            limit: Self.sortedMax + 1)
        // In a direct conversation, people follow threads for which they have no row.
        guard kind == .group, roots.count <= Self.sortedMax else {
            return try active(in: parts, count: count, reader) {
                try ThreadMarkRow.read(view, of: user, inThread: $0, conversation, kind)
                    .followsAfter != nil
            }
        }
        try chat.prefetch(in: conversation, roots) { try view.thread($0, in: conversation) }
        let all: [Place] = try roots.map {
            (try view.thread($0, in: conversation)?.lastSeq ?? 0, $0)
        }
        let places = all.filter { place in parts.contains { $0.contains(place.seq) } }
        return (Array(places.sorted { $0.seq > $1.seq }.prefix(count + 1)), nil)
    }
}
