import ClusterModel
import RaftCore
import Replication

/// How long commands gather. The head of ``ConsensusLoop`` gives the reasons.
extension ConsensusLoop {
    /// Commands of one shard that wait to travel together.
    struct Gathered {
        var own: [Proposal] = []
        var forwarded: [CommandGroup] = []
        var bytes: Int = 0
    }

    /// The entries that this node has proposed together, for all shards that it leads.
    struct Round {
        /// The shards that await their followers.
        fileprivate var shards: [GroupID] = []
        /// From then on, they hold up no other shard.
        fileprivate var endNs: UInt64 = 0
    }

    func gather(_ proposal: Proposal) {
        guard let routed = router.route(proposal), !detour.isInUse || !detour.take(routed) else {
            return
        }
        let place = gathered.place(of: routed.shard, default: Gathered())
        gathered[at: place].bytes += routed.command.count
        gathered[at: place].own.append(routed)
    }

    func gather(_ commandGroup: CommandGroup, for shard: GroupID) {
        let place = gathered.place(of: shard, default: Gathered())
        gathered[at: place].bytes += commandGroup.commands.byteCount
        gathered[at: place].forwarded.append(commandGroup)
    }

    /// Proposes or forwards the commands that need not gather any longer. Returns when to look
    /// again, if some wait for other shards than their own.
    func proposeGathered(at nowNs: UInt64, mayWait: Bool) -> UInt64? {
        if gathered.isEmpty { return nil }
        round.shards.removeAll { [endNs = round.endNs] in
            nowNs >= endNs || !replicator.awaitsFollowers($0)
        }
        let isRoundOver = round.shards.isEmpty
        let holdEndNs = !mayWait ? nil : isRoundOver ? endOfWaitForLog(at: nowNs) : round.endNs
        var isHolding = false
        proposeGathered { shard, isLarge in
            if mayWait, !isLarge {
                if awaitsItself(shard) { return false }
                if holdEndNs != nil {
                    isHolding = true
                    return false
                }
            }
            // A shard that is stuck joins no later round, so it holds up the others only once.
            if isRoundOver, replicator.isLeading(shard), !replicator.awaitsFollowers(shard) {
                round.shards.append(shard)
                round.endNs = nowNs + StoreLimits.roundNsMax
            }
            return true
        }
        return isHolding ? holdEndNs : nil
    }

    /// Forwards the commands for nodes to which this step writes anyway.
    func forwardWithOtherFrames() {
        proposeGathered { shard, _ in
            guard case .node(let node) = leader(of: shard) else { return false }
            return outgoing.isDue(node) && !forwarding.isWindowFull(shard)
        }
    }

    /// While the log writes for other leaders, an entry made now would be too late for that turn.
    /// At the turn's end, it can share a write with the acknowledgements. A node that only follows
    /// does not wait, since its commands would miss their leader's next entry.
    private func endOfWaitForLog(at nowNs: UInt64) -> UInt64? {
        guard replicator.isWritingAsFollower, let startNs = turns.present?.startNs,
            nowNs < startNs + StoreLimits.holdNs,
            gathered.keys.contains(where: replicator.isLeading)
        else { return nil }
        return startNs + StoreLimits.holdNs
    }

    /// True while the shard's last commands wait for other nodes or the disk.
    private func awaitsItself(_ shard: GroupID) -> Bool {
        awaitsOwnDisk || replicator.awaitsFollowers(shard) || forwarding.isWindowFull(shard)
    }

    private func proposeGathered(where isDue: (GroupID, _ isLarge: Bool) -> Bool) {
        var place = 0
        while place < gathered.count {
            let shard = gathered.keys[place]
            if isDue(shard, gathered[at: place].bytes >= StoreLimits.gatheredBytesMax) {
                propose(gathered.remove(at: place), to: shard)
            } else {
                place += 1
            }
        }
    }
}
