import Bytes
package import ChatModel
import LSMTree

/// The list of a user's conversations, the one with the newest message first.
extension ChatQueries {
    /// A place in the list.
    private struct Place: Comparable {
        var atMs: Milliseconds
        var conversation: ConversationID

        init(atMs: Milliseconds, conversation: ConversationID) {
            self.atMs = atMs
            self.conversation = conversation
        }

        init?(cursor: String) {
            let parts = cursor.split(separator: "_")
            guard parts.count == 2, let atMs = Milliseconds(parts[0], radix: 36),
                let conversation = ConversationID(String(parts[1]))
            else { return nil }
            self.init(atMs: atMs, conversation: conversation)
        }

        var cursor: String { String(atMs, radix: 36) + "_\(conversation)" }

        static func < (one: Self, other: Self) -> Bool {
            (one.atMs, one.conversation) < (other.atMs, other.conversation)
        }
    }

    /// Part of the conversations that a user belongs to, or of the groups that they left. The
    /// cursor is the last place of the part before.
    ///
    /// Goes through the heads of all of them: a conversation changes its place with every message,
    /// and nobody writes that down for each member.
    package func conversations(
        of user: UserID, cursor: String? = nil, limit: Int? = nil, haveLeft: Bool = false
    ) throws -> ListView<ConversationView> {
        let last = cursor.map { Place(cursor: $0) }
        if case .some(nil) = last {
            throw ServiceError(.invalidArgument, "cursor: is not one of ours")
        }
        var places = try places(of: user, haveLeft: haveLeft)
        if let last, let last { places.removeAll { $0 >= last } }
        places.sort(by: >)
        let count = clamp(limit)
        var items: [ConversationView] = []
        for place in places.prefix(count) {
            if let view = try conversation(place.conversation, asker: user),
                view.state.hasLeft == haveLeft
            {
                items.append(view)
            }
        }
        let isMore = places.count > count
        return ListView(items: items, cursor: isMore ? places[count - 1].cursor : nil)
    }

    private func places(of user: UserID, haveLeft: Bool) throws -> [Place] {
        var places: [Place] = []
        var stamps: [UInt16: StampRow] = [:]
        try scanList(of: user) { conversation, _ in
            guard let member = try view.anyMember(conversation, user),
                (member.left != nil) == haveLeft, let head = try view.head(conversation),
                isListed(head, member)
            else { return true }
            let shard = shard(conversation.slot)
            let stamp = try stamps[shard] ?? view.row(.meta, KeySchema.stamp(shard: shard))
            stamps[shard] = stamp
            let atMs = try activeAtMs(conversation, head, member, ShownTimes(stamp, head))
            places.append(Place(atMs: atMs, conversation: conversation))
            return true
        }
        return places
    }

    /// The next conversations of some slots, whoever is in them, ascending. Each costs a seek.
    package func conversations(
        in slots: ClosedRange<Slot>, after last: ConversationID?, limit: Int
    ) throws -> [ConversationID] {
        let bounds = KeySchema.bounds(slots: slots)
        var found: [ConversationID] = []
        while found.count < limit {
            let lower = (found.last ?? last).map { KeySchema.partition($0).bytes + [0xFF] }
            var next: ConversationID?
            try view.scan(
                .conversations, from: lower ?? bounds.lower, to: bounds.upper, isReversed: false
            ) { key, _ in
                next = ConversationID(bytes: key.dropFirst(2).prefix(16))
                return false
            }
            guard let next else { break }
            found.append(next)
        }
        return found
    }

    /// Whether a conversation is in somebody's list: one that somebody else has only opened is not.
    func isListed(_ head: HeadRow, _ member: MemberRow) -> Bool {
        head.kind == .group || head.m > 0 || member.hasTakenPart
    }
}
