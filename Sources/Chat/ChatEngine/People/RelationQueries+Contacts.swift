import Bytes
package import ChatModel
import LSMTree

/// Who knows whom: by the conversations that they share.
extension RelationQueries {
    /// Reading a head and starting a scan costs about as much as so many look-ups.
    private static var lookUpsPerScan: Int { 4 }
    /// A look-up costs about as much as so many rows that lie side by side.
    private static var rowsPerLookUp: Int { 4 }

    /// Those of `users` whose presence the asker may see: the asker, and friends and contacts who
    /// neither block the asker nor hide. Contacts share a direct conversation or a small group with
    /// the asker and have taken part in it: who was only put into one shows nobody whether they are
    /// there. A shard that is down grants nothing.
    ///
    /// - Parameter likely: a conversation in which to look first. It changes no answer.
    package func showingPresence(
        to asker: UserID, among users: [UserID], likely: ConversationID? = nil, _ names: Names
    ) throws -> Set<UserID> {
        var question = CompanyQuestion(
            user: asker, others: [], areContacts: true, likely: likely,
            // With plain names, two users may have a second direct conversation.
            maySkipDirects: !names.hasPlainOnes)
        let peers = try chat.collect(Set(users).sorted()) { user -> UserID? in
            if user == asker { return nil }
            let direct = try pair(asker, user, names)
            let relation = try view.relation(direct, of: asker)
            if relation?.other.blocks == true { return nil }
            if try relation?.areFriends == true || isContact(user, in: direct) { return user }
            question.others.insert(user)
            return nil
        }.values
        var shown = try company(question).union(peers).filter { try chat.showsPresence($0) }
        if users.contains(asker) { shown.insert(asker) }
        return shown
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
        var strangers = question.others
        func visit(_ conversation: ConversationID) throws -> Bool {
            for other in try company(among: strangers, in: conversation, question) {
                strangers.remove(other)
            }
            return !strangers.isEmpty
        }
        try walkList(for: question, visit)
        for conversation in question.unlisted
        where !strangers.isEmpty && chat.isInScope(conversation) {
            _ = try visit(conversation)
        }
        return question.others.subtracting(strangers)
    }

    /// Visits the user's conversations that may hold company, until `visit` answers false.
    private func walkList(
        for question: CompanyQuestion, _ visit: (ConversationID) throws -> Bool
    ) throws {
        let user = question.user
        let kept = lists == nil ? nil : try chat.list.currentList(of: user)
        guard var list = kept, list.count < ListQueries<View>.listMax
        else {
            return try chat.list.scanList(of: user) { conversation, _ in try visit(conversation) }
        }
        defer { lists?.keep(list, of: user) }
        if let likely = question.likely, chat.isInScope(likely),
            list.parts[shards.place(of: likely.slot)].contains(likely), try !visit(likely)
        {
            return
        }
        for place in list.parts.indices where chat.scope?.contains(shards.dataShards[place]) ?? true
        {
            for index in list.parts[place].items.indices {
                var item = list.parts[place].items[index]
                if item.conversation == question.likely { continue }
                if question.maySkipDirects {
                    if item.isDirect == nil, let head = try view.head(item.conversation) {
                        item.isDirect = head.kind == .direct
                        list.parts[place].items[index] = item
                    }
                    if item.isDirect == true { continue }
                }
                guard try visit(item.conversation) else { return }
            }
        }
    }

    /// Those of `strangers` whom one conversation makes known. Most conversations hold none, so the
    /// user's own place in it is read last.
    private func company(
        among strangers: Set<UserID>, in conversation: ConversationID, _ question: CompanyQuestion
    ) throws -> [UserID] {
        func sharedHead() throws -> HeadRow? {
            guard let head = try view.head(conversation),
                question.areContacts ? head.isSmall(limits) : head.kind == .group || head.m > 0
            else { return nil }
            return head
        }
        // A deleted account has left its groups, but they still show its old name.
        func counts(_ other: UserID, _ row: MemberRow) throws -> Bool {
            try question.areContacts
                ? row.isContact : row.left == nil || chat.account(other).isDeleted
        }
        func lookUp() throws -> [UserID] {
            try strangers.compactMap { other in
                try view.anyMember(conversation, other).flatMap {
                    try counts(other, $0) ? other : nil
                }
            }
        }
        var found: [UserID] = []
        if strangers.count <= Self.lookUpsPerScan {
            found = try lookUp()
            if try found.isEmpty || sharedHead() == nil { return [] }
        } else {
            guard let head = try sharedHead() else { return [] }
            // Past members have rows, too, and there may be many.
            var left = strangers.count * Self.rowsPerLookUp
            var isWhole = head.memberCount < left
            if isWhole {
                try view.scanMemberKeys(conversation) { other, key, value in
                    if strangers.contains(other),
                        try counts(other, view.row(.conversations, key, value: value))
                    {
                        found.append(other)
                    }
                    left -= 1
                    isWhole = left > 0
                    return isWhole
                }
            }
            if !isWhole { found = try lookUp() }
        }
        return try found.isEmpty || chat.isMember(question.user, of: conversation) ? found : []
    }

    /// Whether a member has taken part in a conversation: then others in it see them come and go.
    package func isContact(_ user: UserID, in conversation: ConversationID) throws -> Bool {
        try view.anyMember(conversation, user)?.isContact ?? false
    }

    /// Users who have changed their name or picture since a time: the latest of each shard, and
    /// about `limit` in all.
    package func changedProfiles(since ms: Milliseconds, limit: Int) throws -> [UserID] {
        try latest(in: .changedProfiles, since: ms, limit: limit)
    }

    /// The same for any table of times and users. The latest comes first.
    func latest(in table: ShardTable, since ms: Milliseconds, limit: Int) throws -> [UserID] {
        var found: [TableRow<UserKind>] = []
        let share = limit / shards.owners(of: .accounts).count
        for shard in table.prefixes(in: shards) {
            var left = share
            let first = table.key(at: ms, in: shard)
            let prefix = first.count
            try view.scan(
                .meta, from: first, to: table.key(at: .max, in: shard), isReversed: true
            ) { key, _ in
                guard let user = UserID(bytes: key[min(prefix, key.count)...]) else {
                    throw EngineError.corruptRow(
                        keyspace: Keyspace.meta.rawValue, key: [UInt8](key), found: "a key's length"
                    )
                }
                found.append(TableRow(key: [UInt8](key), id: user))
                left -= 1
                return left > 0
            }
        }
        return found.sorted { $1.place.lexicographicallyPrecedes($0.place) }.map(\.id)
    }
}
