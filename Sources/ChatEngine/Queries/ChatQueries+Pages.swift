import Bytes
package import ChatModel
import LSMTree

/// Pages of a conversation's log.
extension ChatQueries {
    /// Entries around an anchor, as they are now, ascending; nil for strangers. What lies outside
    /// floor…head (for one who left: their own last membership entry) is not there.
    package func page(
        of conversation: ConversationID, asker: UserID, anchor: PageAnchor = .newest,
        limit: Int? = nil
    ) throws -> PageView? {
        guard let (head, member) = try place(of: asker, in: conversation) else { return nil }
        let sight = try view.sight(of: member, in: conversation, head)
        let span = sight.span(anchor, UInt64(clamp(limit)))
        let entries: [Entry]
        if let tails, let span, span.upperBound == head.seq, span.count <= TailCache.tailMax {
            entries = try tails.newest(of: conversation, change: head.change, span: span) {
                try read(conversation, span)
            }
        } else {
            entries = try read(conversation, span, of: sight)
        }
        let hasMoreBefore = span.map { $0.lowerBound > sight.first } ?? sight.isBelow(anchor)
        let hasMoreAfter = span.map { $0.upperBound < sight.last } ?? sight.isAbove(anchor)
        let hasMore =
            switch anchor {
            case .newest, .before: hasMoreBefore
            case .after: hasMoreAfter
            case .around: hasMoreBefore || hasMoreAfter
            }
        return PageView(
            conversation: conversation, entries: entries.map(sight.shown), hasMore: hasMore,
            hasMoreBefore: hasMoreBefore, hasMoreAfter: hasMoreAfter, floor: member.floor)
    }

    /// The entries of a span: the log is dense, so every one must be there.
    private func read(
        _ conversation: ConversationID, _ span: ClosedRange<EntrySequence>?,
        of sight: Sight? = nil
    ) throws -> [Entry] {
        guard let span, let count = Int(exactly: span.upperBound - span.lowerBound) else {
            return []
        }
        var entries: [Entry] = []
        entries.reserveCapacity(count + 1)
        var next = span.lowerBound
        try view.scan(
            .entries, from: KeySchema.entry(conversation, span.lowerBound),
            to: KeySchema.entry(conversation, span.upperBound &+ 1), isReversed: false
        ) { key, value in
            let start = KeySchema.partitionBytes
            guard OrderedKey.integer(UInt64.self, in: key, at: start) == next else { return false }
            let stored = try view.decode(.entries, [UInt8](key)) {
                try EntryCodec.decode(value, conversation: conversation, seq: next)
            }
            entries.append(stored.entry)
            next += 1
            return true
        }
        guard next == span.upperBound + 1 else {
            throw EngineError.missingRow(
                keyspace: Keyspace.entries.rawValue, key: KeySchema.entry(conversation, next),
                expected: "an entry at or below the head")
        }
        return try present(entries, to: sight)
    }

    /// Entries of a conversation as they are now: an edit says what its message says, so what a
    /// later one took out is gone for everybody.
    func present(_ entries: [Entry], to sight: Sight?) throws -> [Entry] {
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
