import ClusterModel
import Replication

/// Judges a node's own ``Health``. It is a step function of what the consensus lane sees, and it
/// waits out what passes by itself, such as an election or the restart of a peer.
struct HealthWatch {
    /// What the lane sees every ``StoreLimits/reportTicks``.
    struct Sight {
        var reached: [NodeNumber] = []
        /// The running nodes to which there is no channel.
        var unreached: [NodeNumber] = []
        var reachesLeaders: Bool = true
        var reachesMajority: Bool = true
        var arePeersSound: Bool = true
        var lostVotes: [Health.LostVotes] = []
    }

    /// A sync of four seconds hangs.
    private static let hangingTicks: Int = 80
    /// A disk is sound again after five seconds without a slow sync.
    private static let mendingTicks: UInt64 = 100
    /// Two nodes notice within two seconds of each other that a third has come or gone.
    private static let missingTicks: UInt64 = 40
    /// Beside a majority, a leader beyond a broken link gets three seconds more to hand over.
    private static let handOverTicks: UInt64 = 60

    private(set) var health: Health = Health()
    /// Whether clients are well advised to come here.
    private(set) var isServing: Bool = true
    private var disk: Health.Disk = .sound
    private var soundTick: UInt64 = 0
    private var unreachedSince: [NodeNumber: UInt64] = [:]
    private var leaderlessSince: UInt64?

    /// False until a slow disk has been seen, and reported, to be sound again.
    var isDiskSound: Bool { disk == .sound && health.disk == .sound }

    /// Notes for how many ticks the present turn of the log has lasted. A turn that waits for room
    /// is slow, but does not hang.
    mutating func note(turnTicks: Int, waitsForRoom: @autoclosure () -> Bool, at tick: UInt64) {
        if turnTicks >= ReplicatorOptions.slowTurnTicks {
            soundTick = tick + Self.mendingTicks
            if disk == .sound { disk = .slow }
            if turnTicks >= Self.hangingTicks { disk = waitsForRoom() ? .slow : .hanging }
        } else if tick >= soundTick {
            disk = .sound
        }
    }

    /// Judges anew, and returns a sentence for each change.
    mutating func step(_ sight: Sight, at tick: UInt64) -> [String] {
        unreachedSince = Dictionary(
            uniqueKeysWithValues: sight.unreached.map { ($0, unreachedSince[$0] ?? tick) })
        leaderlessSince = sight.reachesLeaders ? nil : leaderlessSince ?? tick
        let patience =
            StoreLimits.outOfTouchTicks
            + (sight.reachesMajority && health.isInTouch ? Self.handOverTicks : 0)
        let before = health
        (health.disk, health.reached, health.lostVotes) = (disk, sight.reached, sight.lostVotes)
        health.missed = unreachedSince.filter { tick >= $1 + Self.missingTicks }.keys.sorted()
        health.isInTouch =
            leaderlessSince.map { tick + StoreLimits.reportTicks < $0 + patience }
            ?? true
        isServing = health.isInTouch && !(disk == .hanging && sight.arePeersSound)
        return changes(since: before)
    }

    private func changes(since before: Health) -> [String] {
        var sentences: [String] = []
        if (health.disk == .hanging) != (before.disk == .hanging) {
            sentences.append(
                health.disk == .hanging
                    ? "the disk hangs: a sync of the log has taken over 4 s. Check the disk; "
                        + "clients go to other nodes if theirs are sound"
                    : "the disk syncs again")
        }
        if health.isInTouch != before.isInTouch {
            sentences.append(
                health.isInTouch
                    ? "in touch with the leaders of all shards again"
                    : "no contact with the leaders of some shards: not ready, clients go elsewhere")
        }
        for node in health.missed where !before.missed.contains(node) {
            sentences.append(
                "node \(node) runs, but this node cannot reach it: check the network between them")
        }
        for loss in health.lostVotes where !before.lostVotes.contains(loss) {
            sentences.append(
                "shard \(loss.shard) has lost the votes of the nodes \(loss.nodes) with their "
                    + "data: see 'magpie admin status'")
        }
        return sentences
    }
}
