import Bytes
package import ChatModel
import LSMTree

/// Conversations and their members, for operators.
package struct InventoryQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// A page ends once so many rows of members were read in search of owners.
    private static var memberRowsMax: Int { 20_000 }
    private static var ownersMax: UInt64 { 5 }

    /// A page of all conversations, or of those that a user belongs or belonged to.
    package func conversationList(of user: UserID?, _ listing: Listing) throws -> ConversationList {
        let last: ConversationID? = try listing.place()
        let isFarWalk = user == nil && view.remote != nil
        let count = min(
            chat.clamp(listing.limit), isFarWalk ? ChatQueries<View>.remoteStepsMax : .max)
        let answering = try chat.narrowedToAnswering()
        var ids: [ConversationID] = []
        if let user {
            try answering.list.scanList(of: user, after: last, limit: count + 1) { id, _ in
                ids.append(id)
                return true
            }
        } else {
            for shard in shards.owners(of: .conversations)
            where answering.scope?.contains(shard) ?? true {
                guard let slots = shards.slots(of: shard),
                    last?.slot ?? slots.upperBound <= slots.upperBound
                else { continue }
                ids += try chat.list.conversations(
                    in: slots, after: last.flatMap { slots.contains($0.slot) ? $0 : nil },
                    limit: count + 1 - ids.count)
            }
        }
        try chat.prefetch(ids.prefix(count).filter { !chat.isLocal($0.slot) }) {
            (try view.head($0), try RetentionRow.read(view, $0))
        }
        var (list, rowsRead) = (ConversationList(), 0)
        if chat.hasMetSilence { list.partial = true }
        for id in ids.prefix(count) where rowsRead < Self.memberRowsMax {
            // Friends who never wrote to each other have rows, but no conversation.
            if let head = try view.head(id) {
                list.conversations.append(try summary(of: id, head, &rowsRead))
            }
            list.cursor = id == ids.last ? nil : id.description
        }
        return list
    }

    /// One conversation; throws if there is none.
    package func summary(of id: ConversationID) throws -> ConversationFacts {
        var rowsRead = 0
        return try summary(of: id, existingHead(id), &rowsRead)
    }

    /// A page of the present members; throws if there is no such conversation.
    package func memberList(of id: ConversationID, _ listing: Listing) throws -> MemberList {
        _ = try existingHead(id)
        var list = MemberList()
        try view.scanMembers(id, from: try listing.place()) { user, row in
            if row.left != nil { return true }
            if list.members.count == chat.clamp(listing.limit) {
                list.cursor = user.description
            } else {
                list.members.append(try summary(of: user, row))
            }
            return list.cursor == nil
        }
        return list
    }

    private func existingHead(_ id: ConversationID) throws -> HeadRow {
        guard let head = try view.head(id) else {
            throw ServiceError(.notFound, "no such conversation")
        }
        return head
    }

    private func summary(
        of id: ConversationID, _ head: HeadRow, _ rowsRead: inout Int
    ) throws -> ConversationFacts {
        var shown = ConversationFacts()
        (shown.id, shown.kind, shown.title) = (id.description, "\(head.kind)", head.title)
        shown.memberCount = Int(clamping: head.memberCount)
        shown.messageCount = Int(clamping: head.m)
        shown.lastAt =
            UTCTime(ms: try chat.times(of: id, head).shown(head.lastAtMs, of: head.seq)).iso
        (shown.open, shown.exempt) = (head.isOpen, try RetentionRow.read(view, id).choice.isExempt)
        let wanted = head.kind == .direct ? head.memberCount : min(head.ownerCount, Self.ownersMax)
        try view.scanMembers(id) { user, row in
            rowsRead += 1
            if row.left == nil, head.kind == .direct || row.role == .owner {
                shown.people.append(try summary(of: user, row))
            }
            return shown.people.count < wanted
        }
        return shown
    }

    private func summary(of id: UserID, _ row: MemberRow) throws -> MemberFacts {
        let (user, account) = (try chat.user(id), try chat.account(id))
        var shown = MemberFacts()
        (shown.id, shown.role) = (id.description, "\(row.role)")
        (shown.username, shown.displayName) = (user?.username ?? "", user?.displayName ?? "")
        shown.state =
            switch account.status {
            case .deleted, .erased: "deleted"
            case .disabled: "disabled"
            case .active where account.isGuest: "guest"
            case .active where account.program != nil: account.program == .bot ? "bot" : "webhook"
            case .active: try view.isUnclaimed(id) ? "unclaimed" : "active"
            }
        return shown
    }
}

extension Listing {
    /// The cursor of a list that ascends by id.
    fileprivate func place<Kind>() throws -> Identifier<Kind>? {
        try cursor.map { cursor in
            guard let id = Identifier<Kind>(cursor) else {
                throw ServiceError.invalid("cursor", "is not one of ours")
            }
            return id
        }
    }
}
