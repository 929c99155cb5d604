internal import ChatModel

/// Entries and views to messages of the schema. `links` signs media at this moment.
struct WireWriter {
    /// Makes the URLs of media.
    let links: any MediaLinks

    /// What changed in a conversation.
    func changed(_ view: ChangedView) -> WireChanged {
        var wire = WireChanged()
        wire.conversation = view.conversation.description
        wire.head = view.head
        wire.m = view.m
        wire.floor = view.floor
        wire.unread = view.unread
        wire.unreadMentions = view.unreadMentions
        wire.delivered = view.delivered
        wire.read = view.read
        wire.marks = view.marks.map(mark)
        if let last = view.last { wire.last = entry(last) }
        if let message = view.lastMessage { wire.lastMessage = entry(message) }
        if let counts = view.threads { wire.threads = WireThreadCounts(counts) }
        wire.left = view.hasLeft
        wire.deleted = view.isDeleted
        if let own = view.own { wire.mine = WireMine(own, in: view.conversation) }
        return wire
    }

    /// A whole conversation.
    func conversation(_ view: ConversationView) -> WireConversation {
        var wire = WireConversation()
        wire.id = view.state.conversation.description
        wire.kind = view.kind.wire
        wire.title = view.title
        wire.memberCount = view.memberCount
        wire.members = view.members.map(member)
        wire.role = view.role.wire
        wire.head = view.state.head
        wire.m = view.state.m
        wire.floor = view.state.floor
        wire.unread = view.state.unread
        wire.unreadMentions = view.state.unreadMentions
        wire.delivered = view.state.delivered
        wire.read = view.state.read
        wire.marks = view.state.marks.map(mark)
        if let last = view.state.last { wire.last = entry(last) }
        if let message = view.state.lastMessage { wire.lastMessage = entry(message) }
        if let counts = view.state.threads { wire.threads = WireThreadCounts(counts) }
        wire.lastAtMs = view.lastAtMs
        wire.activeAtMs = view.activeAtMs
        if let atMs = view.shownAtMs { wire.shownAtMs = atMs }
        wire.left = view.state.hasLeft
        wire.deleted = view.state.isDeleted
        wire.openHistory = view.isHistoryOpen
        wire.openPast = view.isPastOpen
        wire.pins = view.pins
        wire.open = view.isOpen
        wire.adminsOnly = view.isAdminsOnly
        wire.membersReply = view.letsMembersReply
        if let picture = view.profile.picture {
            wire.avatar = picture.description
            wire.avatarURL = links.url(for: picture, in: .group(view.state.conversation))
        }
        wire.description_p = view.profile.description ?? ""
        let (inForce, maximum) = (view.retention.inForce, view.retention.maximum)
        if inForce != Retention() { wire.retention = WireRetention(inForce) }
        if maximum != Retention() { wire.retentionMax = WireRetention(maximum) }
        wire.expiredSeq = view.retention.expiredSeq
        if let keyEpoch = view.keyEpoch { wire.encryption.keyEpoch = keyEpoch }
        if let own = view.state.own { wire.mine = WireMine(own, in: view.state.conversation) }
        return wire
    }

    /// A page of entries.
    func page(_ view: PageView) -> WirePage {
        var wire = WirePage()
        wire.conversation = view.conversation.description
        wire.entries = view.entries.map(entry)
        wire.more = view.hasMore
        wire.moreBefore = view.hasMoreBefore
        wire.moreAfter = view.hasMoreAfter
        wire.floor = view.floor
        if let seqs = view.covered {
            (wire.firstSeq, wire.lastSeq) = (seqs.lowerBound, seqs.upperBound)
        }
        wire.threads = view.threads.map(WireThread.init)
        if let root = view.root { wire.root = entry(root) }
        if let counts = view.counts { wire.counts = WireThreadCounts(counts) }
        wire.unread = view.unread
        return wire
    }

    /// What a search found.
    func results(_ view: SearchView) -> WireResults {
        var wire = WireResults()
        wire.hits = view.hits.map { view in
            var hit = WireHit()
            hit.entry = entry(view.entry)
            hit.snippet = view.snippet
            hit.highlights = view.highlights.map { span in
                var highlight = WireHighlight()
                highlight.start = UInt32(clamping: span.start)
                highlight.length = UInt32(clamping: span.length)
                return highlight
            }
            return hit
        }
        if let cursor = view.cursor { wire.cursor = cursor }
        wire.atLeast = UInt32(clamping: view.atLeast)
        wire.partial = view.isPartial
        wire.indexing = view.isIndexing
        wire.sealedNotSearched = view.isSealedNotSearched
        wire.notUnderstood = view.notUnderstood
        if let suggestion = view.suggestion { wire.suggestion = suggestion }
        return wire
    }

    /// A member's marks.
    func mark(_ view: MarkView) -> WireMark {
        var wire = WireMark()
        wire.user = view.user.description
        wire.delivered = view.delivered
        wire.read = view.read
        return wire
    }

    /// A member.
    func member(_ view: MemberView) -> WireMember {
        var wire = WireMember()
        wire.user = view.user.description
        wire.role = view.role.wire
        wire.joinedSeq = view.joinedSeq
        return wire
    }

    /// A user.
    func user(_ view: UserView) -> WireUser {
        var wire = WireUser()
        wire.id = view.id.description
        wire.username = view.username
        wire.displayName = view.displayName
        wire.avatar = view.avatar
        wire.guest = view.isGuest
        wire.restricted = view.isRestricted
        wire.unclaimed = view.isUnclaimed
        wire.deleted = view.isDeleted
        wire.bot = view.isBot
        wire.commands = view.commands
        if !view.availability.isEmpty { wire.availability = WireAvailability(view.availability) }
        if let picture = BlobID(view.avatar) {
            wire.avatarURL = links.url(for: picture, in: .profile(view.id))
        }
        return wire
    }

    /// A user's presence.
    func presence(_ view: PresenceView) -> WirePresence {
        var wire = WirePresence()
        wire.user = view.user.description
        wire.state = view.state.wire
        if let lastSeenMs = view.lastSeenMs { wire.lastSeenMs = lastSeenMs }
        return wire
    }

    /// A node.
    func node(_ view: NodeView) -> WireNode {
        var wire = WireNode()
        wire.id = view.id
        wire.url = view.url
        wire.load = view.load.isFinite ? view.load : 0
        wire.self_p = view.isSelf
        return wire
    }

    /// What clients are told of the limits.
    func limits(_ limits: Limits) -> WireLimits {
        var wire = WireLimits()
        wire.textBytes = UInt32(clamping: limits.textBytes)
        wire.mediaBytes = limits.mediaBytes
        wire.members = UInt32(clamping: limits.members)
        wire.mediaPerMessage = UInt32(clamping: limits.mediaPerMessage)
        wire.frameBytes = UInt32(clamping: limits.frameBytes)
        return wire
    }

    /// The answer to a send.
    func sent(_ sent: Sent) -> WireSent {
        var wire = WireSent()
        wire.conversation = sent.conversation.description
        wire.seq = sent.seq
        wire.m = sent.m
        wire.atMs = sent.atMs
        wire.cid = sent.cid.description
        wire.duplicate = sent.isDuplicate
        return wire
    }
}
