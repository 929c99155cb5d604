import ClusterModel
import LSMTree
import Replication

/// What the apply lane is given.
extension ApplyLoop {
    /// A job of the service. A closure in a struct: see ``InputBox``.
    struct Job: Sendable {
        var isBrief: Bool = false
        let run: @Sendable () -> Void
    }

    enum Input: Sendable {
        case decided([DecidedEntry])
        /// The service's own work, between two entries.
        case job(Job)
        /// Pins the rows of a shard together with how far they go.
        case pin(ShardID, answer: @Sendable (PinnedShard?) -> Void)
        /// Takes a shard's state that came as a snapshot.
        indirect case install(
            ShardPosition, TreeIngest, Offspring = Offspring(), answer: @Sendable (Bool) -> Void)
        /// That state is what readers see.
        case resume(ShardID)
        /// The node is to be without a shard, which has finished these splits. Under epoch 0 it
        /// only notes the splits, if the shard is vacant.
        case vacate(ShardID, [Split], epoch: UInt64)
        /// What another node's replicas are.
        case compare(NodeNumber, [StateMarks.Mark])
        /// A cut with these positions is durable.
        case installed([ShardPosition])
        /// What was erased is to leave the tables now.
        case purge
        /// What is applied is to be in tables now.
        case flush(Answer<Void>)
        /// Scans have made a cut due.
        case look
        case tick
    }

    /// Whether an event loop may try one of the inputs.
    static func isBrief(_ inputs: [Input], at place: Int) -> Bool {
        switch inputs[place] {
        case .decided(let entries): place < StoreLimits.briefInputsMax && entries.areBrief
        // Behind other inputs, it could find a backlog that its caller did not see.
        case .job(let job): job.isBrief && inputs.count == 1
        default: false
        }
    }
}
