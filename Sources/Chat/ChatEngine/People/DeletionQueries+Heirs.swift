package import ChatModel
import LSMTree

/// Who takes a group over. Accounts lie in other shards than the group, so a node looks this up
/// before it proposes that somebody leaves.
extension DeletionQueries {
    /// A command names several heirs, since some may leave before it is applied.
    private static var heirsMax: Int { 8 }

    /// The first members in line who can sign in, or else those whose imported accounts still wait
    /// for their owners. Restricted accounts inherit nothing: if there are any, the list ends
    /// with the server, which stands for ending the group.
    ///
    /// Any member may inherit the group just before they leave, too. But a large group is not read
    /// through for each plain member who goes.
    package func heirs(of user: UserID, in group: ConversationID) throws -> [UserID] {
        guard let (head, member) = try chat.place(of: user, in: group), head.kind == .group,
            member.left == nil, member.role >= .admin || head.isSmall(limits)
        else { return [] }
        var (present, awaited, others): ([UserID], [UserID], [UserID]) = ([], [], [])
        var hasRestricted = false
        for (heir, row) in try MemberRules.succession(view, in: group, after: user, isByRole: true)
        {
            if present.count == Self.heirsMax { break }
            let account = try chat.account(heir)
            if account.isRestricted {
                hasRestricted = true
            } else if row.isGuest || account.status != .active {
                others.append(heir)
            } else if try view.isUnclaimed(heir) {
                awaited.append(heir)
            } else {
                present.append(heir)
            }
        }
        // Apply's own choice, if all who are named have gone, could be a restricted account.
        if hasRestricted {
            let named = (present + awaited + others).prefix(Self.heirsMax)
            return named.count < Self.heirsMax ? named + [.server] : Array(named)
        }
        return Array((present + awaited).prefix(Self.heirsMax))
    }
}

extension MemberRules {
    /// The other people in the order in which they inherit: guests last, the higher role first if
    /// `isByRole`, then whoever joined first. The id breaks ties, because all replicas must agree
    /// and a sort need not be stable.
    static func succession(
        _ view: some RowView,
        in group: ConversationID, after user: UserID, isByRole: Bool
    ) throws -> [(user: UserID, row: MemberRow)] {
        func rank(_ row: MemberRow) -> (Int, Int, EntrySequence) {
            (row.isGuest ? 1 : 0, isByRole ? -Int(row.role.rawValue) : 0, row.joinedSeq)
        }
        var others: [(user: UserID, row: MemberRow)] = []
        try view.scanMembers(group) { other, row in
            if other != user, row.left == nil, row.program == nil { others.append((other, row)) }
            return true
        }
        return others.sorted {
            rank($0.row) == rank($1.row) ? $0.user < $1.user : rank($0.row) < rank($1.row)
        }
    }
}
