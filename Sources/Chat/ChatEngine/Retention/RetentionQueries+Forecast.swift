import Bytes
package import ChatModel
import LSMTree

/// Where a forecast goes on.
private struct Place {
    let conversation: ConversationID
    /// The entries up to here are counted; `.max` stands for all.
    var seq: EntrySequence = 0
    /// The conversation is among those that lose something.
    var isCounted = false

    var cursor: String { "\(conversation)_\(seq)_\(isCounted)" }
}

extension Place {
    init(cursor: String) throws {
        let parts = cursor.split(separator: "_").map(String.init)
        guard parts.count == 3, let conversation = ConversationID(parts[0]),
            let seq = EntrySequence(parts[1]), let isCounted = Bool(parts[2])
        else { throw ServiceError.invalid("cursor", "is not one of ours") }
        self.init(conversation: conversation, seq: seq, isCounted: isCounted)
    }
}

/// How much a policy would erase, for an operator who is about to set it.
extension RetentionQueries {
    /// Finding a conversation and its rows takes about as long as reading so many entries.
    private static var conversationCost: Int { 50 }
    /// So does fetching a conversation, or a stretch of its entries, from another node.
    private static var remoteCost: Int { 2_000 }

    /// The next part of what a policy would erase. It includes what a
    /// direct conversation spares for a day, and what all have just read.
    ///
    /// - Parameter entriesMax: about so many entries are read.
    package func forecast(
        of policy: RetentionPolicy, unexempting only: ConversationID?, cursor: String?,
        wallMs: Milliseconds, entriesMax: Int = 50_000
    ) throws -> RetentionForecast {
        func next(after last: ConversationID?) throws -> Place? {
            if let only { return last == nil ? Place(conversation: only) : nil }
            let all = Slot(rawValue: 0)...Slot(rawValue: .max)
            return try chat.list.conversations(in: all, after: last, limit: 1).first.map {
                Place(conversation: $0)
            }
        }
        if let only, try view.head(only) == nil {
            throw ServiceError(.notFound, "no such conversation")
        }
        var (forecast, left) = (RetentionForecast(), entriesMax)
        var upcoming = try cursor.map(Place.init(cursor:)) ?? next(after: nil)
        while var place = upcoming, left > 0 {
            var row = try RetentionRow.read(view, place.conversation)
            if only != nil { row.choice.isExempt = false }
            left -= chat.isLocal(place.conversation.slot) ? Self.conversationCost : Self.remoteCost
            try count(&place, row, policy.inForce(row.choice), wallMs, &forecast, &left)
            upcoming = place.seq == .max ? try next(after: place.conversation) : place
        }
        forecast.cursor = upcoming?.cursor
        return forecast
    }

    /// Moves `place` on until the conversation has nothing more that is due, or `left` is used up.
    private func count(
        _ place: inout Place, _ row: RetentionRow, _ rule: Retention, _ wallMs: Milliseconds,
        _ forecast: inout RetentionForecast, _ left: inout Int
    ) throws {
        let conversation = place.conversation
        guard rule.text != nil || rule.files != nil, let head = try view.head(conversation),
            let time = try ShardTime(of: chat.shard(conversation.slot), view, wallMs: wallMs)
        else { return place.seq = .max }
        let received = try readByAll(in: conversation, row, rule: rule) ?? 0
        let lastImported = try ImportsRow.read(view, conversation)?.lastSeq ?? 0
        place.seq = max(place.seq, rule.text == nil ? row.filesSeq : row.textSeq)
        while let seqs = RetentionRow.stretch(after: place.seq, upTo: head.seq) {
            let times = try time.sendingTimes(of: seqs, in: conversation, view)
            place.seq = seqs.upperBound
            try StoredEntry.scan(view, conversation, seqs) { entry in
                left -= 1
                guard case .message(let message) = entry.body else { return true }
                func isOver(_ lifetime: Lifetime?) -> Bool {
                    guard let lifetime, let ms = lifetime.ms else { return false }
                    return lifetime.endsWhenReceived && entry.seq <= received
                        || time.hasPassed(ms, since: times.innerMs(of: entry))
                }
                let isWhole = isOver(rule.text)
                guard isWhole || isOver(rule.files) else {
                    // Only an import puts older messages behind this one.
                    if entry.seq >= lastImported { place.seq = .max }
                    return place.seq != .max
                }
                let content = message.content
                if message.isErased || !isWhole && content.media.isEmpty { return true }
                forecast.files += content.media.count
                if isWhole || !content.hasWords { forecast.messages += 1 }
                if !place.isCounted { forecast.conversations += 1 }
                place.isCounted = true
                return true
            }
            if !chat.isLocal(conversation.slot) { left -= Self.remoteCost }
            if left <= 0 { return }
        }
        place.seq = .max
    }
}

extension StoredEntry {
    /// Visits a stretch of a conversation in order, until `body` answers false.
    static func scan(
        _ view: some RowView,
        _ conversation: ConversationID, _ seqs: ClosedRange<EntrySequence>,
        _ body: (Entry) throws -> Bool
    ) throws {
        try view.scan(
            .entries, from: KeySchema.entry(conversation, seqs.lowerBound),
            to: KeySchema.entry(conversation, seqs.upperBound &+ 1), isReversed: false
        ) { key, value in
            try body(
                view.decode(.entries, [UInt8](key)) { try StoredEntry(key: key, value: value) }
                    .entry)
        }
    }
}
