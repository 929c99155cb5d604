import Bytes
package import ChatModel
import LSMTree

/// Pages of a conversation's log.
extension ChatQueries {
    /// Entries around an anchor, as they are now, ascending; nil for strangers. What the asker may
    /// not read is not there; below their floor that leaves holes.
    package func page(
        of conversation: ConversationID, asker: UserID, anchor: PageAnchor = .newest,
        limit: Int? = nil, filter: EntryFilter = .all
    ) throws -> PageView? {
        guard let reader = try Reader(asker, in: conversation, view) else { return nil }
        return filter == .all
            ? try page(for: reader, anchor, limit) : try page(for: reader, anchor, limit, filter)
    }

    /// The message that names a reply's thread; nil if it is erased or the asker may not read it.
    package func root(of reply: Entry, asker: UserID) throws -> Entry? {
        guard let seq = reply.body.thread?.root,
            let root = try page(
                of: reply.conversation, asker: asker, anchor: .around(seq), limit: 1)?
                .entries.first,
            root.seq == seq, case .message(let message) = root.body, !message.isErased
        else { return nil }
        return root
    }

    /// A page of what a newcomer to an open group would read. Throws if the asker may not join.
    package func visit(
        _ group: ConversationID, asker: UserID, anchor: PageAnchor = .newest, limit: Int? = nil
    ) throws -> PageView {
        let head = try MemberRules.group(view, for: Admission(group, .openGroup), of: asker)
        let floor = head.openSince ?? head.seq + 1
        let visitor = MemberRow(role: .member, joinedSeq: floor, floor: floor, joinedM: 0)
        return try page(for: Reader(asker, as: visitor, in: group, head, view), anchor, limit)
    }

    /// A page of all that a conversation has, for operators; nil when there is none.
    package func page(
        of conversation: ConversationID, after seq: EntrySequence, limit: Int? = nil
    ) throws -> PageView? {
        guard let head = try view.head(conversation) else { return nil }
        let all = MemberRow(role: .member, joinedSeq: 1, floor: 1, joinedM: 0)
        let member = try view.deletion(conversation, head)?.dismissing(all) ?? all
        let reader = try Reader(.server, as: member, in: conversation, head, view)
        return try page(for: reader, .after(seq), limit ?? limits.pageMax)
    }

    private func page(for reader: Reader<View>, _ anchor: PageAnchor, _ limit: Int?) throws
        -> PageView
    {
        let sight = reader.sight
        let places = sight.places(anchor, UInt64(clamp(limit)))
        let (hasBefore, hasAfter) = (
            places.lowerBound > 0, places.upperBound < sight.stretches.count
        )
        return PageView(
            conversation: sight.conversation,
            entries: try entries(in: sight.stretches.entries(at: places), for: reader),
            hasMore: anchor.hasMore(before: hasBefore, after: hasAfter), hasMoreBefore: hasBefore,
            hasMoreAfter: hasAfter, floor: sight.floor)
    }

    /// A page that leaves entries out. Without the replies, it has the summaries of its threads.
    private func page(
        for reader: Reader<View>, _ anchor: PageAnchor, _ limit: Int?, _ filter: EntryFilter
    ) throws -> PageView {
        let sight = reader.sight
        let replies = try ReplySkipper(sight, view, skipsReplies: !filter.hasReplies)
        let changes = filter.hasChanges ? nil : try ChangeSkipper(sight, self, after: replies)
        let part = try SparsePage(anchor, upTo: sight.last, count: clamp(limit)) {
            try changes?.find($0, isReversed: $1, count: $2)
                ?? replies.find($0, isReversed: $1, count: $2)
        } hasAny: { seqs, _ in
            !sight.stretches.parts(of: seqs).isEmpty
        }
        // Only now is it known what stands in for a dropped entry, or for one out of sight.
        let entries = try entries(in: part.spans, for: reader)
        var page = part.page(of: entries.filter { filter.hasChanges || !$0.isChange }, sight)
        page.covered = part.covered.isEmpty ? nil : ClosedRange(part.covered)
        if !filter.hasReplies { page.threads = try threads.threads(among: page.entries, reader) }
        return page
    }

