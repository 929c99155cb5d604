import ChatEngine
import ChatModel
import Platform
import Replication
import Session
import ShardStore
import Synchronization

// What follows from the cluster's map for this node. One that is to leave goes step by step, so
// that none of its clients waits for an answer that cannot come:
//
//     the map says so ──▶ it is not ready: its sockets are closed with 4001, balancers go by it
//     they are gone ────▶ it takes no requests any more, and tells the others
//     the others know ──▶ its replicas leave their groups (see `ConsensusLoop+Membership`)
//     no group has one ─▶ it is off the map
extension ChatNode {
    /// The map that the meta shard's rows hold takes the place of the configured one.
    func readMap() {
        guard case .success(let map?) = attempt({ try $0.clusterMap() }) else { return }
        take(map)
    }

    /// Goes by a newer map.
    func take(_ map: ClusterMap) {
        guard cluster.take(map) else { return }
        let nodes = map.nodes.map { "\($0.number)" + ($0.isLeaving ? " (leaving)" : "") }
            .joined(separator: ", ")
        hooks.incident("map \(map.epoch) of the cluster: nodes \(nodes)")
        let own = map.nodes.first { $0.number == cluster.node }
        if own == nil {
            hooks.incident("this node, \(cluster.node), was removed from the cluster: stop it")
        } else if own?.isLeaving == true {
            hooks.incident("this node, \(cluster.node), is leaving the cluster: let it run")
        }
        meters.isMember.store(cluster.isMember, ordering: .relaxed)
        meters.isOut.store(own == nil, ordering: .relaxed)
        meters.secondsLeaving.store(0, ordering: .relaxed)
        if !cluster.isMember { tellHowItIs() }
    }

    /// Each second: tells the other nodes how this one is.
    func tellEachSecond() {
        cluster.ageRefusals()
        let isLeaving = !meters.isMember.load(ordering: .relaxed)
        if isLeaving, !meters.isOut.load(ordering: .relaxed) { sendClientsOn() }
        tellHowItIs()
    }

    /// While it leaves it serves those who have not gone yet, though not for ever.
    private func sendClientsOn() {
        let seconds = meters.secondsLeaving.add(1, ordering: .relaxed).newValue
        let isEmpty = meters.sockets.load(ordering: .relaxed) == 0
        let isOver =
            seconds >= NodeLimits.leavingSecondsMax
            || isEmpty && seconds >= NodeLimits.leavingSecondsMin
        if isOver { meters.isOut.store(true, ordering: .relaxed) }
    }

    /// Tells the other nodes how this one is.
    func tellHowItIs() {
        let isOut = meters.isOut.load(ordering: .relaxed)
        let isLeaving = !meters.isMember.load(ordering: .relaxed)
        // The others let a node go that is not ready and has no load.
        let shown = isOut ? 0 : isLeaving ? max(load, Gossip.loadMin) : load
        store.tellPeers(load: shown, isReady: meters.isReady)
    }

    /// What a node says that has no replicas any more: without this its answers would take until
    /// the questions expire.
    var refusalOfOutsider: ServiceError? {
        guard meters.isOut.load(ordering: .relaxed) else { return nil }
        return ServiceError(
            .unavailable, "this node is no part of its cluster: use another node",
            retryAfterMs: StoreLimits.retryMs)
    }

    /// Leaders of all shards came within reach, or are not any more.
    func note(isInTouch: Bool) {
        meters.isInTouch.store(isInTouch, ordering: .relaxed)
        hooks.incident(
            isInTouch
                ? "in touch with the leaders of all shards again"
                : "no contact with the leaders of some shards: not ready, clients go elsewhere"
        )
    }
}
