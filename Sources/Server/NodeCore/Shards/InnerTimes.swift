import ChatModel
import ShardStore
import Synchronization

/// The inner time of each shard at the last entry that this node has heard of since its start, or
/// 0. The apply lane writes it, and any thread may read it.
final class InnerTimes: Sendable {
    private let times = Mutex<[Milliseconds]>([])

    /// The times by the numbers of their shards.
    var all: [Milliseconds] { times.withLock { $0 } }

    func note(_ ms: Milliseconds, of shard: ShardID) {
        times.withLock { times in
            while times.count <= shard { times.append(0) }
            times[Int(shard)] = max(times[Int(shard)], ms)
        }
    }
}
