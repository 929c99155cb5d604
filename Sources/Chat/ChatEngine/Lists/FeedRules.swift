import Bytes
import ChatModel
import LSMTree

/// The users' lists of conversations, and the work that fills them.
struct FeedRules: Rules {
    let applier: Applier

    /// Notes in a user's list that they joined or left, unless the list has heard of the change.
    func touchFeed(_ user: UserID, _ touch: FeedTouch) throws {
        let key = KeySchema.feed(user, touch.conversation)
        let before: FeedRow? = try rows.row(.feeds, key)
        if let before, touch.change <= before.change { return }
        let after = FeedRow(
            head: touch.head, m: touch.m, change: touch.change, leftSeq: touch.leftSeq,
            turn: applier.takeTurn(for: user))
        if old.writesFeeds {
            try applier.moveToEndOfFeed(user, touch, from: before, to: after)
        } else {
            rows.put(.feeds, key, after)
        }
        applier.events.append(.listed(user: user, touch.conversation, head: touch.head))
    }

    /// Deletes the dirty marks that were worked off; those of later changes stay.
    func clearWork(
        _ conversation: ConversationID, _ work: WorkKind, change: UInt64
    ) throws {
        var done: [[UInt8]] = []
        try FeedRules.visitWork(rows, conversation, work) { key, value in
            if value <= change { done.append(key) }
        }
        for key in done { rows.delete(.work, key) }
    }

    /// Visits a conversation's dirty marks: that for all members, then those of single users.
    ///
    /// Level 1 writes and deletes the first with every change: it is looked up as a point, since a
    /// scan would walk over all its former versions.
    static func visitWork(
        _ view: some RowView,
        _ conversation: ConversationID, _ kind: WorkKind,
        _ body: (_ key: [UInt8], _ change: UInt64) throws -> Void
    ) throws {
        let key = KeySchema.work(conversation, kind)
        if let change: UInt64 = try view.row(.work, key) { try body(key, change) }
        guard let upper = OrderedKey.successor(ofPrefix: key) else { return }
        try view.scan(.work, from: key + [0], to: upper, isReversed: false) { found, value in
            let change: UInt64 = try view.row(.work, found, value: value)
            try body([UInt8](found), change)
            return true
        }
    }
}
