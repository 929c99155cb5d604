import ChatModel
import LSMTree

/// Walks through what a ``ReplySkipper`` leaves, and passes over the *changes*: the entries whose
/// whole effect shows in the messages of a page.
///
/// It reads a few entries at a time. Where these are nearly all changes, it leaps to the next
/// message. The rare entries that are neither, the *notices*, have an index, so a leap loses none.
struct ChangeSkipper<View: RowView> {
    /// The most entries that one step reads beyond those that are still wanted.
    private static var slackMax: Int { 1_024 }
    /// A leap ends at each reply that may stand for its thread. A walk reads so many changes
    /// between such replies, and then ends early.
    private static var lookedMax: Int { 4_096 }

    private let view: View
    private let sight: Sight
    private let replies: ReplySkipper<View>
    private let slackMin: Int
    /// The entries whose notices are in the index.
    private let indexed: Range<EntrySequence>

    init(_ sight: Sight, _ chat: ChatQueries<View>, after replies: ReplySkipper<View>) throws {
        (view, self.sight, self.replies) = (chat.view, sight, replies)
        // Each step on another node's rows is a round trip.
        slackMin = chat.isLocal(sight.conversation.slot) ? 64 : Self.slackMax / 2
        let start = try IndexStartRow.read(chat.view, sight.conversation)
        indexed = (start.map { $0.noticesAfter + 1 } ?? .max)..<EntrySequence.max
    }

    /// Up to `count` entries from one end of a range.
    func find(_ seqs: Range<EntrySequence>, isReversed: Bool, count: Int) throws -> SparsePage.Found
    {
        var found = SparsePage.Found(rest: seqs)
        var (left, slack, looks) = (count, slackMin, Self.lookedMax)
        func take(_ seqs: [EntrySequence], leaving rest: Range<EntrySequence>) {
            found.spans += seqs.map { $0..<$0 + 1 }
            left -= seqs.count
            let last = left == 0 ? seqs.last : nil
            found.rest = last.map { found.rest.dropping($0..<$0 + 1, fromEnd: isReversed) } ?? rest
        }
        while left > 0, looks > 0, !found.rest.isEmpty {
            let size = left + slack
            let step = try replies.find(found.rest, isReversed: isReversed, count: size)
            let kept = try withoutChanges(step.spans, isReversed: isReversed, count: left)
            take(kept, leaving: step.rest)
            // A short step has reached the end, or has looked at too many replies.
            if left == 0 || step.count < size { break }
            if kept.count <= 1, let gap = try gap(in: found.rest, isReversed: isReversed) {
                let notices = try view.seqs(
                    in: gap, keyed: { KeySchema.notice(sight.conversation, $0) },
                    isReversed: isReversed, limit: left)
                take(notices, leaving: found.rest.dropping(gap, fromEnd: isReversed))
                if kept.isEmpty, slack > slackMin { looks -= size }
            }
            slack = kept.isEmpty ? min(2 * slack, Self.slackMax) : slackMin
        }
        return found
    }

    /// The first `count` entries of some spans that are no changes, in the order of the walk.
    private func withoutChanges(_ spans: [Range<EntrySequence>], isReversed: Bool, count: Int)
        throws -> [EntrySequence]
    {
        func read(_ span: Range<EntrySequence>) throws -> [EntrySequence] {
            var changes: Set<EntrySequence> = []
            try StoredEntry.scan(view, sight.conversation, ClosedRange(span)) {
                if $0.isChange { changes.insert($0.seq) }
                return true
            }
            return span.filter { !changes.contains($0) }
        }
        try view.prefetch(spans, read)
        var kept: [EntrySequence] = []
        for span in spans where kept.count < count {
            let seqs = try read(span)
            kept += isReversed ? seqs.reversed() : seqs
        }
        return Array(kept.prefix(count))
    }

    /// The readable entries up to the next message; nil if the index does not have their notices.
    private func gap(in seqs: Range<EntrySequence>, isReversed: Bool) throws -> Range<
        EntrySequence
    >? {
        let parts = sight.stretches.parts(of: seqs)
        guard let part = isReversed ? parts.last : parts.first,
            indexed.contains(isReversed ? part.upperBound - 1 : part.lowerBound)
        else { return nil }
        return try MessageGaps(view, sight.conversation, passing: replies.runsWithoutStandIns)
            .gap(in: part.clamped(to: indexed), fromEnd: isReversed)
    }
}

extension Entry {
    /// An edit, an erasure, a reaction, the end of a call or an expiry. The expiry that a user has
    /// caused is the deletion of the conversation, which is a notice.
    var isChange: Bool {
        switch body {
        case .edit, .erase, .annotation(_, .reaction), .annotation(_, .callEnd): true
        case .expiry: from == .server
        case .message, .membership, .settings, .groupProfile, .retention, .encryption,
            .annotation(_, .pin):
            false
        }
    }

    var isNotice: Bool { !body.isMessage && !isChange }
}
