package import ChatModel
import LSMTree

/// What old levels have left undone. Commands make up for it while the node serves.
package struct OldDataQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// Accounts of level 1 that the directory lacks, among a bounded number of rows
    /// from the key `first` on; and the key at which to go on, if any.
    package func unlistedUsers(
        slots: ClosedRange<Slot>, from first: [UInt8]?
    ) throws -> (users: [UserID], next: [UInt8]?) {
        let bounds = KeySchema.bounds(slots: slots)
        var users: [UserID] = []
        var next: [UInt8]?
        var left = 4_096
        try view.scan(.accounts, from: first ?? bounds.lower, to: bounds.upper, isReversed: false) {
            key, value in
            left -= 1
            guard left > 0, users.count < ChoreQueries<View>.choresMax else {
                next = [UInt8](key)
                return false
            }
            guard let user = UserID(bytes: key.dropFirst(2).prefix(16)),
                key.elementsEqual(KeySchema.profile(user))
            else { return true }
            let profile: ProfileRow = try view.row(.accounts, key, value: value)
            let listed = ShardTable.usernames.key(
                Array(profile.name.utf8) + [0] + user.bytes, in: chat.shard(user.slot))
            if !profile.name.isEmpty, try view.get(.meta, listed) == nil { users.append(user) }
            return true
        }
        return (users, next)
    }

    /// Levels 1 to 3 kept the tombstones of expired messages. Any expiry drops some, also one of
    /// nothing new.
    func oldTombstones(in conversation: ConversationID, _ head: HeadRow, _ row: RetentionRow)
        -> [DueRange]
    {
        guard row.nextToDrop(below: head.seq) != nil else { return [] }
        let expiry = Expiry(upTo: row.textSeq, isOfFiles: false)
        let change = RetentionChange.expire(expiry, revision: row.revision, dueMs: 0)
        return [DueRange(command: .retention(conversation, change), uploads: [], isFull: true)]
    }
}
