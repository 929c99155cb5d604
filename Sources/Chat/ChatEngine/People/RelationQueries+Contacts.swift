import Bytes
package import ChatModel
import LSMTree

/// Who knows whom: by the conversations that they share.
extension RelationQueries {
    /// Those of `others` who share a direct conversation or a small group with a user and have
    /// taken part in it: who was only put into one shows nobody whether they are there.
    package func contacts(of user: UserID, among others: Set<UserID>) throws -> Set<UserID> {
        try company(CompanyQuestion(user: user, others: others, areContacts: true))
    }

    /// Those of `others` who share any conversation with a user: they see each other's names.
    /// `unlisted` are conversations that may not have reached the user's list yet.
    package func acquaintances(
        of user: UserID, among others: Set<UserID>, besides unlisted: [ConversationID] = []
    ) throws -> Set<UserID> {
        try company(
            CompanyQuestion(user: user, others: others, areContacts: false, unlisted: unlisted))
    }

    /// Whoever is known only from a shard that is down counts as a stranger.
    private func company(_ question: CompanyQuestion) throws -> Set<UserID> {
        question.others.isEmpty ? [] : Set(try chat.gather(question).parts.joined())
    }

    /// Goes through the user's conversations once, however many people are asked about.
    func answer(_ question: CompanyQuestion) throws -> Set<UserID> {
        let (user, others) = (question.user, question.others)
        var strangers = others
        func isShared(_ head: HeadRow) -> Bool {
            question.areContacts ? head.isSmall(limits) : head.kind == .group || head.m > 0
        }
        // A deleted account has left its groups, but they still show its old name.
        func counts(_ other: UserID, _ row: MemberRow) throws -> Bool {
            try question.areContacts
                ? row.isContact : row.left == nil || chat.account(other).isDeleted
        }
        func visit(_ conversation: ConversationID) throws {
            guard try view.member(conversation, user) != nil,
                let head = try view.head(conversation), isShared(head)
            else { return }
            // Rows side by side cost little; past members have some, too, and there may be many.
            var left = strangers.count * 4
            var isWhole = true
            try view.scanMembers(conversation) { member, row in
                if strangers.contains(member), try counts(member, row) { strangers.remove(member) }
                left -= 1
                isWhole = left > 0
                return isWhole
            }
            if !isWhole {
                strangers = try strangers.filter { other in
                    try view.anyMember(conversation, other).map { try !counts(other, $0) } ?? true
                }
            }
        }
        try chat.list.scanList(of: user) { conversation, _ in
            try visit(conversation)
            return !strangers.isEmpty
        }
        for conversation in question.unlisted
        where !strangers.isEmpty && chat.isInScope(conversation) {
            try visit(conversation)
        }
        return others.subtracting(strangers)
    }

    /// Whether a member has taken part in a conversation: then others in it see them come and go.
    package func isContact(_ user: UserID, in conversation: ConversationID) throws -> Bool {
        try view.anyMember(conversation, user)?.isContact ?? false
    }

    /// Users who have changed their name or picture since a time: the latest of each shard, and
    /// about `limit` in all.
    package func changedProfiles(since ms: Milliseconds, limit: Int) throws -> [UserID] {
        var found: [UserID] = []
        let share = limit / shards.owners(of: .accounts).count
        for shard in ShardTable.changedProfiles.prefixes(in: shards) {
            var left = share
            let prefix = KeySchema.changedProfile(shard, at: 0).count
            try view.scan(
                .meta, from: KeySchema.changedProfile(shard, at: ms),
                to: KeySchema.changedProfile(shard, at: .max), isReversed: true
            ) { key, _ in
                guard let user = UserID(bytes: key[min(prefix, key.count)...]) else {
                    throw EngineError.corruptRow(
                        keyspace: Keyspace.meta.rawValue, key: [UInt8](key), found: "a key's length"
                    )
                }
                found.append(user)
                left -= 1
                return left > 0
            }
        }
        return found
    }
}
