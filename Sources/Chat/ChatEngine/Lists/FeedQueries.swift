package import ChatModel
import LSMTree

/// A user's feed: what changed. Nobody writes it. The rows of the conversations in the user's list
/// say in which turn of their shard they changed last, and a position says which turns are known.
package struct FeedQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// One part of the changes looks at so many conversations.
    private static var visitsMax: Int { 10_000 }

    /// Where the rows stand.
    package func feedPosition() throws -> FeedPosition {
        try shards.dataShards.reduce(into: .start) {
            $0.set(try turn(of: UInt16($1)), of: $1, in: shards)
        }
    }

    /// The turn of a shard.
    package func turn(of shard: UInt16) throws -> Turn {
        try view.row(.meta, KeySchema.stamp(shard: shard), StampRow.self)?.turn ?? 0
    }

    /// The next of a user's conversations after `last` that changed above a position, ascending by
    /// id. Ask again with the same position until the answer is complete.
    package func changes(
        for user: UserID, since: FeedPosition, after last: ConversationID? = nil
    ) throws -> FeedChanges {
        let known = since.turns(in: shards) ?? shards.dataShards.map { _ in 0 }
        let (parts, lacksShard) = try chat.gather(
            ChangesQuestion(
                user: user, last: last, ownTurn: known[shards.place(of: user.slot)],
                known: zip(shards.dataShards, known).map(ChangesQuestion.ShardTurn.init)))
        // A source reads the accounts behind a later barrier, so this node's turns are the lowest.
        var (position, told) = (FeedPosition.start, parts.flatMap(\.turns))
        told += try shards.dataShards.filter { shards.soleKind(of: $0) == .accounts }.map {
            ChangesQuestion.ShardTurn(shard: $0, turn: try turn(of: UInt16($0)))
        }
        for (shard, known) in zip(shards.dataShards, known) {
            guard let now = told.first(where: { $0.shard == shard })?.turn else { continue }
            // A position that these rows never had counts as the start.
            if known > now { return try changes(for: user, since: .start, after: last) }
            position.set(now, of: shard, in: shards)
        }
        var end = parts.compactMap(\.last).min()
        let ids = parts.flatMap(\.changed).sorted().filter { $0 <= end ?? $0 }
        if ids.count > limits.changedMax { end = ids[limits.changedMax - 1] }
        let shown = try chat.collect(ids.prefix(limits.changedMax)) {
            try chat.changed($0, asker: user)
        }
        let isPartial = lacksShard || shown.isPartial
        var changes = FeedChanges(
            changed: shown.values, position: isPartial ? since : position, isComplete: end == nil,
            last: end)
        changes.isPartial = isPartial
        return changes
    }

    /// The next conversations in scope that have changed.
    func answer(_ question: ChangesQuestion) throws -> ChangesQuestion.Part {
        let user = question.user
        let turns = try shards.owners(of: .conversations).filter {
            chat.scope?.contains($0) ?? true
        }.map { ChangesQuestion.ShardTurn(shard: $0, turn: try turn(of: UInt16($0))) }
        let known = KnownTurns(question, now: turns, shards: shards)
        var (part, isComplete, visitsLeft) = (
            ChangesQuestion.Part(turns: turns), true, Self.visitsMax
        )
        try scanCandidates(of: user, after: question.last, known) { conversation, row in
            isComplete = part.changed.count < limits.changedMax && visitsLeft > 0
            guard isComplete else { return false }
            (part.last, visitsLeft) = (conversation, visitsLeft - 1)
            if try hasChanged(conversation, row, for: user, known),
                let (head, member) = try chat.place(of: user, in: conversation),
                chat.list.isListed(head, member)
            {
                part.changed.append(conversation)
            }
            return true
        }
        if isComplete { part.last = nil }
        return part
    }

    /// Visits a user's list, less the conversations that the cache knows to be unchanged.
    private func scanCandidates(
        of user: UserID, after last: ConversationID?, _ turns: KnownTurns,
        _ body: (ConversationID, ListRow) throws -> Bool
    ) throws {
        // A shard without a batch has no turn, so the cache cannot vouch for its part.
        guard let lists, !turns.now.contains(0) else {
            return try chat.list.scanList(of: user, after: last, limit: .max, body)
        }
        let list = try chat.list.currentList(of: user)
        lists.keep(list, of: user)
        let ownTurn = turns.turn(of: user.slot)
        guard list.count < ListQueries<View>.listMax, ownTurn > 0 else {
            return try chat.list.scanList(of: user, after: last, limit: .max, body)
        }
        for (index, part) in list.parts.enumerated() {
            guard let now = turns.now[index] else { continue }
            let difference = lists.difference(turns.known[index], now, in: shards.dataShards[index])
            for item in part.items
            where item.row.turn > ownTurn || difference.mayInclude(item.conversation) {
                if let last, item.conversation <= last { continue }
                guard try body(item.conversation, item.row) else { return }
            }
        }
    }

    /// The row in the list comes later than its cause, so it counts as a change of its own.
    private func hasChanged(
        _ conversation: ConversationID, _ row: ListRow, for user: UserID, _ known: KnownTurns
    ) throws -> Bool {
        if known.lacks(row.turn, of: user.slot) { return true }
        let slot = conversation.slot
        guard known.isBehind(in: slot) else { return false }
        // The user may have returned before the row has heard of it.
        if known.lacks(try view.head(conversation)?.turn ?? 0, of: slot),
            try !row.hasLeft || chat.isMember(user, of: conversation)
        {
            return true
        }
        let marks: MarkRow? = try view.row(.conversations, KeySchema.marks(conversation, user))
        return known.lacks(marks?.turn ?? 0, of: slot)
    }
}

/// A client's position beside that of the rows.
private struct KnownTurns {
    let known: [Turn]
    /// Nil for a shard that is out of scope.
    let now: [Turn?]
    private let ownTurn: Turn
    private let shards: ShardMap

    init(_ question: ChangesQuestion, now: [ChangesQuestion.ShardTurn], shards: ShardMap) {
        self.now = shards.dataShards.map { shard in now.first { $0.shard == shard }?.turn }
        known = shards.dataShards.map { shard in
            question.known.first { $0.shard == shard }?.turn ?? 0
        }
        (self.shards, ownTurn) = (shards, question.ownTurn)
    }

    /// The turn that the client knows of a slot's shard.
    func turn(of slot: Slot) -> Turn {
        slot.kind == .accounts ? ownTurn : known[shards.place(of: slot)]
    }

    /// Rows of level 1 have no turn, so whoever knows none of a shard lacks these too.
    func lacks(_ turn: Turn, of slot: Slot) -> Bool {
        let known = self.turn(of: slot)
        return known == 0 || turn > known
    }

    /// Whether anything in the slot's shard may be news.
    func isBehind(in slot: Slot) -> Bool { lacks(now[shards.place(of: slot)] ?? 0, of: slot) }
}
