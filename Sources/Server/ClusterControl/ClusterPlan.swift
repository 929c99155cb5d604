package import ChatModel
import ShardStore

/// `GET /admin/plan`: where a cluster is heading, why, and what it survives once it is there.
package struct ClusterPlan: Codable, Sendable {
    /// One thing that is still to happen.
    package struct Step: Codable, Sendable {
        private enum CodingKeys: String, CodingKey { case action, reason, bytes, seconds, percent }

        /// What a step of ``SetSteps`` is about.
        enum Subject {
            case move(ShardID, ReplicaSet.Move)
            case split, firstSets
        }

        /// What happens.
        package let action: String
        /// Why it does, or what it waits for.
        package let reason: String
        /// About how much must be copied first.
        package var bytes: UInt64 = 0
        /// The least time that it will take.
        package var seconds: UInt64 = 0
        /// How much of a move is done; nil until it has begun.
        package var percent: Int?
        var subject: Subject?
        /// Set while the step is due.
        var order: Controller.Order?
    }

    /// Where the files of one shard are.
    package struct Share: Codable, Sendable {
        /// The shard.
        package let shard: UInt32
        /// Its voters, which keep them.
        package let nodes: [UInt16]
        /// Their size.
        package let bytes: UInt64
    }

    /// What the operator asked for.
    package let policy: PlacementPolicy
    /// Empty while every node keeps every file.
    package let files: [Share]
    /// The nodes that are to vote in the meta shard, and without ``files`` in all.
    package let voters: [UInt16]
    /// The node that is to lead each shard.
    package let leaders: [UInt16]
    /// The shards whose leader an operator has chosen.
    package let pinned: [Int]
    /// The losses that leave a majority, out of `node`, `zone` and `region`.
    package let survives: [String]
    /// Sentences about the losses that do not, with remedies.
    package let risks: [String]
    /// Empty when the cluster is as planned.
    package let steps: [Step]
}
