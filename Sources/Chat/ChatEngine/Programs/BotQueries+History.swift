package import ChatModel
import LSMTree

/// The messages that bots ask for.
extension BotQueries {
    /// Part of the messages of a conversation; nil unless the bot is a member. Only a thread of
    /// which the bot can read nothing has an empty part.
    package func history(of conversation: ConversationID, _ request: HistoryRequest, bot: UserID)
        throws -> HistoryPage?
    {
        guard try chat.isMember(bot, of: conversation), let head = try view.head(conversation),
            try chat.programs.botSettings(bot) != nil
        else { return nil }
        guard let seq = request.thread else {
            var found = try walk(conversation, head, request, for: bot)
            found.messages = try withReplies(found.messages, in: conversation, for: bot)
            return found
        }
        guard let root = try rootMessage(of: seq, in: conversation, for: bot) else {
            return HistoryPage()
        }
        var request = request
        request.thread = root.stamp.seq
        var found = try walk(conversation, head, request, for: bot)
        found.messages.insert(root, at: 0)
        return found
    }

    /// The root of a message's thread. A tombstone lasts only as long as it has replies.
    private func rootMessage(
        of seq: EntrySequence, in conversation: ConversationID, for bot: UserID
    )
        throws -> BotMessage?
    {
        guard let stamp = try stamps(of: seq, in: conversation, for: bot)?.root else { return nil }
        let readable = try entry(stamp.seq, in: conversation, for: bot).flatMap {
            try botMessage($0, for: bot)
        }
        let root = try withReplies([readable ?? .tombstone(stamp)], in: conversation, for: bot)[0]
        return readable == nil && root.replies == nil ? nil : root
    }

    private func walk(
        _ conversation: ConversationID, _ head: HeadRow, _ request: HistoryRequest, for bot: UserID
    ) throws -> HistoryPage {
        var found = HistoryPage()
        guard let seqs = try range(of: request, in: conversation, head) else { return found }
        let isForward = request.thread != nil
        var anchor: PageAnchor =
            isForward ? .after(seqs.lowerBound - 1) : .before(seqs.upperBound + 1)
        var (count, looked) = (chat.clamp(request.limit + 1), 0)
        while let page = try part(of: conversation, request, anchor, count, for: bot) {
            try chat.prefetch(in: conversation, page.entries.filter { $0.isIn(request, page) }) {
                try botMessage($0, for: bot)
            }
            for entry in isForward ? page.entries : page.entries.reversed() {
                guard seqs.contains(entry.seq) else { return found }
                let isWanted = entry.isIn(request, page)
                guard looked < Self.entriesPerBotQuestion,
                    !isWanted || found.messages.count < request.limit
                else {
                    found.next = entry.seq
                    return found
                }
                if isWanted, case .message(let message) = entry.body, message.isErased {
                    found.messages.append(
                        .tombstone(MessageStamp(seq: entry.seq, atMs: entry.atMs)))
                } else if isWanted, let message = try botMessage(entry, for: bot) {
                    found.messages.append(message)
                }
                anchor = isForward ? .after(entry.seq) : .before(entry.seq)
                looked += 1
            }
            guard page.hasMore, page.entries.count >= count else {
                // A page without replies ends early once it has looked at many of them.
                if page.hasMore { found.next = page.covered.map { $0.lowerBound - 1 } }
                break
            }
            count = limits.pageMax
        }
        return found
    }

    /// The next entries to look at.
    private func part(
        of conversation: ConversationID, _ request: HistoryRequest, _ anchor: PageAnchor,
        _ count: Int, for bot: UserID
    ) throws -> PageView? {
        guard let root = request.thread else {
            return try chat.page(
                of: conversation, asker: bot, anchor: anchor, limit: count,
                filter: EntryFilter(hasReplies: false, hasChanges: false))
        }
        return try chat.threads.thread(
            root, in: conversation, asker: bot, anchor: anchor, limit: count)
    }

    /// The entries that are left to look at; nil if there are none.
    private func range(of request: HistoryRequest, in conversation: ConversationID, _ head: HeadRow)
        throws -> ClosedRange<EntrySequence>?
    {
        let times = try chat.times(of: conversation, head)
        func second(_ seq: EntrySequence) throws -> UInt64 {
            times.shown(try view.existingEntry(conversation, seq).entry.atMs, of: seq) / 1_000
        }
        /// The first entry behind a stamp, or from the stamp on. A time is found by bisection.
        func first(_ stamp: MessageStamp, isBehind: Bool) throws -> EntrySequence {
            let wanted = stamp.atMs / 1_000
            if stamp.seq > 0, stamp.seq <= head.seq, try second(stamp.seq) == wanted {
                return stamp.seq + (isBehind ? 1 : 0)
            }
            var (low, high) = (EntrySequence(1), head.seq + 1)
            let least = wanted + (stamp == request.latest ? 1 : 0)
            while low < high {
                let middle = low + (high - low) / 2
                if try second(middle) < least { low = middle + 1 } else { high = middle }
            }
            return low
        }
        var lower = try request.oldest.map { try first($0, isBehind: !request.isInclusive) } ?? 1
        var upper =
            try request.latest.map { try first($0, isBehind: request.isInclusive) - 1 } ?? head.seq
        if let thread = request.thread {
            lower = max(lower, thread, request.start ?? 0)
        } else {
            upper = min(upper, request.start ?? .max)
        }
        return lower <= upper ? lower...upper : nil
    }
}

extension Entry {
    /// Whether it is a message that a bot asks for. An erased one counts only as a thread's root.
    fileprivate func isIn(_ request: HistoryRequest, _ page: PageView) -> Bool {
        guard case .message(let message) = body else { return false }
        if message.isErased { return page.threads.contains { $0.root == seq } }
        return request.thread != nil || !message.content.isHiddenReply
    }
}
