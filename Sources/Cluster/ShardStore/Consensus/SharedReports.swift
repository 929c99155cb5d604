import RaftCore
import Replication
import Synchronization

/// The newest reports of the consensus lane.
package final class SharedReports: Sendable {
    private let state = Mutex<(shards: [ShardReport], verified: [GroupID: LogIndex])>(([], [:]))

    /// How all shards stood half a second ago at most. Any thread.
    package func get() -> [ShardReport] {
        state.withLock { state in
            state.shards.map { shard in
                var report = shard
                report.verifiedIndex = state.verified[shard.shard]
                return report
            }
        }
    }

    func set(_ reports: [ShardReport]) { state.withLock { $0.shards = reports } }

    /// Up to where shards were found equal to other replicas.
    func set(verified: [GroupID: LogIndex]) { state.withLock { $0.verified = verified } }
}
