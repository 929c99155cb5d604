import ChatModel
import ChatSearch
package import Platform
package import Session

/// The lanes of a node, beside those of its store, its search index and its media workers.
package final class NodeLanes: Sendable {
    /// The thread of the ``LiveLane``, if the machine has a core for it.
    let live: (any Lane)?
    package let feeds: any Lane
    /// Runs periodic and delayed jobs, which must be short.
    package let timer: any Lane
    /// Delivers refusals, so that no answer comes inline.
    package let answers: any Lane
    /// Watches the free space. Writing the ballast takes too long for the timer's lane.
    package let disk: any Lane
    let readers: FairLanes
    /// Read the rows of commands that the log is still writing.
    package let prefetchers: LanePool
    package let hashers: FairLanes
    /// Writes uploads.
    package let blobs: LanePool
    /// Finishes short uploads in batches. They do not queue behind the megabytes of long ones.
    package let shortUploads: LanePool
    /// Syncs long uploads.
    package let longSyncs: LanePool
    package let searchers: FairLanes
    /// Runs the long reads of retention and backups.
    let upkeep: LanePool

    package init(
        _ configuration: NodeConfiguration, _ scheduler: any Scheduler, budget: BacklogBudget
    ) {
        let pools = configuration.pools
        live = configuration.pools.hasLiveLane ? scheduler.lane("live") : nil
        feeds = scheduler.lane("feeds")
        timer = scheduler.lane("timer")
        answers = scheduler.lane("answers")
        disk = scheduler.lane("disk")
        readers = FairLanes(
            name: "read", count: pools.reads, limit: NodeLimits.questionsMax,
            isSerial: configuration.limits.isRateLimited, answers: budget.answers,
            scheduler: scheduler)
        // A job that waits long comes after apply, and is of no use.
        prefetchers = LanePool(
            name: "prefetch", count: pools.prefetches, limit: 8 * pools.prefetches,
            scheduler: scheduler)
        hashers = FairLanes(
            name: "hash", count: pools.hashes, limit: NodeLimits.hashesMax,
            scheduler: scheduler)
        blobs = LanePool(
            name: "blob", count: pools.uploads, limit: NodeLimits.blobJobsMax, scheduler: scheduler)
        shortUploads = LanePool(
            name: "blob-short", count: pools.uploadBatches, limit: NodeLimits.blobJobsMax,
            scheduler: scheduler)
        longSyncs = LanePool(
            name: "blob-long", count: pools.fileWrites, limit: NodeLimits.blobJobsMax,
            scheduler: scheduler)
        searchers = FairLanes(
            name: "search-read", count: pools.searches, limit: SearchLimits.searchesMax,
            isSerial: configuration.limits.isRateLimited, answers: budget.answers,
            scheduler: scheduler)
        upkeep = LanePool(name: "upkeep", count: 1, limit: 256, scheduler: scheduler)
    }

    /// Refuses further requests, and returns when those that wait are done.
    package func stopPools() {
        hashers.stop()
        readers.stop()
        prefetchers.stop()
        searchers.stop()
        blobs.stop()
        shortUploads.stop()
        longSyncs.stop()
        upkeep.stop()
    }
}
