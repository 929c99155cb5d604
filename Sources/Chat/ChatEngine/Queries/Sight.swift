package import ChatModel

/// What one who is or was a member may see of a conversation. Pages, lists, resumes, searches and
/// files all ask this; live events have the same bounds in their ``Audience``.
///
/// People see what was said while they were members, and whatever a group opened to newcomers. Who
/// went sees what stood when they went.
package struct Sight: Equatable, Sendable {
    /// Of which conversation.
    package let conversation: ConversationID
    /// All that they may read.
    package let stretches: Stretches
    /// The first seq of their last membership: from there on nothing is missing.
    let floor: EntrySequence
    /// The last entry of it.
    let last: EntrySequence
    /// Shown to people; empty for direct ones.
    package let title: String
    let m: MessageNumber
    let memberCount: UInt64
    /// They are no longer a member.
    package let hasLeft: Bool
    /// It is encrypted now, which those who have left may not know.
    let isEncrypted: Bool

    init(
        _ conversation: ConversationID, _ head: HeadRow, _ member: MemberRow, formerTitle: String?
    ) {
        self.conversation = conversation
        stretches = member.stretches(upTo: head.seq)
        floor = member.floor
        last = member.left?.seq ?? head.seq
        title = formerTitle ?? head.title
        m = member.left?.m ?? head.m
        memberCount = member.left.map { $0.memberCount } ?? head.memberCount
        hasLeft = member.left != nil
        isEncrypted = head.keyEpoch != nil
    }

    /// Whether they may know what a message says now: it was not changed after they left.
    package func sees(_ message: Message) -> Bool { !hasLeft || message.revision <= last }

    /// An entry as they may see it. A change to a message that they may not read is there, since
    /// seqs have no holes, but says nothing. A message that was changed after they left is not
    /// kept as it was, so for them it is erased until they return.
    func shown(_ entry: Entry) -> Entry {
        guard case .message(var message) = entry.body else {
            let isHidden = entry.body.target.map { !stretches.contains($0) } ?? false
            return isHidden ? entry.withoutContent : entry
        }
        var entry = entry
        if !sees(message) {
            entry.body = .message(
                Message(content: message.content.erased, isErased: true, revision: entry.seq))
        } else if hasLeft, let call = message.content.call, call.endSeq > last {
            message.content.call = VoiceCall(rings: call.rings, hasVideo: call.hasVideo)
            entry.body = .message(message)
        }
        return entry
    }

    /// Which of the entries that they may read a page shows, counted from 0.
    func places(_ anchor: PageAnchor, _ count: UInt64) -> Range<UInt64> {
        let all = stretches.count
        func back(from end: UInt64) -> Range<UInt64> { (end > count ? end - count : 0)..<end }
        switch anchor {
        case .newest: return back(from: all)
        case .before(let seq): return back(from: seq == 0 ? 0 : stretches.count(upTo: seq - 1))
        case .after(let seq):
            let start = stretches.count(upTo: seq)
            return start..<min(all, start + count)
        case .around(let seq):
            guard all > 0 else { return 0..<0 }
            // Half of the page below the middle; what one side lacks the other gets.
            let middle = min(seq == 0 ? 0 : stretches.count(upTo: seq - 1), all - 1)
            let below = min(count / 2, middle)
            return back(from: min(all, middle - below + count))
        }
    }
}

extension RowView {
    /// What somebody may see of a conversation; nil for strangers.
    func sight(of user: UserID, in conversation: ConversationID) throws -> Sight? {
        guard let (head, member) = try place(of: user, in: conversation) else { return nil }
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
            title = try row(.conversations, key, value: value)
            return false
        }
        return title
    }
}
