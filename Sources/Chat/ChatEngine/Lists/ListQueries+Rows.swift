import Bytes
import ChatModel
import LSMTree

/// What the user's own shard has heard of one conversation in their list.
struct ListRow {
    /// The turn in which the user's shard heard of it last; 0 if it has not, or did so at level 1.
    var turn: Turn = 0
    var hasLeft = false
}

/// Which conversations are in a user's list.
///
/// The user's shard hears of a join some time after it was acknowledged. So the join itself writes
/// to ``ShardTable/joined`` in the conversation's shard, and readers merge both. That row is never
/// deleted, because a node could apply the deletion before it applies the user's row.
extension ListQueries {
    /// Others can add a user to any number of groups, so a question looks at no more than these.
    static var listMax: Int { 50_000 }

    /// Visits the conversations in ``scope`` that a user belongs or belonged to, ascending by id.
    func scanList(
        of user: UserID, after last: ConversationID? = nil, limit: Int = listMax,
        _ body: (ConversationID, ListRow) throws -> Bool
    ) throws {
        let owners = shards.owners(of: .conversations).filter { chat.scope?.contains($0) ?? true }
        try chat.prefetch(owners.filter { !chat.isLocal($0) }) {
            var reader = JoinedReader(user, in: [$0], of: shards, after: last, limit: limit)
            return try reader.next(upTo: nil, in: view)
        }
        var joined = JoinedReader(user, in: owners, of: shards, after: last, limit: limit)
        var left = limit
        func visit(_ conversation: ConversationID, _ row: ListRow) throws {
            left = try body(conversation, row) ? left - 1 : 0
        }
        try FeedRow.scan(view, of: user, after: last) { conversation, row in
            while left > 0, let next = try joined.next(upTo: conversation, in: view) {
                if next != conversation { try visit(next, ListRow()) }
            }
            if left > 0, chat.isInScope(conversation) {
                try visit(conversation, ListRow(turn: row.turn, hasLeft: row.leftSeq != nil))
            }
            return left > 0
        }
        while left > 0, let next = try joined.next(upTo: nil, in: view) {
            try visit(next, ListRow())
        }
    }
}

/// Reads a user's rows of ``ShardTable/joined`` in order, a page at a time.
private struct JoinedReader {
    private let pageMax: Int
    private let user: UserID
    private let map: ShardMap
    private var shards: ArraySlice<UInt32>
    private var last: ConversationID?
    private var page: ArraySlice<ConversationID> = []

    init(
        _ user: UserID, in owners: [UInt32], of map: ShardMap, after last: ConversationID?,
        limit: Int
    ) {
        pageMax = min(max(limit, 1), 256)
        (self.user, self.map, self.last) = (user, map, last)
        shards = owners[...]
    }

    /// Takes the next conversation, unless it lies above `end`.
    mutating func next(upTo end: ConversationID?, in view: some RowView) throws -> ConversationID? {
        while page.isEmpty, let shard = shards.first {
            var found: [ConversationID] = []
            for prefix in map.tablePrefixes(of: shard) {
                let rows: [TableRow<ConversationKindTag>] = try view.rows(
                    from: ShardTable.joined.key(user.bytes + (last?.bytes ?? []) + [0], in: prefix),
                    to: ShardTable.joined.key(
                        user.bytes + repeatElement(0xFF, count: 17), in: prefix),
                    limit: pageMax)
                found += rows.map(\.id)
            }
            page = found.sorted().prefix(pageMax)
            last = page.last ?? last
            if page.count < pageMax { shards.removeFirst() }
        }
        guard let first = page.first, first <= end ?? first else { return nil }
        return page.removeFirst()
    }
}

extension FeedRow {
    /// Visits the rows of a list in the user's own shard, ascending by conversation.
    static func scan(
        _ view: some RowView,
        of user: UserID, after last: ConversationID? = nil,
        _ body: (ConversationID, FeedRow) throws -> Bool
    ) throws {
        let prefix = KeySchema.list(user)
        guard let upper = OrderedKey.successor(ofPrefix: prefix) else { return }
        let lower = last.map { KeySchema.feed(user, $0) + [0] } ?? prefix
        try view.scan(.feeds, from: lower, to: upper, isReversed: false) { key, value in
            guard let conversation = ConversationID(bytes: key.dropFirst(prefix.count)) else {
                throw EngineError.corruptRow(
                    keyspace: Keyspace.feeds.rawValue, key: [UInt8](key), found: "a key's length")
            }
            return try body(conversation, try view.row(.feeds, key, value: value))
        }
    }
}
