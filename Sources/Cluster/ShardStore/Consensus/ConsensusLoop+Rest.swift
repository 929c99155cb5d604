import Replication

/// A node without peers sends no heartbeats and holds no elections. It needs ticks only to mark its
/// log, renew its reports and end waits, so it orders them one by one, and none while it is idle.
extension ConsensusLoop {
    struct Rest {
        /// The store's start gives the first tick.
        fileprivate var isTickOrdered: Bool = true
        /// The tick by which the last work is marked and reported.
        fileprivate var settledTick: UInt64 = StoreLimits.reportTicks
    }

    /// True if the caller is to send one tick, a tick's length from now.
    func ordersTick(after inputs: [Input]) -> Bool {
        guard cluster.isAlone else { return false }
        var hasTicked = false
        for input in inputs {
            switch input {
            case .tick: (hasTicked, rest.isTickOrdered) = (true, false)
            case .read: break
            default: rest.settledTick = tickCount + StoreLimits.reportTicks
            }
        }
        if rest.isTickOrdered { return false }
        rest.isTickOrdered = !hasTicked || !isIdle
        return rest.isTickOrdered
    }

    /// True while something is written, or has just been. Reads do not count.
    var isAtWork: Bool { tickCount < rest.settledTick || replicator.isWriting }

    private var isIdle: Bool {
        !isAtWork && !router.isHolding
            && reads.isEmpty && !forwarding.hasParked
            && pending.isEmpty && watch.isDiskSound
            && replicator.groupIDs.allSatisfy(replicator.isLeading)
    }
}
