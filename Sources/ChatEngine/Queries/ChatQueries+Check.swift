package import ChatModel

/// What must be true between rows of different partitions once all work is done. The simulator asks
/// at the end of a run.
extension ChatQueries {
    /// The first row of a user's list that does not agree with its conversation, in words; nil when
    /// all do.
    package func feedProblem(of user: UserID) throws -> String? {
        var problem: String?
        try view.scanFeedRows(of: user) { conversation, row in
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
}
