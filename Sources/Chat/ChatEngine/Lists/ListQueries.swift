import Bytes
package import ChatModel
import LSMTree

/// The list of a user's conversations, the one with the newest message first.
package struct ListQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// Part of the conversations that a user belongs to, or of the groups that they left. The
    /// cursor is the last place of the part before.
    package func conversations(
        of user: UserID, cursor: String? = nil, limit: Int? = nil, haveLeft: Bool = false
    ) throws -> ListView<ConversationView> {
        let (last, count) = (try ListPlace.named(by: cursor), chat.clamp(limit))
        let found = try chat.gather(
            ListQuestion(user: user, cursor: last, count: count, haveLeft: haveLeft))
        let places = found.parts.joined().sorted(by: >)
        let shown = try chat.collect(places.prefix(count)) {
            try chat.conversation($0.conversation, asker: user)
        }
        return ListView(
            items: shown.values.filter { $0.state.hasLeft == haveLeft },
            cursor: places.count > count ? places[count - 1].cursor : nil,
            isPartial: found.isPartial || shown.isPartial)
    }

    /// The best places in scope, and one more if there is any.
    func answer(_ question: ListQuestion) throws -> [ListPlace] {
        var best = BestPlaces(countMax: question.count + 1, below: question.cursor)
        var list = try currentList(of: question.user)
        for index in list.parts.indices where chat.scope?.contains(shards.dataShards[index]) ?? true
        {
            try offer(&list.parts[index], of: question.user, haveLeft: question.haveLeft, to: &best)
        }
        lists?.keep(list, of: question.user)
        return best.places
    }

    /// Offers the conversations of one shard, and notes in `part` what it had to read for that.
    /// An estimate is made exact only if it is good enough for the page.
    private func offer(
        _ part: inout KeptList.Part, of user: UserID, haveLeft: Bool, to best: inout BestPlaces
    ) throws {
        for index in part.items.indices {
            if part.items[index].standing == .unknown {
                try readPlace(&part.items[index], of: user, part.stamp)
            }
            let item = part.items[index]
            if item.standing == (haveLeft ? .left : .present) { best.offer(ListPlace(item)) }
        }
        if haveLeft { return }
        var estimates: [(place: ListPlace, index: Int)] = []
        for (index, item) in part.items.enumerated()
        where item.standing == .estimated && best.hasRoom(for: ListPlace(item)) {
            estimates.append((ListPlace(item), index))
        }
        for (estimate, index) in estimates.sorted(by: { $0.place > $1.place }) {
            guard best.hasRoom(for: estimate) else { break }
            try readPlace(&part.items[index], of: user, part.stamp)
            best.offer(ListPlace(part.items[index]))
        }
    }

    /// Estimates a place that is unknown, and makes an estimate exact.
    func readPlace(_ item: inout KeptList.Item, of user: UserID, _ stamp: StampRow) throws {
        guard let (head, member) = try chat.place(of: user, in: item.conversation),
            isListed(head, member), try view.deletion(item.conversation, head) == nil
        else { return }
        let times = ShownTimes(stamp, head)
        if item.standing == .unknown, member.left == nil {
            item.note(Sight(item.conversation, head, member, formerTitle: nil))
            (item.standing, item.atMs) = (.estimated, times.shown(head.lastAtMs, of: head.seq))
        } else {
            item.atMs = try activeAtMs(item.conversation, head, member, times)
            item.standing = member.left == nil ? .present : .left
        }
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
