package import ChatModel
import LSMTree

/// Who may reach whom.
package struct RelationQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// The partition of two users: that of their direct conversation, or of a new one.
    package func pair(_ user: UserID, _ peer: UserID, _ names: Names) throws -> ConversationID {
        let pairs = names.pairs(user, peer)
        return try pairs.dropLast().first { try view.head($0) != nil } ?? pairs[pairs.count - 1]
    }

    /// Whether two are friends, and whether `peer` blocks `user`.
    package func standing(
        of user: UserID, with peer: UserID, _ names: Names
    ) throws -> (isFriend: Bool, isBlocked: Bool) {
        let relation = try view.relation(try pair(user, peer, names), of: user)
        return (relation?.areFriends ?? false, relation?.other.blocks ?? false)
    }

    /// A user's friends, and those who ask or were asked.
    package func friends(of user: UserID, _ listing: Listing) throws -> ListView<RelationView> {
        try chat.list(.friends, prefix: user.bytes, listing) {
            (row: TableRow<UserKind>) in
            let pair: ConversationID? = try view.row(.meta, row.key)
            return try pair.flatMap { try view.relation($0, of: user)?.view }
        }
    }

    /// Those whom a user blocks.
    package func blocks(of user: UserID, _ listing: Listing) throws -> ListView<UserView> {
        try chat.list(.blocks, prefix: user.bytes, listing) { try self.chat.user($0.id) }
    }

    /// Throws for a guest.
    package func refuseGuest(_ user: UserID) throws {
        if try chat.account(user).isGuest {
            throw ServiceError(.permissionDenied, "a guest takes part in one conversation only")
        }
    }

    /// Throws for a guest and for a restricted account, which reach for nothing by themselves.
    package func refuseConfined(_ user: UserID) throws {
        try refuseGuest(user)
        guard try chat.account(user).isRestricted else { return }
        throw ServiceError(
            .permissionDenied,
            "a restricted account takes part only where others add it; an operator can lift that")
    }

    /// The group of a guest who has left it or was removed from it; nil for everybody else.
    package func formerGroup(ofGuest user: UserID) throws -> ConversationID? {
        guard case .guest(let group, _) = try chat.account(user).kind else { return nil }
        return try view.anyMember(group, user)?.left == nil ? nil : group
    }

    /// Throws unless `peer` exists and lets `user` approach them; `circle` picks the setting.
    package func requireWelcome(
        _ user: UserID, at peer: UserID, mayBeGuest: Bool = false, _ names: Names,
        _ circle: (Account) -> Circle
    ) throws {
        try refuseConfined(user)
        guard let shown = try self.chat.user(peer, asker: user), !shown.isDeleted else {
            throw ServiceError(.notFound, "no user \(peer)")
        }
        if user == peer { return }
        if !mayBeGuest { try refuseGuest(peer) }
        let account = try chat.account(peer)
        if account.program == .webhook { throw ServiceError.webhookOnlyWrites }
        let (isFriend, isBlocked) = try standing(of: user, with: peer, names)
        guard account.status == .active, !isBlocked, circle(account).includes(isFriend: isFriend)
        else { throw ServiceError.unwelcome }
    }
}
