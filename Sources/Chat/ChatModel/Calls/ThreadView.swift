/// A thread, as far as one reader may see it.
package struct ThreadView: Equatable, Sendable {
    /// The counts of unread replies and of mentions stop here.
    package static let countMax: UInt64 = 100

    /// The seq of its first message.
    package var root: EntrySequence
    /// The replies that are not erased. It stops at ``countMax`` only if as many others are out of
    /// the reader's sight.
    package var replyCount: UInt64 = 0
    /// The newest of them; 0 without any.
    package var lastSeq: EntrySequence = 0
    /// When that was written.
    package var lastAtMs: Milliseconds = 0
    /// Up to three of those who wrote last, the newest first.
    package var writers: [UserID] = []
    /// Its replies count for the reader, and notify them.
    package var isFollowing: Bool = false
    /// The reader has read it up to here.
    package var read: EntrySequence = 0
    /// Others' replies above ``read`` that only the thread shows. For a follower: those since they
    /// follow, also the ones that are unread in the conversation.
    package var unread: UInt64 = 0
    /// The replies above ``read`` that only the thread shows, and that name or quote the reader.
    package var unreadMentions: UInt64 = 0

    package init(root: EntrySequence) { self.root = root }
}

/// What a member has not read, with the conversation and its threads apart.
package struct ThreadCounts: Equatable, Sendable {
    /// The unread messages that the conversation itself shows, without followed replies.
    package var unread: UInt64 = 0
    /// The unread messages that the conversation itself shows, and that name or answer the member.
    package var unreadMentions: UInt64 = 0
    /// The sum of ``ThreadView/unread`` over the threads that the member follows.
    package var unreadReplies: UInt64 = 0
    /// The sum of ``ThreadView/unreadMentions`` over all threads.
    package var unreadReplyMentions: UInt64 = 0
    /// All threads are read up to here.
    package var read: EntrySequence = 0

    /// Nothing is unread.
    package init() {}
}

/// A choice among the entries of a conversation.
package enum PagePart: Equatable, Sendable {
    /// Those that a filter leaves.
    case filtered(EntryFilter, PageAnchor)
    /// The replies in the thread of a root or a reply.
    case thread(EntrySequence, PageAnchor)
    /// The roots and newest replies of the threads that count for the asker.
    case unreadThreads
    /// The roots and newest replies of the threads that were last active before a seq.
    case threads(before: EntrySequence?, areFollowed: Bool)
    /// The messages that name or answer the asker; without an anchor, the oldest unread ones.
    case mentions(PageAnchor?, areUnread: Bool)
}
