import Platform
import Replication

/// The turns of the log: how long they take, and when the next may begin.
extension ConsensusLoop {
    struct Turns {
        /// Commands that were proposed since the last turn began.
        var proposed: Int = 0
        var isResting: Bool = false
        fileprivate(set) var present: (startNs: UInt64, commands: Int)?
        fileprivate var pace: LogPace = LogPace()
    }

    /// True while nothing is done for a new command before the log's turn or the rest behind it
    /// ends. A node with peers could send it on meanwhile.
    var awaitsOwnDisk: Bool {
        (replicator.isWriting || turns.isResting) && !replicator.options.hasPeers && !isStopped
    }

    /// Notes a turn that has just begun, if any.
    func beginTurn() {
        guard replicator.isWriting, turns.present == nil else { return }
        let nowNs = clock.monotonicNanoseconds()
        turns.present = (nowNs, exchange(&turns.proposed, with: 0))
    }

    /// Notes the turn once it is over.
    func endTurn() {
        guard !replicator.isWriting, let (startNs, commands) = turns.present.take() else { return }
        let nowNs = clock.monotonicNanoseconds()
        meters.logTurn(microseconds: (nowNs &- startNs) / 1_000)
        guard !replicator.options.hasPeers, !turns.isResting,
            let rest = turns.pace.rest(
                afterTurnOf: commands, from: startNs, to: nowNs,
                areProcessorsShort: outlets.areProcessorsShort)
        else { return }
        turns.isResting = true
        outlets.rest(rest)
    }
}
