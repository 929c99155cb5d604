package import ChatModel

/// What one who is or was a member may see of a conversation. Pages, lists, resumes, searches and
/// files all ask this; live events have the same bounds in their ``Audience``.
///
/// Who came later sees nothing from before. Who went sees what stood when they went.
package struct Sight: Equatable, Sendable {
    /// Of which conversation.
    package let conversation: ConversationID
    /// The first seq they may read.
    package let first: EntrySequence
    /// The last one; below `first` when there is nothing to read.
    package let last: EntrySequence
    /// Shown to people; empty for direct ones.
    package let title: String
    let m: MessageNumber
    let memberCount: UInt64
    /// They are no longer a member.
    package let hasLeft: Bool

    init(
        _ conversation: ConversationID, _ head: HeadRow, _ member: MemberRow, formerTitle: String?
    ) {
        self.conversation = conversation
        first = member.floor
        last = member.left?.seq ?? head.seq
        title = formerTitle ?? head.title
        m = member.left?.m ?? head.m
        memberCount = member.left.map { $0.memberCount } ?? head.memberCount
        hasLeft = member.left != nil
    }

    /// Whether a message says now what it said in their time.
    package func sees(_ message: Message) -> Bool { message.revision <= last }

    /// An entry as they may see it. The edit of a message from before their time is there, since
    /// seqs have no holes, but says nothing. What was changed after their time is not kept as it
    /// was, so for them it is erased.
    func shown(_ entry: Entry) -> Entry {
        switch entry.body {
        case .edit(let target, _) where target < first:
            return entry.withoutContent
        case .message(let message) where !sees(message):
            var entry = entry
            entry.body = .message(
                Message(content: MessageContent(text: ""), isErased: true, revision: entry.seq))
            return entry
        default: return entry
        }
    }

    /// The page's seqs; nil when it is empty.
    func span(_ anchor: PageAnchor, _ count: UInt64) -> ClosedRange<EntrySequence>? {
        guard first <= last else { return nil }
        switch anchor {
        case .newest:
            return back(from: last, count)
        case .before(let seq):
            return seq <= first ? nil : back(from: min(seq - 1, last), count)
        case .after(let seq):
            return seq >= last ? nil : forth(from: max(seq + 1, first), count)
        case .around(let seq):
            // Half of the page below the middle; what one side lacks the other gets.
            let middle = min(max(seq, first), last)
            let below = min(count / 2, middle - first)
            let above = min(count - 1 - below, last - middle)
            let lower = back(from: middle, count - above).lowerBound
            return lower...(middle + above)
        }
    }

    /// Whether readable entries lie before an empty page.
    func isBelow(_ anchor: PageAnchor) -> Bool {
        if case .after = anchor { return first <= last }
        return false
    }

    /// Whether readable entries lie after an empty page.
    func isAbove(_ anchor: PageAnchor) -> Bool {
        if case .before = anchor { return first <= last }
        return false
    }

    private func back(from end: EntrySequence, _ count: UInt64) -> ClosedRange<EntrySequence> {
        (end - first >= count ? end - count + 1 : first)...end
    }

    private func forth(from start: EntrySequence, _ count: UInt64) -> ClosedRange<EntrySequence> {
        start...(last - start >= count ? start + count - 1 : last)
    }
}

extension RowView {
    /// What somebody may see of a conversation; nil for strangers.
    func sight(of user: UserID, in conversation: ConversationID) throws -> Sight? {
        guard let member = try anyMember(conversation, user), let head = try head(conversation)
        else { return nil }
        return try sight(of: member, in: conversation, head)
    }

    /// The same, with the rows at hand.
    func sight(
        of member: MemberRow, in conversation: ConversationID, _ head: HeadRow
    ) throws -> Sight {
        let former = try member.left.flatMap { try title(of: conversation, at: $0.seq) }
        return Sight(conversation, head, member, formerTitle: former)
    }

    /// The title that stood at an entry; nil when it still stands.
    private func title(
        of conversation: ConversationID, at seq: EntrySequence
    ) throws -> String? {
        var title: String?
        try scan(
            .conversations, from: KeySchema.formerTitle(conversation, until: seq &+ 1),
            to: KeySchema.formerTitle(conversation, until: .max), isReversed: false
        ) { key, value in
            title = try decode(.conversations, [UInt8](key)) {
                try TextRow(decoding: [UInt8](value)).text
            }
            return false
        }
        return title
    }
}
