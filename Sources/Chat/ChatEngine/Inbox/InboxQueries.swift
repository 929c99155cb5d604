package import ChatModel
import LSMTree

/// The conversations in which mentions or replies in followed threads wait for a user.
///
/// No index spans conversations, so this walks the user's ``KeptList``, which remembers for each
/// whether it is in the inbox. Rows are read only for those that have changed or are shown.
package struct InboxQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// Part of a user's inbox, in the order of their list. It ends early once it has
    /// ``Limits/pageBytesMax``, and only a sole item can exceed that.
    ///
    /// - Parameter areUnread: leaves out the mentions that are done.
    package func items(
        of user: UserID, cursor: String? = nil, limit: Int? = nil, areUnread: Bool = false
    ) throws -> ListView<InboxItem> {
        let count = chat.clamp(limit)
        let found = try chat.gather(
            InboxQuestion(user: user, cursor: try ListPlace.named(by: cursor), count: count))
        let places = found.parts.joined().sorted(by: >)
        var list = ListView<InboxItem>(items: [], cursor: nil, isPartial: found.isPartial)
        var (taken, bytes) = (0, 0)
        func item(_ place: ListPlace) throws -> InboxItem? {
            try self.item(in: place.conversation, of: user, areUnread: areUnread)
        }
        for place in places.prefix(count) {
            // Rows come from other nodes in rounds, so that a full answer leaves few unused.
            let round = ChatQueries<View>.remoteStepsMax
            if taken % round == 0 {
                let next = places.prefix(count).dropFirst(taken).prefix(round)
                try chat.prefetch(next.filter { !chat.isLocal($0.conversation.slot) }, item)
            }
            do {
                if let item = try item(place) {
                    bytes += item.estimatedBytes
                    guard list.items.isEmpty || bytes <= Limits.pageBytesMax else { break }
                    list.items.append(item)
                }
            } catch RemoteError.silent { list.isPartial = true }
            taken += 1
        }
        if taken < places.count { list.cursor = places[taken - 1].cursor }
        return list
    }

    /// The best places in scope, and one more if there is any.
    func answer(_ question: InboxQuestion) throws -> [ListPlace] {
        var best = BestPlaces(countMax: question.count + 1, below: question.cursor)
        var list = try chat.list.currentList(of: question.user)
        for part in list.parts.indices where chat.scope?.contains(shards.dataShards[part]) ?? true {
            let stamp = list.parts[part].stamp
            for (index, var item) in list.parts[part].items.enumerated()
            where item.isInInbox != false {
                item.isInInbox = try item.isInInbox ?? awaits(question.user, in: item.conversation)
                // The first reading of a place gives an estimate, and the second makes it exact.
                for standing in [KeptList.Standing.unknown, .estimated]
                where item.isInInbox == true && item.standing == standing {
                    try chat.list.readPlace(&item, of: question.user, stamp)
                }
                if item.isInInbox == true, item.standing == .present { best.offer(ListPlace(item)) }
                list.parts[part].items[index] = item
            }
        }
        lists?.keep(list, of: question.user)
        return best.places
    }

    private func awaits(_ user: UserID, in conversation: ConversationID) throws -> Bool {
        guard let counts = try Reader(user, in: conversation, view)?.unread()?.counts() else {
            return false
        }
        guard let threads = counts.threads else { return counts.mentions > 0 }
        return threads.unreadMentions > 0 || threads.unreadReplyMentions > 0
            || threads.unreadReplies > 0
    }

    /// Nil if nothing waits there any more: a source answers the question before it sends rows.
    private func item(in conversation: ConversationID, of user: UserID, areUnread: Bool) throws
        -> InboxItem?
    {
        func mentions(areUnread: Bool) throws -> PageView? {
            try chat.mentions.mentions(
                in: conversation, asker: user, limit: InboxItem.mentionsMax, areUnread: areUnread)
        }
        guard var page = try mentions(areUnread: areUnread) else { return nil }
        guard try ReplyRuns(view, conversation) != nil,
            let threads = try chat.threads.unreadThreads(in: conversation, asker: user),
            !threads.threads.isEmpty
        else {
            let isEmpty = page.unread.isEmpty && !page.hasMoreAfter
            return isEmpty ? nil : InboxItem(mentions: page, threads: nil)
        }
        // A mention in a thread still counts when the conversation is read beyond it.
        if !areUnread, let unread = try mentions(areUnread: true) {
            let earlier = unread.entries.prefix { $0.seq < page.entries.first?.seq ?? .max }
            if earlier.count == unread.entries.count, unread.hasMoreAfter {
                (page.entries, page.unread) = ([], [])
                (page.hasMore, page.hasMoreAfter) = (true, true)
            }
            (page.entries, page.unread) = (earlier + page.entries, earlier.map(\.seq) + page.unread)
        }
        return InboxItem(mentions: page, threads: threads)
    }
}
