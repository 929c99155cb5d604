package import ChatModel

/// Who may be in a call, and with whom.
package struct CallSeatQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// Why a device may not be in a call; nil if it may.
    package func objection(to peer: CallPeer, in id: ConversationID, _ seq: EntrySequence) throws
        -> ServiceError?
    {
        if let objection = try objection(to: peer) { return objection }
        guard let member = try view.member(id, peer.user) else {
            return Applier.noConversation
        }
        if member.program != nil { return .onlyPeople }
        // Only a direct conversation has a relation.
        if let block = try view.relation(id, of: peer.user)?.block { return block }
        // Whoever was added during a call may join it, even if they may not read its message.
        let page = try chat.page(of: id, after: max(seq, 1) - 1, limit: 1)
        return page?.entries.contains { $0.seq == seq && $0.isOpenCall } == true ? nil : .callIsOver
    }

    /// Why a device may not be in any call; nil if it may.
    package func objection(to peer: CallPeer) throws -> ServiceError? {
        guard try chat.isActive(peer.user) else { return .accountClosed }
        return try chat.isSignedIn(peer.user, peer.device) ? nil : .signedOut
    }

    /// Those of `users` who may hear `user`: members who are people, with no block in either
    /// direction. Whoever cannot be checked, because a shard is down, is left out.
    package func hearers(
        of user: UserID, in id: ConversationID, among users: [UserID], _ names: Names
    ) throws -> [UserID] {
        try chat.collect(users) { other -> UserID? in
            guard let member = try view.member(id, other), member.program == nil else { return nil }
            return try isBlock(between: user, other, names) ? nil : other
        }.values
    }

    /// Whether one of two blocks the other.
    package func isBlock(between user: UserID, _ other: UserID, _ names: Names) throws -> Bool {
        if user == other { return false }
        return try view.relation(try chat.relations.pair(user, other, names), of: user)?.block
            != nil
    }

    /// Whether browsers must hide their addresses from each other, because a guest is a member. A
    /// large group is not searched for guests, and always hides them.
    package func isRelayOnly(_ id: ConversationID) throws -> Bool {
        guard try view.head(id)?.isSmall(limits) == true else { return true }
        var hasGuest = false
        try view.scanMembers(id) { _, row in
            hasGuest = row.isGuest && row.left == nil
            return !hasGuest
        }
        return hasGuest
    }
}
