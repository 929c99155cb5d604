import Bytes
package import ChatModel
import LSMTree

/// The messages of a conversation that were written since some time.
package struct RecentMessages: Equatable, Sendable {
    package var conversation: ConversationID
    /// From the first of them to the last.
    package var seqs: ClosedRange<EntrySequence>
    /// The time of the last.
    package var lastAtMs: Milliseconds
}

/// Why a message may be pushed to a user, from the weakest reason to the strongest.
private enum Claim: Comparable {
    /// It is a reaction to their message in a direct conversation.
    case reaction
    /// The conversation itself shows it.
    case chatter
    /// It is a reply in a thread that they follow.
    case followed
    /// It names or answers them.
    case mention
    /// It is a call that rings.
    case ring
}

/// Who is pushed, and what.
package struct PushQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// So many entries are looked through for a message to push, from the newest back.
    private static var pushedEntriesMax: Int { 1_000 }

    /// Nil until a leader with push has led the shard.
    package func pushCursor(of shard: UInt16) throws -> PushCursor? {
        try view.row(.meta, ShardTable.pushCursor.key(in: shard))
    }

    /// A device's subscription, also one that has ended.
    package func storedSubscription(_ user: UserID, _ device: DeviceID) throws -> PushSubscription?
    {
        try SubscriptionsRow.read(view, user).byDevice[device]
    }

    /// A device's subscription, unless it has ended: by its time, by a new key of the cluster,
    /// with a guest's stay, or because the device was not used for as long as a token lasts. It
    /// rests while its account lacks a required second factor.
    package func subscription(
        _ user: UserID, _ device: DeviceID, nowMs: Milliseconds
    ) throws -> PushSubscription? {
        guard let subscription = try storedSubscription(user, device),
            subscription.expiresAtMs ?? .max > nowMs,
            try view.account(user).guestUntilMs ?? .max > nowMs,
            try subscription.keyNumber == ClusterRules.clusterKey(view)?.generation ?? 0,
            try !chat.secondFactor.isMissing(for: user),
            let row: DeviceRow = try view.row(.accounts, KeySchema.device(user, device))
        else { return nil }
        // A use is noted once a day.
        return row.lastUsedMs &+ 86_400_000 &+ limits.tokenMs > nowMs ? subscription : nil
    }

    /// Whether any device of a user has a subscription, also one that has ended.
    package func hasSubscriptions(_ user: UserID) throws -> Bool {
        try view.get(.accounts, KeySchema.subscriptions(user)) != nil
    }

    /// Visits the subscribed devices of those members who have not read up to `seq`.
    package func visitSubscribers(
        of conversation: ConversationID, before seq: EntrySequence,
        _ body: (UserID, DeviceID, PushSubscription) -> Void
    ) throws {
        try view.scanMembers(conversation) { user, member in
            guard member.left == nil else { return true }
            let row = try SubscriptionsRow.read(view, user)
            if try !row.byDevice.isEmpty && view.marks(conversation, user, member).threadsRead < seq
            {
                for (device, subscription) in row.ascending { body(user, device, subscription) }
            }
            return true
        }
    }

    /// What a device is to show of some entries now: the newest message with the highest ``Claim``.
    /// Chatter is left out if the conversation is muted, or if it is a group and the device wants
    /// only mentions. The user must have neither written nor read the message, and must not block
    /// its sender. They must not be quiet, nor have been when it came, so none is pushed later.
    ///
    /// - Parameter isRing: asks for a call that still rings. Other pushes leave such calls out.
    package func push(
        of conversation: ConversationID, _ seqs: ClosedRange<EntrySequence>, to user: UserID,
        _ device: DeviceID, _ names: Names, isRing: Bool = false, nowMs: Milliseconds
    ) throws -> Push? {
        guard let subscription = try subscription(user, device, nowMs: nowMs),
            let (head, member) = try chat.place(of: user, in: conversation), member.left == nil
        else { return nil }
        let marks = try view.marks(conversation, user, member)
        let first = max(seqs.lowerBound, marks.threadsRead &+ 1)
        guard first <= seqs.upperBound else { return nil }
        let isMuted = try chat.ownSettings(of: user, in: conversation)?.mutedUntilMs ?? 0 > nowMs
        if isRing, isMuted { return nil }
        let needsMention = isMuted || (subscription.wantsOnlyMentions && head.kind == .group)
        let sinceMs = nowMs - min(nowMs, isRing ? VoiceCall.ringMs : Push.lifeMs)
        let unread = Unread(of: user, in: conversation, head, marks, view)
        var found: (entry: Entry, claim: Claim)?
        let availability = try chat.relations.availability(of: user)
        var isHeard: [UserID: Bool] = [user: false]
        try visitNews(of: conversation, head, first...seqs.upperBound, sinceMs: sinceMs) { news in
            guard let (entry, claim) = try message(in: news, for: user, head, unread),
                (claim == .ring) == isRing,
                claim > .chatter || !needsMention, found.map({ claim > $0.claim }) ?? true,
                claim != .reaction || !subscription.wantsNoReactions,
                try unread.isAhead(entry.seq, in: entry.body.thread)
            else { return true }
            let sender = entry.from
            isHeard[sender] =
                try isHeard[sender] ?? !chat.relations.standing(of: sender, with: user, names)
                .isBlocked
            guard isHeard[sender] == true,
                availability.quietUntil(for: sender, in: conversation, atMs: nowMs) == nil,
                availability.quietUntil(for: sender, in: conversation, atMs: news.atMs) == nil
            else { return true }
            found = (entry, claim)
            return claim < .mention
        }
        guard let (entry, claim) = found else { return nil }
        let author = try self.chat.user(entry.from)
        let sender = author.map { $0.displayName.isEmpty ? $0.username : $0.displayName }
        var push = Push(
            user: user, subscription: subscription,
            content: .message(
                entry, sender: sender ?? "", group: head.title, isFromProgram: author?.isBot == true
            ))
        push.isMention = claim == .mention
        if isRing { push.ringsForMs = min(entry.atMs - sinceMs, VoiceCall.ringMs) }
        if claim == .reaction { push.reactedTo = try reactedMessage(entry) }
        if let root = try chat.root(of: entry, asker: user),
            try root.from == user
                || !chat.relations.standing(of: root.from, with: user, names).isBlocked
        {
            push.root = root
        }
        return push
    }

    /// Whether a push that was made from `earlier` rows still says what these rows do, and goes
    /// where they say.
    package func isCurrent(
        _ push: Push, for device: DeviceID, madeFrom earlier: ChatQueries<some RowView>,
        nowMs: Milliseconds
    ) throws -> Bool {
        guard case .message(let entry, _, _, _) = push.content else { return true }
        if try push.reactedTo != nil && reactedMessage(entry) == nil { return false }
        let id = entry.conversation
        return try [push.reactedTo ?? entry, push.root].compactMap(\.?.seq).allSatisfy {
            try chat.search.entry(id, $0) == earlier.search.entry(id, $0)
        } && subscription(push.user, device, nowMs: nowMs) == push.subscription
    }

    /// The message of which an entry may tell a user. An edit that adds their name stands for its
    /// message.
    private func message(
        in entry: Entry, for user: UserID, _ head: HeadRow, _ unread: Unread<View>
    ) throws -> (entry: Entry, claim: Claim)? {
        let conversation = entry.conversation
        switch entry.body {
        case .message(let message):
            if entry.isRing { return entry.isOpenCall ? (entry, .ring) : nil }
            if message.replyToUser == user || message.content.mentions.contains(user) {
                return (entry, .mention)
            }
            if let root = message.content.thread?.root,
                try unread.mark(in: root).followsAfter ?? .max < entry.seq
            {
                return (entry, .followed)
            }
            return message.content.isHiddenReply ? nil : (entry, .chatter)
        case .edit(let target, _):
            guard
                try chat.mentions.mentioningEntry(of: user, in: conversation, at: target)
                    == entry.seq
            else {
                return nil
            }
            let message = try view.existingEntry(conversation, target).entry
            return (try chat.times(of: conversation, head).shown(message), .mention)
        default: return try reactedMessage(entry)?.from == user ? (entry, .reaction) : nil
        }
    }

    /// The message to which an entry adds a reaction; nil once that is removed or erased with it.
    private func reactedMessage(_ entry: Entry) throws -> Entry? {
        guard let emoji = entry.body.addedReaction, let seq = entry.body.target else { return nil }
        let key = KeySchema.ownReactions(entry.conversation, by: entry.from, to: seq)
        let own = try view.row(.conversations, key, OwnReactionsRow.self)
        guard own?.emoji.contains(emoji) == true else { return nil }
        return try view.existingEntry(entry.conversation, seq).entry
    }

    /// Looks at up to `limit` conversations of some slots, from `key` on (nil: from the first), for
    /// messages written since a time. It costs a seek for each conversation. `next` is the key to
    /// go on from, or nil at the end.
    package func recentMessages(
        in slots: ClosedRange<Slot>, sinceMs: Milliseconds, from key: [UInt8]?, limit: Int
    ) throws -> (found: [RecentMessages], next: [UInt8]?) {
        let bounds = KeySchema.bounds(slots: slots)
        var next: [UInt8]? = key ?? bounds.lower
        var found: [RecentMessages] = []
        for _ in 0..<limit {
            guard let lower = next else { break }
            var id: ConversationID?
            try view.scan(.conversations, from: lower, to: bounds.upper, isReversed: false) {
                key, _ in
                id = ConversationID(bytes: key.dropFirst(2).prefix(16))
                return false
            }
            guard let id else { return (found, nil) }
            if let recent = try recentMessages(of: id, sinceMs: sinceMs) { found.append(recent) }
            next = OrderedKey.successor(ofPrefix: KeySchema.partition(id).bytes)
        }
        return (found, next)
    }

    private func recentMessages(
        of conversation: ConversationID, sinceMs: Milliseconds
    ) throws -> RecentMessages? {
        guard let head = try view.head(conversation), head.seq > 0, head.lastAtMs >= sinceMs else {
            return nil
        }
        var recent: RecentMessages?
        try visitNews(of: conversation, head, 1...head.seq, sinceMs: sinceMs) { entry in
            recent = RecentMessages(
                conversation: conversation,
                seqs: entry.seq...(recent?.seqs.upperBound ?? entry.seq),
                lastAtMs: recent?.lastAtMs ?? entry.atMs)
            return true
        }
        return recent
    }

    /// Visits edits, messages that are not erased, and the reactions of a direct conversation,
    /// from the newest back to a time.
    private func visitNews(
        of conversation: ConversationID, _ head: HeadRow, _ seqs: ClosedRange<EntrySequence>,
        sinceMs: Milliseconds, _ body: (Entry) throws -> Bool
    ) throws {
        let times = try chat.times(of: conversation, head)
        for seq in seqs.reversed().prefix(Self.pushedEntriesMax) {
            let entry = times.shown(try view.existingEntry(conversation, seq).entry)
            if entry.atMs < sinceMs { return }
            switch entry.body {
            case .message(let message) where message.isErased: continue
            case .message, .edit: guard try body(entry) else { return }
            case .annotation where head.kind == .direct && entry.body.addedReaction != nil:
                guard try body(entry) else { return }
            default: continue
            }
        }
    }
}
