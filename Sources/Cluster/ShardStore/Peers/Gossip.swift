import ClusterModel

/// How a node is, as it tells the others each second.
package struct Gossip: Equatable, Sendable {
    /// The least load that is not none.
    package static let loadMin = 0.000_001

    /// What it has to do, 0…1.
    package var load: Double
    /// True when it serves.
    package var isReady: Bool
    /// Shards that it leads.
    package var groupsLed: Int
    /// The node's wall clock.
    var wallMs: Milliseconds
    /// Which map of the cluster it goes by.
    var mapEpoch: UInt64
    package var health: Health = Health()
    package var backupDuty: BackupDuty = .declined
}

/// Whether a node backs the cluster up into its own data directory, so that others need not.
package enum BackupDuty: UInt8, Sendable {
    /// It backs up elsewhere or not at all, or has failed at it.
    case declined
    /// It is making the day's backup, or would if no node before it did.
    case pending
    case done
}
