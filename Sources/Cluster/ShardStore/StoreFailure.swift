import LSMTree
package import Platform
package import RaftCore
package import Replication

/// Why a store must stop: it can no longer keep what it promises.
package enum StoreFailure: Error, Sendable, CustomStringConvertible {
    /// A write or sync of the log failed.
    case log(any Error)
    /// The tree's background work failed.
    case tree(any Error)
    /// A decided entry could not be applied.
    case apply(ShardID, index: LogIndex, any Error)
    /// A shard's rows are not those of another node's replica.
    case diverged(ShardID, index: LogIndex, node: NodeNumber)

    /// A shard lacks entries that this node had acknowledged.
    case forgot(ShardID)

    /// One message for the person at the terminal.
    package var description: String {
        if let corruption {
            return "\(corruption). The node stops. In a cluster, start it again, and it is rebuilt "
                + "from its peers; if it has the only copy, run magpie-dump db repair"
        }
        return switch self {
        case .log(let error):
            "the log cannot be written: \(error). The node stops so that nothing unsafe is "
                + "acknowledged; \(DiskError.remedy(for: error)), then start it again"
        case .tree(let error):
            "the tables cannot be kept: \(error). The node stops; "
                + "\(DiskError.remedy(for: error)), then start it again"
        case .apply(let shard, let index, let reason):
            "entry \(index) of shard \(shard) cannot be applied: \(reason). The node stops; keep "
                + "the data directory for a report"
        case .diverged(let shard, let index, let node):
            "shard \(shard) differs from node \(node)'s as of entry \(index): one of the two is "
                + "wrong. The node stops; keep both data directories for a report, and bring this "
                + "node back with an empty one"
        case .forgot(let shard):
            "this node lacks entries of shard \(shard) that it had acknowledged, as after its disk "
                + "was set back to an older copy. It stops, so that it cannot vote; start it "
                + "again, and it is rebuilt from its peers"
        }
    }

    /// The corruption in the tables that has stopped the store, if that is the cause.
    package var corruption: Corruption? {
        switch self {
        case .tree(let error), .apply(_, index: _, let error): (error as? TreeError)?.corruption
        case .log, .diverged, .forgot: nil
        }
    }
}
