import ChatEngine
package import ChatMedia
package import ChatModel
package import NodeCore
package import ShardStore
import Synchronization

/// This node's own part in its cluster: it follows the cluster's map, tells its peers how it is,
/// and leaves in good order.
///
/// A node leaves step by step, so that none of its clients waits for an answer that cannot come:
///
///     the map says so ──▶ it is not ready: its sockets are closed with 4001, balancers go by it
///     they are gone ────▶ it takes no requests any more
///     its files are safe ▶ it tells the others (``FileHandover``)
///     the others know ──▶ its replicas leave their groups (see `ConsensusLoop+Membership`)
///     no group has one ─▶ the key is replaced, it is off the map, and ``NodeHooks/left`` is called
package final class Participation: Sendable {
    private let shards: Shards
    private let store: ShardStore
    private let meters: NodeMeters
    private let acceptance: Acceptance
    private let voters: VoterWatch
    private let roster: RosterKeeper
    private let loadMeter: LoadMeter
    private let disk: DiskWatch
    private let notice: @Sendable (String) -> Void
    private let media: MediaKeeper
    private let left: @Sendable (_ isDataSafe: Bool) -> Void
    private let secondsLeaving = Atomic(0)
    private let handover: Mutex<FileHandover> = Mutex(FileHandover())
    private let flushedNodes: Mutex<[UInt16]> = Mutex([])

    package init(
        shards: Shards, store: ShardStore, meters: NodeMeters, acceptance: Acceptance,
        voters: VoterWatch, roster: RosterKeeper, loadMeter: LoadMeter, disk: DiskWatch,
        media: MediaKeeper, left: @escaping @Sendable (_ isDataSafe: Bool) -> Void,
        notice: @escaping @Sendable (String) -> Void
    ) {
        (self.media, self.left) = (media, left)
        self.shards = shards
        self.store = store
        self.meters = meters
        self.acceptance = acceptance
        self.voters = voters
        self.roster = roster
        self.loadMeter = loadMeter
        self.disk = disk
        self.notice = notice
    }

    private var cluster: ClusterLinks { store.cluster }

    /// Adopts the newer of the maps in the roster and in the rows, which replaces the configured.
    package func readMap() {
        if let map = roster.firstMap { adopt(map, isStored: true) }
        if case .success(let map?) = shards.attempt({ try $0.cluster.clusterMap() }) {
            adopt(map, isStored: true)
        }
        acceptance.tick()
    }

    /// Follows a map that was just applied. A node without a ``Roster`` has only its tables to find
    /// its peers by after a crash, so a new list of nodes is flushed.
    package func note(applied map: ClusterMap) {
        adopt(map)
        let nodes = map.nodes.map(\.number)
        guard !map.hasJoins, flushedNodes.withLock({ exchange(&$0, with: nodes) }) != nodes else {
            return
        }
        store.flush { _ in }
    }

    /// Follows a map from now on, unless it is older than the present one.
    ///
    /// - Parameter isStored: it is from before the start. A node that has left never stores the map
    ///   that says so, since it has no replica by then.
    package func adopt(_ map: ClusterMap, isStored: Bool = false) {
        let before = cluster.map
        let wasLeaving = before.nodes.contains { $0.number == cluster.node && $0.isLeaving }
        guard cluster.take(map) else { return }
        if !isStored { roster.note(map) }
        let nodes = map.nodes.map { "\($0.number)" + ($0.isLeaving ? " (leaving)" : "") }
            .joined(separator: ", ")
        notice("map \(map.epoch) of the cluster: nodes \(nodes)")
        tellOfMovedNodes(in: map, after: before)
        let own = map.nodes.first { $0.number == cluster.node }
        if own == nil, wasLeaving, !isStored {
            notice("this node, \(cluster.node), was removed from the cluster")
            left(handover.withLock { $0.isSafe })
        } else if own == nil {
            notice("this node, \(cluster.node), was removed from the cluster: stop it")
        } else if own?.isLeaving == true, isStored {
            notice(
                "this node, \(cluster.node), was told to leave the cluster: it is needed only "
                    + "while 'magpie admin status' on another node shows it")
        } else if own?.isLeaving == true {
            notice("this node, \(cluster.node), is leaving the cluster: let it run")
        }
        meters.isMember.store(cluster.isMember, ordering: .relaxed)
        meters.isOut.store(own == nil, ordering: .relaxed)
        secondsLeaving.store(0, ordering: .relaxed)
        if !cluster.isMember { gossip() }
    }

    private func handFilesOver(isLeaving: Bool) {
        guard isLeaving else { return handover.withLock { $0 = FileHandover() } }
        let (map, isOut) = (cluster.map, meters.isOut.load(ordering: .relaxed))
        var reports: [UInt16: MediaReport] = [:]
        for node in map.staying { reports[node] = media.report(of: node) }
        let due = handover.withLock { $0.step(reports, under: map, takesUploads: !isOut) }
        for node in due { media.verify(at: node) }
    }

    /// Logs each address in which a new map has come to differ from this node's file.
    private func tellOfMovedNodes(in map: ClusterMap, after before: ClusterMap) {
        func address(of number: UInt16, in nodes: [ClusterMap.Node]) -> String? {
            nodes.first { $0.number == number }?.peerAddress
        }
        for node in map.nodes where node.peerAddress != address(of: node.number, in: before.nodes) {
            guard node.fingerprint.isEmpty,
                let own = address(of: node.number, in: cluster.configured),
                own != node.peerAddress
            else { continue }
            notice(
                "this node's file has node \(node.number) at \(own), but the cluster's map at "
                    + "\(node.peerAddress). Both are tried. Correct the file, or the map with "
                    + "'magpie admin replace-node'")
        }
    }

    /// Advances leaving and tells the peers how this node is. The node calls it each second.
    package func tick() {
        cluster.ageRefusals()
        acceptance.tick()
        voters.tick()
        roster.note(cluster.map)
        let isLeaving = !meters.isMember.load(ordering: .relaxed)
        handFilesOver(isLeaving: isLeaving)
        if isLeaving, !meters.isOut.load(ordering: .relaxed) { drain() }
        gossip()
    }

    /// A leaving node serves its remaining clients until they have gone, or its time is up.
    private func drain() {
        let seconds = secondsLeaving.add(1, ordering: .relaxed).newValue
        let isEmpty = meters.sockets.load(ordering: .relaxed) == 0
        let isOver =
            seconds >= NodeLimits.leavingSecondsMax
            || isEmpty && seconds >= NodeLimits.leavingSecondsMin
        if isOver { meters.isOut.store(true, ordering: .relaxed) }
    }

    /// Tells the other nodes how this one is, and its own front end if it does not serve.
    private func gossip() {
        if !meters.isReady { meters.onUnready.withLock { $0 }?() }
        let isOut = meters.isOut.load(ordering: .relaxed)
        let isLeaving = !meters.isMember.load(ordering: .relaxed)
        // The others let a node go that is not ready and has no load.
        let isDone = isOut && handover.withLock { $0.isOver }
        let shown = isDone ? 0 : isLeaving ? max(loadMeter.load, Gossip.loadMin) : loadMeter.load
        cluster.note(isFull: !disk.takesAll)
        store.tellPeers(
            load: shown, isReady: meters.isReady,
            backupDuty: meters.backupDuty.withLock { $0 })
    }

    /// Records whether this node's health lets it serve, and tells the others at once.
    package func note(isHealthy: Bool) {
        meters.isHealthy.store(isHealthy, ordering: .relaxed)
        gossip()
    }

    /// Gives all leaderships away, as far as others can take them, and calls `done`. A graceful
    /// stop begins with this.
    package func handOver(done: @escaping @Sendable () -> Void) {
        if cluster.isAlone { return shards.later(done) }
        // Others must not hand theirs to this one meanwhile.
        meters.isHandingOver.store(true, ordering: .relaxed)
        gossip()
        store.handOver(done: done)
    }
}
