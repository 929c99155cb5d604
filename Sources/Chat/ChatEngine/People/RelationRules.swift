import ChatModel
import LSMTree

/// Friends and blocks.
struct RelationRules: Rules {
    let applier: Applier

    func relate(
        _ pair: ConversationID, by user: UserID, peer: UserID, _ change: RelationChange
    ) throws {
        guard user != peer else { throw ServiceError.invalid("user", "is yourself") }
        let none = RelationRow(own: .init(user: user), other: .init(user: peer))
        let before = try rows.relation(pair, of: user) ?? none
        var after = before
        switch change {
        case .friend(true):
            if let block = before.block { throw block }
            after.own.wantsFriend = true
        case .friend(false): break
        case .block(let isOn): after.own.blocks = isOn
        case .setWriters(let circle): after.own.writers = circle
        }
        if change == .friend(false) || after.own.blocks {
            (after.own.wantsFriend, after.other.wantsFriend) = (false, false)
        }
        if after == before { return }
        if after == none {
            rows.delete(.conversations, KeySchema.relation(pair))
        } else {
            rows.put(.conversations, KeySchema.relation(pair), after)
        }
        if after.view != before.view { note(after, of: pair) }
        if after.flipped.view != before.flipped.view { note(after.flipped, of: pair) }
    }

    private func note(_ relation: RelationRow, of pair: ConversationID) {
        let (user, view) = (relation.own.user, relation.view)
        list(view.state != nil ? pair : nil, in: .friends, of: user, with: view.user)
        list(view.isBlocked ? pair : nil, in: .blocks, of: user, with: view.user)
        applier.events.append(.relation(user: user, view))
    }

    /// Puts a pair in one of a user's tables; nil takes it out.
    func list(_ pair: ConversationID?, in table: ShardTable, of user: UserID, with peer: UserID) {
        let key = table.key(user.bytes + peer.bytes, in: shard)
        if let pair { rows.put(.meta, key, pair) } else { rows.delete(.meta, key) }
    }

    /// Notes that a member has opened a conversation or written in it.
    func takePart(
        _ user: UserID, _ before: MemberRow, in conversation: ConversationID, _ head: HeadRow
    ) {
        var member = before
        member.hasTakenPart = true
        rows.put(member, of: user, in: conversation)
        if head.kind == .direct { list(nil, in: .unanswered, of: user, with: head.createdBy) }
    }
}
