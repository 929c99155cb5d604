import ChatEngine
import ChatModel
package import NodeCore
import Replication

/// Ends the copies of reported texts when their time is over. Apply checks the time again.
package struct ReportCopies: Sendable {
    private let shards: Shards

    package init(shards: Shards) { self.shards = shards }

    /// Does nothing unless this node leads the meta shard. What fails is found by the next call.
    package func expire() {
        guard shards.leads(ShardMap.meta) else { return }
        let found: Answer<Bool> = { [self] result in
            guard case .success(true) = result else { return }
            shards.propose(.people(.server(.expireReportCopies))) {
                if case .success(.done) = $0 { expire() }
            }
        }
        shards.onUpkeepLane(.any, found) { try $0.reports.hasDueReportCopies() }
    }
}
