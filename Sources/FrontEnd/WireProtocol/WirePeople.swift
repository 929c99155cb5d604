internal import ChatModel

/// Own settings, in both directions.
extension WireMine {
    init(_ own: OwnSettings, in conversation: ConversationID) {
        self.init()
        self.conversation = conversation.description
        revision = own.revision
        if let untilMs = own.mutedUntilMs { mutedUntilMs = untilMs }
        if let isPinned = own.isPinned { pinned = isPinned }
        if let isArchived = own.isArchived { archived = isArchived }
        if let isMarked = own.isMarkedUnread { markedUnread = isMarked }
        if let text = own.draft { draft = text }
        if let atMs = own.draftAtMs { draftAtMs = atMs }
        if let name = own.section { section = name }
        saved = own.saved
        if let seq = own.unreadFrom { unreadFrom = seq }
        marksRevision = own.marksRevision
    }

    var settings: OwnSettings {
        var own = OwnSettings()
        own.revision = revision
        if hasMutedUntilMs { own.mutedUntilMs = mutedUntilMs }
        if hasPinned { own.isPinned = pinned }
        if hasArchived { own.isArchived = archived }
        if hasMarkedUnread { own.isMarkedUnread = markedUnread }
        if hasDraft { own.draft = draft }
        if hasDraftAtMs { own.draftAtMs = draftAtMs }
        if hasSection { own.section = section }
        own.saved = saved
        if hasUnreadFrom { own.unreadFrom = unreadFrom }
        own.marksRevision = marksRevision
        return own
    }
}

extension WireRelation {
    init(_ view: RelationView) {
        self.init()
        user = view.user.description
        state = view.state?.wire ?? .unspecified
        blocked = view.isBlocked
    }

    func view() throws(ServiceError) -> RelationView {
        RelationView(
            user: try FieldReader.identifier(user, "relation.user"), state: FriendState(state),
            isBlocked: blocked)
    }
}

/// The use of a quota, in both directions.
extension WireUsage {
    init(_ usage: Usage) {
        self.init()
        usedBytes = usage.usedBytes
        partial = usage.isPartial
        if let bytes = usage.quotaBytes { quotaBytes = bytes }
    }

    var usage: Usage {
        Usage(
            usedBytes: usedBytes, quotaBytes: hasQuotaBytes ? quotaBytes : nil, isPartial: partial)
    }
}
