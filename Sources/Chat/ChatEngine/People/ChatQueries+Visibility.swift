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
        func shareOne(of conversations: [ConversationID]) throws -> Bool {
            try prefetch(conversations, meet)
            return try conversations.contains(where: meet)
        }
        let own = try account(asker)
        if case .guest(let group, _) = own.kind { return try meet(in: group) }
        guard own.isRestricted || user.isUnclaimed && !own.isOperator else { return true }
        let answering = try narrowed(to: nil).narrowedToAnswering()
        guard user.isUnclaimed else {
            return try shareOne(of: answering.exports.conversations(ever: asker))
        }
        let theirs = try answering.exports.conversations(ever: user.id)
        if try shareOne(of: theirs) { return true }
        if isSought { return false }
        // An app that wrote into a private chat is a member of nothing.
        if theirs.isEmpty { return !hasMetSilence }
        return try !own.isRestricted && theirs.contains { try view.head($0)?.isOpen == true }
    }
}
