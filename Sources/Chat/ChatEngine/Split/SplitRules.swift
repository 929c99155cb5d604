import Bytes
import ChatModel
import LSMTree

/// Splits. Rows with a slot in their key stay where they are, and only those of the
/// ``ShardTable``s move. See docs/engine/replication.md.
///
/// The child's log begins at the index of the command that finishes the split. Nodes apply the logs
/// of different shards in any order, and one that was away may miss a split altogether. These rules
/// make that safe:
///
/// - The parent refuses a late command for the child's slots, and `CommandRouter` sends it to the
///   child, before the same user's next command.
/// - The child starts only once a durable cut names it, or a crash could make the node forget that
///   it has voted. A mark in the manifest proves that the cut was durable, and a log with an
///   unknown child counts as corrupt.
/// - After each read barrier, the node checks again which shard owns the slots. Otherwise a read
///   could wait for the parent, and then read the rows of a child that is not current.
/// - A snapshot names the shard's splits, and covers only the slots that the shard still owns. The
///   rows of a child that has committed nothing are sent with its parent's snapshot.
/// - A lagging node keeps its rows in the slots that the parent has given away. Read barriers hide
///   them until the child is fetched, and other readers would take absent rows for deleted ones.
/// - A feed position that lacks the child gives it the parent's turn, but at most that of the
///   split.
/// - A file that waits for its deletion without a time for the child gets new times.
/// - Users' shares of the file quota do not move. Only their sum over all shards is ever read.
struct SplitRules: Rules {
    let applier: Applier

    /// One command looks at so many rows.
    private static var movedRowsMax: Int { 1_000 }

    /// Refuses a slot that this shard has given away, and has the table rows of a slot that it is
    /// giving away written under the child's prefix.
    func admit(_ slot: Slot) throws {
        rows.tableHeir = applier.splits.unfinished.flatMap {
            $0.takes(slot) ? UInt16($0.child) : nil
        }
        #if PlantedBugs
            if PlantedBug.writeBehindSplit.isOn { return }
        #endif
        if hasGivenAway(slot) { throw ServiceError.slotMoved }
    }

    func holdsAccount(of user: UserID) -> Bool {
        applier.accountSlots?.contains(user.slot) == true && !hasGivenAway(user.slot)
    }

    private func hasGivenAway(_ slot: Slot) -> Bool {
        applier.splits.splits.contains { $0.isFinished && $0.takes(slot) }
    }

    func perform(_ step: Split.Step, of split: Split) throws {
        let isNew = !split.isFinished && split.child > applier.splits.splits.last?.child ?? 0
        switch step {
        case .reserve where isNew: applier.splits.splits = [split]
        case .begin where isNew && split.parent == shard && applier.splits.unfinished == nil:
            applier.splits = SplitsRow(splits: applier.splits.splits + [split], cursor: [])
        case .moveRows where applier.splits.unfinished == split: try moveRows(of: split)
        case .finish where applier.splits.unfinished == split && applier.splits.cursor == nil:
            try finish(split)
        default: throw ServiceError(.conflict, "another split or step has come first: try again")
        }
        rows.put(.meta, ShardTable.splits.key(in: shard), applier.splits)
        if step == .begin || step != .reserve && applier.splits.cursor == nil {
            applier.hasSplitNews = true
        }
    }

    private func moveRows(of split: Split) throws {
        guard let cursor = applier.splits.cursor else { return }
        var found: [(key: [UInt8], value: [UInt8])] = []
        try rows.scan(
            .meta, from: KeySchema.stamp(shard: shard).prefix(KeySchema.partitionBytes) + cursor,
            to: KeySchema.bounds(shard: shard).upper, isReversed: false
        ) { key, value in
            found.append(([UInt8](key), [UInt8](value)))
            return found.count <= Self.movedRowsMax
        }
        applier.splits.cursor = found.dropFirst(Self.movedRowsMax).first.map {
            Array($0.key.dropFirst(KeySchema.partitionBytes))
        }
        for (key, value) in found.prefix(Self.movedRowsMax) {
            guard let slot = ShardTable.slot(of: key, value: value), split.takes(slot) else {
                continue
            }
            rows.delete(.meta, key)
            rows.put(.meta, ShardTable.key(key, movedTo: UInt16(split.child)), value)
        }
    }

    /// The child inherits level, times, turn and, with conversations, the push cursor. An
    /// unfinished search for earlier mentions begins anew there.
    private func finish(_ split: Split) throws {
        let child = UInt16(split.child)
        var stamp = try rows.row(.meta, KeySchema.stamp(shard: shard)) ?? StampRow()
        stamp.turn = applier.turn
        rows.put(.meta, KeySchema.stamp(shard: child), stamp)
        applier.splits.splits[applier.splits.splits.count - 1].turn = applier.turn
        if split.isByKind { return }
        if let cursor = try rows.get(.meta, ShardTable.pushCursor.key(in: shard)) {
            rows.put(.meta, ShardTable.pushCursor.key(in: child), cursor)
        }
        if try MentionRow.mentionCursor(rows, of: shard) == .end {
            rows.put(.meta, ShardTable.mentionCursor.key(in: child), MentionCursor.end)
        }
    }
}
