import ChatModel
import LSMTree

/// What the log knows of a call: whether it rings, and how it ended.
///
/// The end stands in the message itself, so pages need no further row, and an erasure takes it away
/// with the text.
struct VoiceCallRules: Rules {
    let applier: Applier

    /// The call of a new message. `head` is borrowed from `hot`.
    func begin(
        _ asked: VoiceCall, by user: UserID, _ member: MemberRow, _ hot: HotConversation,
        _ head: HeadRow
    ) throws -> VoiceCall {
        let rings = try asked.rings && member.program == nil && mayRing(user, in: hot, head)
        return VoiceCall(rings: rings, hasVideo: asked.hasVideo)
    }

    private func mayRing(_ user: UserID, in hot: HotConversation, _ head: HeadRow) throws -> Bool {
        guard head.kind == .direct else { return head.memberCount <= VoiceCall.ringingMembersMax }
        guard let callee = try applier.audience(hot.id).members.first(where: { $0 != user }) else {
            return false
        }
        return try hot.member(callee, rows)?.hasTakenPart == true
            || hot.relation(of: user, rows)?.areFriends == true
    }

    /// Writes an end into its call, and returns it for the entry that the caller appends next. Nil
    /// if the call has ended already.
    func end(
        _ conversation: ConversationID, _ target: EntrySequence, _ asked: VoiceCallEnd,
        _ head: HeadRow, _ member: MemberRow
    ) throws -> VoiceCallEnd? {
        let (stored, before) = try applier.targetMessage(conversation, target, head, member)
        guard var call = before.content.call else {
            throw ServiceError.invalid("target", "not a call")
        }
        guard member.program == nil else {
            throw ServiceError(.permissionDenied, "only people end a call")
        }
        guard call.end == nil else { return nil }
        var (end, seen) = (asked, Set<UserID>())
        end.participants = try asked.participants.filter {
            try seen.insert($0).inserted && rows.anyMember(conversation, $0) != nil
        }
        (call.end, call.endSeq) = (end, head.seq + 1)
        var message = before
        message.content.call = call
        applier.replace(stored, by: message)
        return end
    }

    /// Empties the entry that tells of the end of a message's call.
    func eraseEnd(of entry: Entry, _ message: Message) throws {
        // A repair may have put something else in its place.
        guard let call = message.content.call, call.end != nil,
            var told = try rows.entry(entry.conversation, call.endSeq)?.entry,
            case .annotation(entry.seq, .callEnd) = told.body
        else { return }
        told.body = .annotation(target: entry.seq, .callEnd(VoiceCallEnd()))
        rows.put(.entries, KeySchema.entry(told.conversation, told.seq), EntryCodec.encode(told))
    }
}
