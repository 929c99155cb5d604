/// What becomes of a kind of row when a restore or a rollback goes back to older rows.
enum RestoreRule: Equatable {
    /// What a newer row can close or erase. ``Closures`` has a branch for each case.
    enum Closure: CaseIterable {
        case entry, droppedEntries, groupRules, membership, block, deletion
        case lastName, password, device, account, eventsURL, identities, secondFactor
        case clusterKey, needForInvitation, needForSecondFactor, invitation
    }

    /// The older row stands, unless enforcing the closure of another kind changes it.
    case older
    /// The older row stands, but what a newer one has closed or erased stays so.
    case newer(Closure)
    /// The one row of each shard is about the old cluster's nodes or logs, and is deleted.
    case dropped
    /// The meta shard's row is deleted for that reason. Those of other shards stand.
    case droppedInMetaShard
}
