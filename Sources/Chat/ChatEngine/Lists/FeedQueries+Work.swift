import Bytes
package import ChatModel
import LSMTree

/// What users' lists are still to hear of one conversation.
package struct FeedWork: Equatable, Sendable {
    package var conversation: ConversationID
    /// The change it reaches: clear the work up to here once all touches are committed.
    package var change: UInt64
    /// Who must hear, ascending, and of what.
    package var touches: [Touch]

    /// One list to touch.
    package struct Touch: Equatable, Sendable {
        package var user: UserID
        package var touch: FeedTouch
    }
}

extension FeedQueries {
    /// The work that is due in a conversation, or nil when there is none.
    package func feedWork(of conversation: ConversationID) throws -> FeedWork? {
        guard let head = try view.head(conversation) else { return nil }
        var isForAll = false
        var users: [UserID] = []
        let length = KeySchema.work(conversation, .feeds).count
        try FeedRules.visitWork(view, conversation, .feeds) { key, _ in
            if key.count == length {
                isForAll = true
            } else if let user = UserID(bytes: key[length...]) {
                users.append(user)
            }
        }
        guard isForAll || !users.isEmpty else { return nil }
        if isForAll { users = Set(users + (try view.audience(conversation).members)).sorted() }
        var touches: [FeedWork.Touch] = []
        touches.reserveCapacity(users.count)
        for user in users {
            guard let member = try view.anyMember(conversation, user) else { continue }
            let touch = FeedTouch(
                conversation: conversation, change: head.change,
                head: member.left?.seq ?? head.seq, m: member.left?.m ?? head.m,
                leftSeq: Self.leftSeq(member))
            touches.append(FeedWork.Touch(user: user, touch: touch))
        }
        return FeedWork(conversation: conversation, change: head.change, touches: touches)
    }

    /// Local conversations with work due whose slots lie in a range, ascending, at most `limit`
    /// and only those after `last`: what a new leader works off first.
    package func conversationsWithWork(
        slots: ClosedRange<Slot>, after last: ConversationID? = nil, limit: Int
    ) throws -> [ConversationID] {
        let bounds = KeySchema.bounds(slots: slots)
        var lower = bounds.lower
        if let last {
            let prefix = KeySchema.partition(last).bytes
            lower = OrderedKey.successor(ofPrefix: prefix) ?? bounds.upper
        }
        var found: [ConversationID] = []
        guard limit > 0 else { return found }
        try view.scan(.work, from: lower, to: bounds.upper, without: view.remote?.shards ?? []) {
            key, _ in
            guard key.count > KeySchema.partitionBytes,
                let conversation = ConversationID(bytes: key[2..<KeySchema.partitionBytes])
            else {
                throw EngineError.corruptRow(
                    keyspace: Keyspace.work.rawValue, key: [UInt8](key), found: "a key's length")
            }
            if conversation == found.last { return true }
            if found.count == limit { return false }
            found.append(conversation)
            return true
        }
        return found
    }

    /// The entry with which a former member went.
    private static func leftSeq(_ member: MemberRow) -> EntrySequence? {
        #if PlantedBugs
            if PlantedBug.returningFeed.isOn { return nil }
        #endif
        return member.left?.seq
    }
}
