import ClusterModel
import Platform
import RaftCore

/// A decided entry on its way to the apply lane, with the answers of those who gave its commands
/// in here.
struct DecidedEntry: Sendable {
    /// Those who wait for consecutive commands of the entry.
    struct Waiters: Sendable {
        /// The number of their first command in the entry.
        let offset: Int
        /// Whole, because a list of their answers costs an allocation for each. They wait for at
        /// most ``StoreLimits/commandTicks`` until they are decided.
        let proposals: [Proposal]

        func fail(_ error: ServiceError) {
            for proposal in proposals { proposal.waiter.fail(error) }
        }
    }

    let shard: ShardID
    let entry: RaftCore.Entry
    let waiters: [Waiters]

    /// The entry comes to nothing here.
    func fail(_ error: ServiceError) {
        for waiters in waiters { waiters.fail(error) }
    }
}

extension [DecidedEntry] {
    /// True if they are applied sooner than a thread is woken.
    var areBrief: Bool { BriefWork.fits(reduce(0) { $0 + $1.entry.payload.count }) }
}
