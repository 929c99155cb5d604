package import ChatModel

/// Checks of users' lists, for tests and the simulator.
extension FeedQueries {
    /// The first row of a user's list that does not agree with its conversation, in words; nil when
    /// all do, as they must once all work is done.
    package func feedProblem(of user: UserID) throws -> String? {
        var problem: String?
        try FeedRow.scan(view, of: user) { conversation, row in
            guard let member = try view.anyMember(conversation, user) else {
                problem = "the list of \(user) names \(conversation), which has no such member"
                return false
            }
            if row.leftSeq != member.left?.seq {
                problem =
                    "the list of \(user) has them leave \(conversation) at \(row.leftSeq ?? 0), "
                    + "the conversation at \(member.left?.seq ?? 0)"
            }
            return problem == nil
        }
        return problem
    }

    /// Where the ``ListCache`` gives another answer than the plain scan, in words; nil if nowhere.
    package func cacheProblem(of user: UserID, since position: FeedPosition) throws -> String? {
        let plain = ChatQueries(view, limits: limits, shards: shards)
        let (found, due) = try (allChanges(user, position), plain.feeds.allChanges(user, position))
        guard found == due else {
            return "\(user) resumes at \(position.turns) with \(found), not \(due)"
        }
        func rights(_ queries: ChatQueries<View>) throws -> String {
            let reach = try queries.search.reach(of: user, besides: [])
            return "\(reach.spans) \(reach.sights.filter { $0.hasLeft || $0.isEncrypted })"
        }
        if case let kept = try rights(chat), try kept != rights(plain) {
            return "\(user) may search \(kept)"
        }
        for haveLeft in [false, true] {
            let page = try chat.list.conversations(of: user, limit: 2, haveLeft: haveLeft)
            if try page != plain.list.conversations(of: user, limit: 2, haveLeft: haveLeft) {
                return "the list of \(user) begins with \(page.items.map(\.state.conversation))"
            }
        }
        return nil
    }

    /// Whether the ``ListCache`` lets a resume pass over a conversation although its shard has
    /// changed. Only then does ``cacheProblem(of:since:)`` compare two different ways.
    package func passesOverRows(of user: UserID, since position: FeedPosition) -> Bool {
        guard let lists, let list = lists.list(of: user) else { return false }
        return zip(list.parts.indices, position.turns(in: shards) ?? []).contains { index, turn in
            let part = list.parts[index]
            let difference = lists.difference(turn, part.stamp.turn, in: shards.dataShards[index])
            return turn < part.stamp.turn
                && part.items.contains { !difference.mayInclude($0.conversation) }
        }
    }

    private func allChanges(_ user: UserID, _ position: FeedPosition) throws -> [ConversationID] {
        var parts = [try changes(for: user, since: position)]
        while let last = parts.last?.last {
            parts.append(try changes(for: user, since: position, after: last))
        }
        return parts.flatMap(\.changed).map(\.conversation)
    }
}
