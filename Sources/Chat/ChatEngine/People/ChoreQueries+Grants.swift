package import ChatModel
import LSMTree

extension ChoreQueries {
    /// At most `limit` grants of a shard that are due before a time, the latest first.
    package func latestGrants(
        in shard: UInt16, before ms: Milliseconds, limit: Int
    ) throws -> [(user: UserID, grant: Grant)] {
        var users: [UserID] = []
        try view.scan(
            .meta, from: ShardTable.grants.key(at: 0, in: shard),
            to: ShardTable.grants.key(at: ms, in: shard), isReversed: true
        ) { key, _ in
            if let user = UserID(bytes: key.suffix(16)) { users.append(user) }
            return users.count < limit
        }
        return try users.compactMap { user in try view.grant(user).map { (user, $0) } }
    }
}
