package import ChatModel
import LSMTree

/// Who may know of whom. Every way of finding or reaching an account asks here.
///
/// Guests and restricted accounts know only the people of their conversations. An imported account
/// that nobody has claimed is known only to those who share one with it, and to operators.
extension ChatQueries {
    /// A user as the asker may see them; nil if the asker is not to know of them.
    ///
    /// - Parameter isSought: whether the asker has only a name. Ids cannot be guessed, and come
    ///   with messages whose authors need a name.
    package func user(_ user: UserID, asker: UserID, isSought: Bool = false) throws -> UserView? {
        try prefetch(
            [
                KeySchema.profile(user), KeySchema.account(user), KeySchema.credential(user),
                KeySchema.account(asker),
            ]
        ) { try view.get(.accounts, $0) }
        guard var shown = try self.user(user) else { return nil }
        if user == asker { return shown }
        shown.isUnclaimed = try view.lacksOwner(user)
        return try knows(asker, shown, isSought: isSought) ? shown : nil
    }

    private func knows(_ asker: UserID, _ user: UserView, isSought: Bool) throws -> Bool {
        func meet(in conversation: ConversationID) throws -> Bool {
            guard let sight = try view.sight(of: asker, in: conversation),
                let known = try view.anyMember(conversation, user.id)
            else { return false }
            return known.joinedSeq <= sight.last
        }
        let own = try account(asker)
        if case .guest(let group, _) = own.kind { return try meet(in: group) }
        guard own.isRestricted || user.isUnclaimed && !own.isOperator else { return true }
        let answering = try narrowed(to: nil).narrowedToAnswering()
        guard user.isUnclaimed else { return try answering.isListed(for: [asker], meet) }
        // An empty direct conversation is in one list only, and introduces nobody.
        let haveMet = try answering.isListed(for: [asker, user.id]) {
            try meet(in: $0) && view.head($0).map { $0.kind == .group || $0.m > 0 } == true
        }
        if haveMet || isSought { return haveMet }
        // An app that wrote into a private chat is a member of nothing.
        if try answering.exports.conversations(ever: user.id, limit: 1).isEmpty {
            return !hasMetSilence
        }
        if own.isRestricted { return false }
        return try answering.isListed(for: [user.id]) { try view.head($0)?.isOpen == true }
    }

    /// Whether a conversation passes a test that it can pass only if all these users have it in
    /// their lists. The lists take turns in growing pages, so the walk ends with the shortest.
    private func isListed(
        for users: [UserID], _ passes: (ConversationID) throws -> Bool
    ) throws -> Bool {
        var ends = [ConversationID?](repeating: nil, count: users.count)
        var limit = 8
        while true {
            for (index, user) in users.enumerated() {
                let page = try exports.conversations(ever: user, after: ends[index], limit: limit)
                try prefetch(page, passes)
                if try page.contains(where: passes) { return true }
                if page.count < limit { return false }
                ends[index] = page.last
            }
            limit = min(limit * 4, 2_048)
        }
    }
}
