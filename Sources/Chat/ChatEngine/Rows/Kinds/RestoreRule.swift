/// What becomes of a kind of row when a restore, a rollback or a repair goes back to older rows.
enum RestoreRule: Equatable {
    /// No field decides about access or erasure: the row is content, or follows from other rows.
    /// The older row stands. If it is lost, a repair makes it anew or does without it.
    case older
    /// The older row stands, but what a newer one has withdrawn or protected stays so.
    case newer(Closure)
    /// The one row of each shard is about the old cluster's nodes or logs, and is deleted.
    case dropped
    /// The meta shard's row is deleted for that reason. Those of other shards stand.
    case droppedInMetaShard
}