    /// The entries of some readable spans, as a reader is to see them now.
    func entries(in spans: [ClosedRange<EntrySequence>], for reader: Reader<View>) throws -> [Entry]
    {
        let (sight, head, conversation) = (reader.sight, reader.head, reader.sight.conversation)
        let entries: [Entry]
        if let tails, let span = spans.first, spans.count == 1, span.upperBound == head.seq,
            span.count <= TailCache.tailMax
        {
            entries = try tails.newest(of: conversation, change: head.change, span: span) {
                try read(conversation, span)
            }
        } else {
            try prefetch(in: conversation, spans.count > 1 ? spans : []) {
                try read(conversation, $0, of: sight)
            }
            entries = try spans.flatMap { try read(conversation, $0, of: sight) }
        }
        let times = try times(of: conversation, head)
        try prefetch(in: conversation, entries) {
            try showReactions(sight.shown($0), reader.user, sight)
        }
        return try entries.map {
            try showReactions(times.shown(sight.shown($0)), reader.user, sight)
        }
    }

    /// Adds the reactions to the messages of a span.
    private func countReactions(_ entries: inout [Entry]) throws {
        guard let first = entries.first, let last = entries.last else { return }
        let prefix = KeySchema.reactions(first.conversation, to: first.seq)
        try view.scan(
            .conversations, from: prefix,
            to: KeySchema.reactions(first.conversation, to: last.seq &+ 1), isReversed: false
        ) { key, value in
            guard
                let seq = OrderedKey.integer(UInt64.self, in: key, at: prefix.count - 8),
                case let place = Int(clamping: seq &- first.seq), place < entries.count,
                case .message(var message) = entries[place].body
            else { return true }
            let row: ReactionsRow = try view.row(.conversations, key, value: value)
            (message.reactions, message.reactedSeq) = (row.reactions, row.changedSeq)
            entries[place].body = .message(message)
            return true
        }
    }

    /// An entry with the asker's own reactions marked. Counts from the time when somebody left are
    /// not kept, so they see none once those have changed.
    private func showReactions(_ entry: Entry, _ asker: UserID, _ sight: Sight) throws -> Entry {
        guard case .message(var message) = entry.body, message.reactedSeq > 0 else { return entry }
        if message.reactedSeq > sight.last { (message.reactions, message.reactedSeq) = ([], 0) }
        let key = KeySchema.ownReactions(entry.conversation, by: asker, to: entry.seq)
        let own = try view.row(.conversations, key) ?? OwnReactionsRow()
        for (place, reaction) in message.reactions.enumerated() {
            message.reactions[place].isMine = own.emoji.contains(reaction.emoji)
        }
        var entry = entry
        entry.body = .message(message)
        return entry
    }

    /// The entries of a span: the log is dense, so every one must be there or have been dropped.
    private func read(
        _ conversation: ConversationID, _ span: ClosedRange<EntrySequence>,
        of sight: Sight? = nil
    ) throws -> [Entry] {
        var entries: [Entry] = []
        entries.reserveCapacity(span.count)
        var next = span.lowerBound
        try view.scan(
            .entries, from: KeySchema.entry(conversation, span.lowerBound),
            to: KeySchema.entry(conversation, span.upperBound &+ 1), isReversed: false
        ) { key, value in
            let start = KeySchema.partitionBytes
            guard let seq = OrderedKey.integer(UInt64.self, in: key, at: start), seq >= next else {
                return false
            }
            if seq > next { entries += try view.droppedEntries(conversation, next..<seq) }
            next = seq
            let stored = try view.decode(.entries, [UInt8](key)) {
                try EntryCodec.decode(value, conversation: conversation, seq: next)
            }
            entries.append(stored.entry)
            next += 1
            return true
        }
        if next <= span.upperBound {
            entries += try view.droppedEntries(conversation, next..<span.upperBound + 1)
        }
        try countReactions(&entries)
        return try present(entries, to: sight)
    }

    /// Entries of a conversation as they are now: an edit says what its message says, so what a
    /// later one took out is gone for everybody.
    func present(_ entries: [Entry], to sight: Sight?) throws -> [Entry] {
        try prefetch(entries) { entry in
            guard case .edit(let target, _) = entry.body else { return }
            _ = try view.entry(entry.conversation, target)
        }
        var messages: [EntrySequence: Message] = [:]
        return try entries.map { entry in
            guard case .edit(let target, _) = entry.body else { return entry }
            if messages[target] == nil,
                case .message(let message) = try view.existingEntry(entry.conversation, target)
                    .entry.body
            {
                messages[target] = message
            }
            guard let message = messages[target] else { return entry }
            if let sight, !sight.sees(message) { return entry.withoutContent }
            var entry = entry
            entry.body = .edit(target: target, content: message.content)
            return entry
        }
    }
}
