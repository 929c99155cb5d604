import ChatModel
import LSMTree

/// Level 1 wrote every change of a small conversation into each member's feed, and kept the feed in
/// order. Nothing reads that order, but a log of level 1 must give the same rows as ever.
extension Applier {
    /// Whether a change leaves a dirty mark for all members.
    func feedsAll(_ head: HeadRow) -> Bool { old.writesFeeds && head.isSmall(limits) }

    func moveToEndOfFeed(
        _ user: UserID, _ touch: FeedTouch, from before: FeedRow?, to row: FeedRow
    ) throws {
        let conversation = touch.conversation
        var after = row
        after.position = (try rows.row(.feeds, KeySchema.feedHead(user), UInt64.self) ?? 0) + 1
        after.isLarge = touch.isLarge && touch.leftSeq == nil
        if let before {
            rows.delete(.feeds, KeySchema.feedIndex(user, before.position, conversation))
        }
        rows.put(.feeds, KeySchema.feed(user, conversation), after)
        if after.isLarge != before?.isLarge ?? false {
            let key = KeySchema.largeIndex(user, conversation)
            if after.isLarge { rows.put(.feeds, key, []) } else { rows.delete(.feeds, key) }
        }
        rows.put(.feeds, KeySchema.feedIndex(user, after.position, conversation), [])
        rows.put(.feeds, KeySchema.feedHead(user), after.position)
    }
}
