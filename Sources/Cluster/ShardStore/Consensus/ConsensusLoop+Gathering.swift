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

    /// Proposes or forwards the commands that need not gather any longer.
    func proposeGathered(mayWait: Bool) {
        proposeGathered { shard, isLarge in !mayWait || isLarge || !awaitsItself(shard) }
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
