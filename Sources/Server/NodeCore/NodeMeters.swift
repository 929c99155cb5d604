package import ShardStore
package import Synchronization

/// What a node counts. Written by its lanes, read by anyone.
package final class NodeMeters: Sendable {
    /// Live sockets.
    package let sockets = Atomic<Int>(0)
    /// Users whose presence this node holds.
    package let presenceRecords = Atomic<Int>(0)
    /// Events handed to sockets since the start.
    package let deliveries = Atomic<Int>(0)
    /// Errors that a client was told to look up in the log.
    package let incidents = Atomic<UInt64>(0)
    /// True once everything that the log held at the start is applied.
    package let isCaughtUp = Atomic<Bool>(false)
    /// True while a node of a cluster has caught up, and votes wherever it is to vote.
    package let isFilled = Atomic<Bool>(false)
    /// What other nodes are told of its nightly backup.
    package let backupDuty: Mutex<BackupDuty> = Mutex(.declined)
    /// True while its ``Health`` lets it serve.
    package let isHealthy = Atomic<Bool>(true)
    /// True while the cluster's map has this node, and not as one that leaves.
    package let isMember = Atomic<Bool>(true)
    /// True once it takes no requests, since its replicas leave their groups or have no part in
    /// them.
    package let isOut = Atomic<Bool>(false)
    /// True once the node gives its leaderships away, since it is about to stop.
    package let isHandingOver = Atomic<Bool>(false)
    /// True once the node stops or has failed.
    package let isStopping = Atomic<Bool>(false)

    /// Is told when the node has ceased to be ready, and again each second in a cluster.
    package let onUnready: Mutex<(@Sendable () -> Void)?> = Mutex(nil)

    private let isHeld = Atomic<Bool>(false)
    private let reason = Mutex<String?>(nil)

    package init() {}

    /// True while ``Acceptance`` keeps the node from serving.
    package var isHeldBack: Bool { isHeld.load(ordering: .relaxed) }

    /// Why it does, as what follows "this node".
    package var holdReason: String? { reason.withLock { $0 } }

    /// Keeps the node from serving; nil lets it.
    package func hold(_ why: String?) {
        reason.withLock { $0 = why }
        isHeld.store(why != nil, ordering: .relaxed)
    }

    /// True when the node serves: clients are well advised to come here.
    package var isReady: Bool {
        isCaughtUp.load(ordering: .acquiring) && isHealthy.load(ordering: .relaxed)
            && isMember.load(ordering: .relaxed) && !isHandingOver.load(ordering: .relaxed)
            && !isHeldBack
    }
}
