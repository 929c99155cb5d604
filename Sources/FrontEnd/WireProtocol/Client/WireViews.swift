internal import ChatModel

/// Messages of the schema to entries and views: the client's side.
enum WireViews {
    /// What changed in a conversation.
    static func changed(_ wire: WireChanged) throws(ServiceError) -> ChangedView {
        var view = ChangedView(
            conversation: try FieldReader.identifier(wire.conversation, "conversation"),
            head: wire.head, m: wire.m, floor: wire.floor, unread: wire.unread,
            delivered: wire.delivered, read: wire.read, marks: try wire.marks.map(mark),
            last: wire.hasLast ? try entry(wire.last) : nil, hasLeft: wire.left)
        (view.unreadMentions, view.isDeleted) = (wire.unreadMentions, wire.deleted)
        view.threads = wire.hasThreads ? wire.threads.counts : nil
        view.lastMessage = wire.hasLastMessage ? try entry(wire.lastMessage) : nil
        view.own = wire.hasMine ? wire.mine.settings : nil
        return view
    }

    static func conversation(_ wire: WireConversation) throws(ServiceError) -> ConversationView {
        guard let kind = ConversationKind(wire.kind) else {
            throw ServiceError.invalid("kind", "is not known")
        }
        var view = ConversationView(
            kind: kind, title: wire.title, memberCount: wire.memberCount,
            members: try wire.members.map(member), role: Role(wire.role) ?? .member,
            state: ChangedView(
                conversation: try FieldReader.identifier(wire.id, "id"), head: wire.head,
                m: wire.m, floor: wire.floor, unread: wire.unread, delivered: wire.delivered,
                read: wire.read, marks: try wire.marks.map(mark),
                last: wire.hasLast ? try entry(wire.last) : nil, hasLeft: wire.left),
            lastAtMs: wire.lastAtMs, isHistoryOpen: wire.openHistory, pins: wire.pins)
        view.activeAtMs = wire.activeAtMs
        view.shownAtMs = wire.hasShownAtMs ? wire.shownAtMs : nil
        (view.isOpen, view.isAdminsOnly) = (wire.open, wire.adminsOnly)
        view.letsMembersReply = wire.membersReply
        if !wire.avatar.isEmpty { view.profile.avatar = wire.avatar }
        if !wire.description_p.isEmpty { view.profile.description = wire.description_p }
        view.retention.inForce = wire.retention.retention
        view.retention.maximum = wire.retentionMax.retention
        view.retention.expiredSeq = wire.expiredSeq
        view.keyEpoch = wire.hasEncryption ? wire.encryption.keyEpoch : nil
        (view.state.unreadMentions, view.state.isDeleted) = (wire.unreadMentions, wire.deleted)
        view.isPastOpen = wire.openPast
        view.state.threads = wire.hasThreads ? wire.threads.counts : nil
        view.state.lastMessage = wire.hasLastMessage ? try entry(wire.lastMessage) : nil
        view.state.own = wire.hasMine ? wire.mine.settings : nil
        return view
    }

    static func page(_ wire: WirePage) throws(ServiceError) -> PageView {
        var view = PageView(
            conversation: try FieldReader.identifier(wire.conversation, "conversation"),
            entries: try wire.entries.map(entry), hasMore: wire.more,
            hasMoreBefore: wire.moreBefore,
            hasMoreAfter: wire.moreAfter, floor: wire.floor)
        if wire.hasFirstSeq, wire.firstSeq <= wire.lastSeq {
            view.covered = wire.firstSeq...wire.lastSeq
        }
        view.threads = try wire.threads.map { thread throws(ServiceError) in try thread.view() }
        view.root = wire.hasRoot ? try entry(wire.root) : nil
        view.counts = wire.hasCounts ? wire.counts.counts : nil
        view.unread = wire.unread
        return view
    }

    static func results(_ wire: WireResults) throws(ServiceError) -> SearchView {
        let hits = try wire.hits.map { hit throws(ServiceError) in
            SearchHitView(
                entry: try entry(hit.entry), snippet: hit.snippet,
                highlights: hit.highlights.map {
                    TextSpan(start: Int($0.start), length: Int($0.length))
                })
        }
        var view = SearchView(
            hits: hits, cursor: wire.hasCursor ? wire.cursor : nil, atLeast: Int(wire.atLeast),
            isPartial: wire.partial, isIndexing: wire.indexing,
            isSealedNotSearched: wire.sealedNotSearched, notUnderstood: wire.notUnderstood)
        if wire.hasSuggestion { view.suggestion = wire.suggestion }
        return view
    }

    private static func member(_ wire: WireMember) throws(ServiceError) -> MemberView {
        MemberView(
            user: try FieldReader.identifier(wire.user, "user"), role: Role(wire.role) ?? .member,
            joinedSeq: wire.joinedSeq)
    }

    private static func mark(_ wire: WireMark) throws(ServiceError) -> MarkView {
        MarkView(
            user: try FieldReader.identifier(wire.user, "user"), delivered: wire.delivered,
            read: wire.read)
    }

    static func user(_ wire: WireUser) throws(ServiceError) -> UserView {
        var view = UserView(
            id: try FieldReader.identifier(wire.id, "id"), username: wire.username,
            displayName: wire.displayName, avatar: wire.avatar)
        (view.isGuest, view.isDeleted) = (wire.guest, wire.deleted)
        (view.isRestricted, view.isUnclaimed) = (wire.restricted, wire.unclaimed)
        (view.isBot, view.commands) = (wire.bot, wire.commands)
        view.availability = try Availability(wire.availability)
        return view
    }

    static func presence(_ wire: WirePresence) throws(ServiceError) -> PresenceView {
        guard let state = PresenceState(wire.state) else {
            throw ServiceError.invalid("state", "is not known")
        }
        return PresenceView(
            user: try FieldReader.identifier(wire.user, "user"), state: state,
            lastSeenMs: wire.hasLastSeenMs ? wire.lastSeenMs : nil)
    }

    static func node(_ wire: WireNode) -> NodeView {
        NodeView(id: wire.id, url: wire.url, load: wire.load, isSelf: wire.self_p)
    }

    /// The limits a server tells; the others keep their defaults.
    static func limits(_ wire: WireLimits) -> Limits {
        var limits = Limits()
        limits.textBytes = Int(wire.textBytes)
        limits.mediaBytes = wire.mediaBytes
        limits.members = Int(wire.members)
        limits.mediaPerMessage = Int(wire.mediaPerMessage)
        limits.frameBytes = Int(wire.frameBytes)
        return limits
    }

    /// The answer to a send.
    static func sent(_ wire: WireSent) throws(ServiceError) -> Sent {
        Sent(
            conversation: try FieldReader.identifier(wire.conversation, "conversation"),
            seq: wire.seq, m: wire.m, atMs: wire.atMs,
            cid: try FieldReader.identifier(wire.cid, "cid"), isDuplicate: wire.duplicate)
    }
}
