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
        private static let intervalNsMax: UInt64 = 10 * StoreLimits.holdNs
        private var lastStartNs: UInt64 = 0
        /// A moving average of the time from one turn to the next.
        private var intervalNs: UInt64 = Turns.intervalNsMax

        /// True if the next turn, and so the next frame for the peers, is likely to come well
        /// before a hold ends. After a pause, that takes about ten quick turns.
        var areFrequent: Bool { intervalNs < StoreLimits.holdNs / 2 }

        mutating func noteStart(at nowNs: UInt64) {
            // A clock that has not moved says nothing about the rate.
            guard nowNs > lastStartNs else { return }
            intervalNs = (3 * intervalNs + min(nowNs - lastStartNs, Self.intervalNsMax)) / 4
            lastStartNs = nowNs
        }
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
        turns.noteStart(at: nowNs)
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
