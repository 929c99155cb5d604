import ChatModel
import ChatSearch
import Platform

/// The lanes of a node, beside those of its store, its search index and its media workers.
final class NodeLanes: Sendable {
    let feeds: any Lane
    /// Runs periodic and delayed jobs, which must be short.
    let timer: any Lane
    /// Delivers refusals, so that no answer comes inline.
    let answers: any Lane
    /// Watches the free space. Writing the ballast takes too long for the timer's lane.
    let disk: any Lane
    let readers: FairLanes
    let hashers: FairLanes
    /// Writes uploads.
    let blobs: LanePool
    /// These sync uploads. A short file does not queue behind the megabytes of a long one.
    let shortSyncs: LanePool
    let longSyncs: LanePool
    let searchers: FairLanes
    /// Runs the long reads of retention and backups.
    let upkeep: LanePool

    init(_ configuration: NodeConfiguration, _ scheduler: any Scheduler) {
        feeds = scheduler.lane("feeds")
        timer = scheduler.lane("timer")
        answers = scheduler.lane("answers")
        disk = scheduler.lane("disk")
        readers = FairLanes(
            name: "read", count: configuration.readLanes, limit: NodeLimits.questionsMax,
            isSerial: configuration.limits.isRateLimited, scheduler: scheduler)
        hashers = FairLanes(
            name: "hash", count: configuration.hashLanes, limit: NodeLimits.hashesMax,
            scheduler: scheduler)
        blobs = LanePool(
            name: "blob", count: 2, limit: NodeLimits.blobJobsMax, scheduler: scheduler)
        shortSyncs = LanePool(
            name: "blob-short", count: 1, limit: NodeLimits.blobJobsMax, scheduler: scheduler)
        longSyncs = LanePool(
            name: "blob-long", count: 2, limit: NodeLimits.blobJobsMax, scheduler: scheduler)
        searchers = FairLanes(
            name: "search-read", count: configuration.readLanes, limit: SearchLimits.searchesMax,
            isSerial: configuration.limits.isRateLimited, scheduler: scheduler)
        upkeep = LanePool(name: "upkeep", count: 1, limit: 256, scheduler: scheduler)
    }

    /// Refuses further requests, and returns when those that wait are done.
    func stopPools() {
        hashers.stop()
        readers.stop()
        searchers.stop()
        blobs.stop()
        shortSyncs.stop()
        longSyncs.stop()
        upkeep.stop()
    }
}
