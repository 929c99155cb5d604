import ChatModel
import Testing

@testable import ChatEngine

extension World {
    /// Makes many changes in few batches, and gives their seqs.
    @discardableResult
    mutating func submit(
        _ count: Int, in conversation: ConversationID, _ make: (Int) -> (UserID, MessageChange)
    ) throws -> [EntrySequence] {
        var seqs: [EntrySequence] = []
        for start in stride(from: 0, to: count, by: 250) {
            let commands = (start..<min(count, start + 250)).map { number -> Command in
                let (user, change) = make(number)
                let author = Author(user: user, cid: Make.cid(nowMs + UInt64(number - start)))
                return .message(in: conversation, peer: nil, by: author, change)
            }
            nowMs += 250
            let batch = CommandBatch(stampMs: nowMs, level: level, commands)
            let applied = try engine.apply(batch, view: rows)
            rows.apply(applied.batch)
            for case .sent(let sent) in applied.results { seqs.append(sent.seq) }
        }
        try #require(seqs.count == count)
        return seqs
    }

    /// Marks each of these threads as read.
    mutating func read(
        threads roots: ArraySlice<EntrySequence>, by user: UserID, in room: ConversationID
    ) throws {
        for start in stride(from: roots.startIndex, to: roots.endIndex, by: 50) {
            let commands = roots[start...].prefix(50).map { root -> Command in
                .markPart(
                    conversation: room, user: user, .thread(root, read: .max, isFollowing: nil))
            }
            _ = try run(commands)
        }
    }

    /// The rows that a question reads.
    func rowsRead(by question: (ChatQueries<CountedRows>) throws -> Void) rethrows -> Int {
        let ask = ChatQueries(CountedRows(rows), limits: limits, shards: ShardMap(only: 3))
        try question(ask)
        return ask.view.count
    }

    /// Sets a mark, and gives the rows that this has read.
    mutating func rowsRead(marking change: MarkChange, by user: UserID, in room: ConversationID)
        throws -> Int
    {
        var cold = ChatEngine(shard: engine.shard, limits: limits)
        let view = CountedRows(rows)
        let command = Command.markPart(conversation: room, user: user, change)
        _ = try cold.apply(CommandBatch(stampMs: nowMs, level: level, [command]), view: view)
        try #require(try run(command) == .done)
        return view.count
    }

    /// Stores what a mark with other bounds would have settled.
    mutating func settle(for user: UserID, in room: ConversationID, _ bounds: SettlingBounds) throws
    {
        guard let (head, member) = try rows.place(of: user, in: room), member.left == nil else {
            return
        }
        var marks = try rows.marks(room, user, member)
        let unread = Unread(of: user, in: room, head, marks, rows)
        guard let threads = try unread.settledThreads(rechecks: true, bounds) else { return }
        marks.threads = threads
        rows.put(.conversations, KeySchema.marks(room, user), marks.encoded())
        engine = ChatEngine(shard: engine.shard, limits: limits)
    }

    /// The seq up to which a member has read all that counts, and their marks.
    func readWithThreads(by user: UserID, in room: ConversationID) throws
        -> (seq: EntrySequence, marks: MarkRow)?
    {
        guard let (head, member) = try rows.place(of: user, in: room), member.left == nil else {
            return nil
        }
        let marks = try rows.marks(room, user, member)
        return (try Unread(of: user, in: room, head, marks, rows).readWithThreads(), marks)
    }

    /// The entries of all pages with a filter, ascending.
    func walk(
        _ room: ConversationID, as user: UserID, _ filter: EntryFilter, isReversed: Bool, limit: Int
    ) throws -> [Entry] {
        var (all, anchor): ([Entry], PageAnchor) = ([], isReversed ? .newest : .after(0))
        while let page = try ask.page(
            of: room, asker: user, anchor: anchor, limit: limit, filter: filter)
        {
            all = isReversed ? page.entries + all : all + page.entries
            guard page.hasMore else { break }
            let covered = try #require(page.covered)
            anchor = isReversed ? .before(covered.lowerBound) : .after(covered.upperBound)
        }
        return all
    }
}

extension MessageChange {
    static func text(naming users: [UserID] = []) -> Self {
        .send(MessageContent(text: "x", mentions: users))
    }

    static func reply(to root: EntrySequence, naming users: [UserID] = [], also: Bool = false)
        -> Self
    {
        let link = ThreadLink(root: root, isAlsoInConversation: also)
        return .send(MessageContent(text: "x", mentions: users, thread: link))
    }

    /// Adds a reaction for an even `number`, and removes it for an odd one.
    static func toggle(_ target: EntrySequence, _ number: Int) -> Self {
        .annotate(target, .reaction("👍", isRemoved: number % 2 == 1))
    }
}
