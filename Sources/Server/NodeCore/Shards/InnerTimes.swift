package import ChatModel
package import ShardStore
import Synchronization

/// The inner time of each shard at the last entry that this node has heard of since its start, or
/// 0. The apply lane and the live lane write it, and any thread may read it.
package final class InnerTimes: Sendable {
    private let times = Mutex<[Milliseconds]>([])

    package init() {}

    /// The times by the numbers of their shards.
    package var all: [Milliseconds] { times.withLock { $0 } }

    /// Raises a shard's time. An earlier time is ignored.
    package func note(_ ms: Milliseconds, of shard: ShardID) {
        times.withLock { times in
            while times.count <= shard { times.append(0) }
            times[Int(shard)] = max(times[Int(shard)], ms)
        }
    }
}
