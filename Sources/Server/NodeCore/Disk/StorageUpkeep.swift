package import BlobStore
import ChatEngine
import ChatMedia
import ChatModel
import LSMTree
import Platform
package import ShardStore

/// The periodic care of a node's storage: free space, the scrub, the time of idle shards, and the
/// durable end of the media volumes.
package final class StorageUpkeep: Sendable {
    private let shards: Shards
    private let store: ShardStore
    private let blobs: BlobStore
    private let disk: DiskWatch
    private let lanes: NodeLanes
    private let configuration: NodeConfiguration
    private let fail: @Sendable (NodeFailure) -> Void

    package init(
        shards: Shards, store: ShardStore, blobs: BlobStore, disk: DiskWatch, lanes: NodeLanes,
        configuration: NodeConfiguration, fail: @escaping @Sendable (NodeFailure) -> Void
    ) {
        self.shards = shards
        self.store = store
        self.blobs = blobs
        self.disk = disk
        self.lanes = lanes
        self.configuration = configuration
        self.fail = fail
    }

    /// Checks the disk at the next tick, and again at the first tick after each check has ended.
    package func watchDisk() {
        store.ticker.submit(after: .seconds(1), on: lanes.disk) { [self] in
            if shards.isStopping { return }
            disk.tick()
            let nowMs = shards.wallMs
            if isScrubHour(nowMs) { store.tree.scrub(nowMs: nowMs) }
            watchDisk()
        }
    }

    /// The members of a cluster scrub one after the other, each in its part of the day: a member
    /// that finds corruption is rebuilt, and two that find some at once would be a lost quorum.
    private func isScrubHour(_ nowMs: Milliseconds) -> Bool {
        let members = store.cluster.map.nodes.map(\.number)
        guard let place = members.firstIndex(of: store.cluster.node) else { return true }
        let part = NodeLimits.dayMs / UInt64(members.count)
        return nowMs % NodeLimits.dayMs / part == UInt64((place + 1) % members.count)
    }

    /// Gives an empty batch to each shard that is led here and whose time is not the clock's. An
    /// idle shard's time then moves on, so that expired files can go and delays end, and a shard
    /// that is ahead of the clock stops showing wrong times.
    package func followClock() {
        let nowMs = shards.wallMs
        let queries = ChatQueries(store.tree.snapshot())
        for shard in shards.map.all where shards.leads(shard) {
            // The readers that need these rows report the error.
            guard let stampMs = try? queries.stampMs(of: UInt16(shard)) else { continue }
            let isIdle = stampMs + configuration.media.graceMs / 2 <= nowMs
            let isAhead = (try? queries.isAhead(UInt16(shard), of: nowMs)) == true
            if isIdle || isAhead { store.beat(shard) }
        }
    }

    /// Writes down how far the media volumes are durable, so that corruption is told from a torn
    /// tail.
    package func markBlobs() {
        _ = lanes.blobs.run { [blobs, fail] in
            do throws(BlobError) {
                try blobs.mark()
            } catch .disk(let error) where error.isWaitedOut {
                // The next round writes the mark. No data depends on it.
                return
            } catch {
                fail(.blobs(error))
            }
        }
    }
}
