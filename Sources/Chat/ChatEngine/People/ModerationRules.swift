import ChatModel
import LSMTree

/// What operators do in other people's conversations. The members see an entry from the server.
struct ModerationRules: Rules {
    let applier: Applier

    /// The other owners stay owners.
    func nameOwner(_ user: UserID, of group: ConversationID) throws {
        guard let head = try rows.head(group), head.kind == .group else {
            throw ServiceError(.notFound, "no such group")
        }
        guard let member = try rows.member(group, user), !member.isGuest else {
            throw ServiceError(
                .conflict, "only a member who is no guest can own a group: invite them to it first")
        }
        try MemberRules(applier).add([user], .owner, to: group, by: .server, .owner, head)
    }

    /// Does nothing if the message is erased already.
    func eraseReported(
        _ seq: EntrySequence, in conversation: ConversationID, of user: UserID
    ) throws {
        if try rows.dropped(conversation, around: seq)?.entry(conversation, seq) != nil { return }
        guard var head = try rows.head(conversation),
            let stored = try rows.entry(conversation, seq),
            stored.entry.from == user, case .message(let message) = stored.entry.body
        else { throw ServiceError(.notFound, "no such message") }
        if !message.isErased {
            _ = try applier.erase(stored, message, by: .server, cid: nil, &head)
        }
    }
}
