import ChatModel

/// Friends, blocks, and who may write.
extension DumbChat {
    /// From one user to another.
    struct Arrow: Hashable {
        let from: UserID
        let to: UserID

        init(_ from: UserID, _ to: UserID) { (self.from, self.to) = (from, to) }

        var back: Arrow { Arrow(to, from) }
    }

    func view(_ arrow: Arrow) -> RelationView {
        var state: FriendState?
        if wishes.contains(arrow) { state = .asked }
        if wishes.contains(arrow.back) { state = state == nil ? .asking : .friends }
        return RelationView(user: arrow.to, state: state, isBlocked: blocks.contains(arrow))
    }

    func areFriends(_ arrow: Arrow) -> Bool { wishes.isSuperset(of: [arrow, arrow.back]) }

    private func excludes(_ circle: Circle?, _ arrow: Arrow) -> Bool {
        circle == .nobody || (circle == .friends && !areFriends(arrow))
    }

    mutating func relate(_ arrow: Arrow, _ change: RelationChange) -> Answer {
        if arrow == arrow.back { return .refused(.invalidArgument) }
        let both = [arrow, arrow.back]
        let before = both.map(view)
        switch change {
        case .friend(true):
            if !blocks.isDisjoint(with: both) { return refuse(.permissionDenied, .wishAcrossBlock) }
            wishes.insert(arrow)
            if areFriends(arrow) { reached.insert(.friends) }
        case .friend(false): wishes.subtract(both)
        case .block(true):
            if areFriends(arrow) { reached.insert(.friendBlocked) }
            wishes.subtract(both)
            blocks.insert(arrow)
        case .block(false): blocks.remove(arrow)
        case .setWriters(let circle): writers[arrow] = circle
        }
        for (side, old) in zip(both, before) where view(side) != old {
            events.append(.relation(user: side.from, view(side)))
        }
        return .done
    }

    /// What keeps a member from writing; `peer` is for a conversation that does not exist yet.
    func obstacle(
        to user: UserID, in id: ConversationID, peer: UserID? = nil, isReply: Bool = false
    ) -> Situation? {
        let room = conversations[id]
        if let room, room.isAdminsOnly, room.present[user]?.role == .member {
            return isReply && room.letsMembersReply ? nil : .adminsOnly
        }
        guard let peer = room?.peer(of: user) ?? peer else { return nil }
        let arrow = Arrow(user, peer)
        if blocks.contains(arrow) { return .blocking }
        if blocks.contains(arrow.back) { return .blocked }
        if room?.members[peer]?.hasTakenPart == true { return nil }
        return excludes(writers[arrow.back], arrow) ? .notAmongWriters : nil
    }

    /// Why one may not begin a conversation with another, or add them to a group.
    func refusal(of arrow: Arrow, _ circle: (Account) -> Circle) -> ErrorCode? {
        if people[arrow.from]?.account.isGuest == true { return .permissionDenied }
        guard let other = people[arrow.to], !other.account.isDeleted else { return .notFound }
        if arrow == arrow.back { return nil }
        return finds(arrow) && !excludes(circle(other.account), arrow) ? nil : .permissionDenied
    }

    /// Whether one finds the other in the directory.
    func finds(_ arrow: Arrow) -> Bool {
        guard let other = people[arrow.to] else { return false }
        if case .guest(let id, _)? = people[arrow.from]?.account.kind {
            let members = conversations[id]?.members
            guard let own = members?[arrow.from], let met = members?[arrow.to],
                met.joined <= own.leftAt ?? .max
            else { return false }
        }
        return other.isActive && !other.account.isGuest && !blocks.contains(arrow.back)
    }
}
