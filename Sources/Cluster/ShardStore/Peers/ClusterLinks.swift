import Bytes
package import ClusterModel
package import Replication
import Synchronization

/// What a node knows of the others, for all its lanes: who is connected, how they are, and the way
/// to them. A node that is alone has none.
package final class ClusterLinks: Sendable {
    /// Another node.
    package struct Peer: Sendable {
        var incarnation: UInt64
        /// The highest level that its program knows.
        var newest: ShardLevel
        /// True when frames get through to it.
        package var isConnected: Bool
        /// What it last said of itself.
        package var gossip: Gossip?
        /// How far its wall clock is ahead of the own one, in milliseconds.
        var clockOffsetMs: Int64 = 0
        var holdings: HoldingReport?
    }

    /// Why a channel was refused, and seconds since it was told.
    private struct Refusal {
        let reason: String
        var age = 0
    }

    private struct State {
        var peers: [NodeNumber: Peer] = [:]
        var refusals: [NodeNumber: Refusal] = [:]
        /// With the seconds since it was told.
        var disownings: [NodeNumber: (why: Disowning, age: Int)] = [:]
        var map: ClusterMap
        var layout: ShardLayout
        /// The number above those of all shards.
        var shards: Int
        var health: Health = Health()
        var filled: Set<NodeNumber> = []
        /// The nodes that each peer was heard to reach, with the fingerprints that they had then.
        var acquaintances: [NodeNumber: [NodeNumber: [UInt8]]] = [:]
        var holdingChanges = 0
        /// The highest by which a shard goes here, or the lowest that is written.
        var level: ShardLevel
    }

    private let own: PeerHello
    /// True when no other node is configured, and none can join.
    package let isAlone: Bool
    /// The nodes as this one's file has them.
    package let configured: [ClusterMap.Node]
    private let port: PeerPort?
    private let state: Mutex<State>

    /// The links of a node.
    ///
    /// - Parameters:
    ///   - own: who it is, and the highest level that its program knows.
    ///   - nodes: all nodes as they are configured, until another map is known.
    ///   - shards: how many there are.
    package init(own: PeerHello, nodes: [ClusterMap.Node], shards: Int, port: PeerPort?) {
        self.own = own
        self.port = port
        configured = nodes
        isAlone = nodes.count <= 1 && port == nil
        let map = ClusterMap(epoch: 1, nodes: nodes)
        state = Mutex(
            State(
                map: map, layout: Planner.layout(of: map, shards: shards), shards: shards,
                level: ShardLevel(rawValue: own.level).floor))
    }

    /// Those of a store that has no peers.
    package static var alone: ClusterLinks {
        ClusterLinks(
            own: PeerHello(
                node: 0, incarnation: 0, cluster: [], clusterName: "",
                level: ShardLevel.newest.rawValue),
            nodes: [], shards: 1, port: nil)
    }

    /// This node.
    package var node: NodeNumber { own.node }

    private var newest: ShardLevel { ShardLevel(rawValue: own.level) }

    /// The cluster's nodes and their epoch: as configured, or as the meta shard has them.
    package var map: ClusterMap { state.withLock { $0.map } }

    /// True while the map counts this node in, and it is not leaving.
    package var isMember: Bool { state.withLock { $0.map.staying.contains(own.node) } }

    /// Which map this node goes by.
    package var epoch: UInt64 { state.withLock { $0.map.epoch } }

    /// The level for what this node writes: as soon as all nodes of the map are here, the highest
    /// that each of them knows. It never falls, so until then the one that was reached.
    package var level: ShardLevel {
        state.withLock { state in
            var common = newest
            for other in state.map.nodes where other.number != own.node {
                guard let peer = state.peers[other.number], peer.isConnected else {
                    return state.level
                }
                common = min(common, peer.newest)
            }
            return max(state.level, common)
        }
    }

    /// A shard here goes by the rules of this level.
    package func reached(_ level: ShardLevel) { state.withLock { $0.level = max($0.level, level) } }

    /// Whether a node's program knows the rules that are in force here.
    func isUpToDate(_ node: NodeNumber) -> Bool {
        state.withLock { state in state.peers[node].map { $0.newest >= state.level } ?? false }
    }

    /// Who should vote and lead under the present map.
    package var layout: ShardLayout { state.withLock { $0.layout } }

    /// The nodes of which a majority counts.
    package var voters: [NodeNumber] { state.withLock { $0.layout.voters } }

    /// The same for the shard of a slot.
    package func voters(at slot: Slot) -> [NodeNumber] {
        map.replicaSet(at: slot)?.voters ?? voters
    }

    /// The map, and how often a map has changed which files this node is to keep.
    package var holding: (map: ClusterMap, changes: Int) {
        state.withLock { ($0.map, $0.holdingChanges) }
    }

    /// Notes which shards there are.
    func note(_ shards: ShardMap) {
        state.withLock { state in
            guard shards.nextShard > state.shards else { return }
            state.shards = Int(shards.nextShard)
            state.layout = Planner.layout(of: state.map, shards: state.shards)
        }
    }

    /// Notes which nodes have all the files that can be had.
    package func note(filled: Set<NodeNumber>) { state.withLock { $0.filled = filled } }

    /// Whether a node without a vote may get one. Its zone must not count before it has the files.
    /// With replica sets, the map itself waits for that.
    func mayBecomeVoter(_ node: NodeNumber) -> Bool {
        #if PlantedBugs
            if PlantedBug.promoteWithoutFiles.isOn { return true }
        #endif
        return state.withLock {
            $0.map.isUniform || !$0.layout.sets.isEmpty || $0.filled.contains(node)
        }
    }

    /// Whether a voter is known to take a node's calls. One that has missed a join refuses the
    /// newcomer, and can hear of it only from a node that it knows.
    package func isAcquainted(_ voter: NodeNumber, with node: NodeNumber) -> Bool {
        state.withLock { state in
            if state.map.epoch == 1 || [own.node, node].contains(voter) { return true }
            let listed = state.map.nodes.first { $0.number == node }?.fingerprint
            return state.acquaintances[voter]?[node] == listed
        }
    }

    /// The highest level that the programs of this node and of another both know.
    package func level(with node: NodeNumber) -> ShardLevel {
        min(newest, peer(node)?.newest ?? .previous)
    }

    /// Goes by another map from now on; false when it is not newer.
    package func take(_ map: ClusterMap) -> Bool {
        // Those who are removed must hear it before their channels go.
        if map.epoch > epoch { tellAll(.map(map)) }
        let isNew = state.withLock { state in
            guard map.epoch > state.map.epoch else { return false }
            let bounds = (state.map.replicaSets + map.replicaSets).map(\.firstSlot)
            if bounds.contains(where: {
                state.map.isHolder(own.node, of: $0) != map.isHolder(own.node, of: $0)
            }) {
                state.holdingChanges += 1
            }
            if state.map.replicaSets.isEmpty != map.replicaSets.isEmpty { state.filled = [] }
            state.map = map
            let listed = map.nodes.map(\.number)
            state.acquaintances = state.acquaintances.filter { listed.contains($0.key) }
                .mapValues { $0.filter { listed.contains($0.key) } }
            state.layout = Planner.layout(of: map, shards: state.shards)
            return true
        }
        if isNew { port?.setPeers(addresses(under: map)) }
        return isNew
    }

    /// The nodes of a map, and behind them those for which the file has another address. Both are
    /// tried, because a cluster that has moved as a whole could not agree on a new map otherwise.
    private func addresses(under map: ClusterMap) -> [ClusterMap.Node] {
        map.nodes
            + configured.filter { node in
                map.nodes.contains {
                    $0.number == node.number && $0.peerAddress != node.peerAddress
                        && $0.fingerprint == node.fingerprint
                }
            }
    }

    /// Where a connected node answers; for this node, what its file says.
    package func address(of node: NodeNumber) -> String? {
        node == own.node
            ? configured.first { $0.number == node }?.peerAddress : port?.address(of: node)
    }

    /// How this node and its peers are.
    package var health: ClusterHealth {
        state.withLock { state in
            let peers = state.peers.filter(\.value.isConnected)
            var nodes = peers.compactMapValues(\.gossip?.health)
            nodes[own.node] = state.health
            nodes[own.node]?.reached = peers.keys.sorted()
            return ClusterHealth(
                own: own.node, nodes: nodes, members: state.map.nodes.map(\.number))
        }
    }

    /// Takes what the consensus lane has found, which is all but ``Health/isFull``.
    func note(own health: Health) {
        state.withLock { state in
            let isFull = state.health.isFull
            state.health = health
            state.health.isFull = isFull
        }
    }

    /// See ``Health/isFull``.
    package func note(isFull: Bool) { state.withLock { $0.health.isFull = isFull } }

    /// What is known of a node; nil for a stranger.
    package func peer(_ node: NodeNumber) -> Peer? { state.withLock { $0.peers[node] } }

    /// True when frames get through to a node.
    package func isConnected(_ node: NodeNumber) -> Bool { peer(node)?.isConnected == true }

    /// True when a node says that it serves.
    package func isReady(_ node: NodeNumber) -> Bool { peer(node)?.gossip?.isReady == true }

    /// All that are connected, ascending.
    package var connected: [NodeNumber] {
        state.withLock { state in
            state.peers.keys.filter { state.peers[$0]?.isConnected == true }.sorted()
        }
    }

    /// Why channels to nodes are refused, for `/status`.
    package var refusals: [NodeNumber: String] {
        state.withLock { $0.refusals.mapValues(\.reason) }
    }

    /// The peers that run and do not count this node in.
    package var disownings: [NodeNumber: Disowning] {
        state.withLock { $0.disownings.mapValues(\.why) }
    }

    /// A second has passed: what was not told again for long is over.
    package func ageRefusals() {
        state.withLock { state in
            for node in state.refusals.keys { state.refusals[node]?.age += 1 }
            state.refusals = state.refusals.filter { $0.value.age < StoreLimits.refusalAgeMax }
            state.disownings = state.disownings.compactMapValues {
                $0.age < StoreLimits.disowningAgeMax ? ($0.why, $0.age + 1) : nil
            }
        }
    }

    /// Sends a frame; false when it is lost for certain.
    func send(_ frame: PeerFrame, to node: NodeNumber) -> Bool {
        send(frame.encoded(), to: node)
    }

    /// Sends a frame's bytes; false when they are lost for certain.
    package func send(_ bytes: [UInt8], to node: NodeNumber) -> Bool {
        guard let port, peer(node)?.isConnected == true else { return false }
        return port.send(bytes, to: node)
    }

    /// Sends frames in one write, and returns how many of them are not lost for certain.
    func send(frames: [[UInt8]], to node: NodeNumber) -> Int {
        port?.send(frames: frames, to: node) ?? 0
    }

    /// Sends a frame to every node that is connected.
    func tellAll(_ frame: PeerFrame) { tellAll(frame.encoded) }

    /// Sends a frame's bytes to every node that is connected; without any they are not made.
    package func tellAll(_ encoded: () -> [UInt8]) {
        let nodes = connected
        if nodes.isEmpty { return }
        let bytes = encoded()
        for node in nodes { _ = port?.send(bytes, to: node) }
    }

    func note(_ event: PeerEvent) {
        if case .frame = event { return }
        state.withLock { state in
            switch event {
            case .connected(let hello):
                let known = state.peers[hello.node]
                state.peers[hello.node] = Peer(
                    incarnation: hello.incarnation, newest: ShardLevel(rawValue: hello.level),
                    isConnected: true,
                    gossip: known?.incarnation == hello.incarnation ? known?.gossip : nil)
                if known?.incarnation == hello.incarnation {
                    state.peers[hello.node]?.holdings = known?.holdings
                }
                state.refusals[hello.node] = nil
                state.disownings[hello.node] = nil
            case .disconnected(let node, let incarnation):
                guard state.peers[node]?.incarnation == incarnation else { return }
                state.peers[node]?.isConnected = false
                state.peers[node]?.gossip = nil
                state.peers[node]?.holdings = nil
            case .refused(let node?, let reason): state.refusals[node] = Refusal(reason: reason)
            case .disowned(let node, let why): state.disownings[node] = (why, 0)
            case .refused(nil, _), .frame: break
            }
        }
    }

    /// Whether a node that is ready should lead. One that just started has not heard yet that its
    /// clock is off, but it has told its time.
    func shouldLead(_ node: NodeNumber) -> Bool {
        guard let peer = peer(node), peer.gossip?.isReady == true else { return false }
        return peer.clockOffsetMs.magnitude <= StoreLimits.clockOffsetMsMax || isClockOff
    }

    /// Takes what a node says of itself; `wallMs` is the own clock.
    func note(_ gossip: Gossip, of node: NodeNumber, wallMs: Milliseconds) {
        state.withLock { state in
            state.peers[node]?.gossip = gossip
            for other in state.map.nodes
            where gossip.health.reached.contains(other.number) {
                state.acquaintances[node, default: [:]][other.number] = other.fingerprint
            }
            state.peers[node]?.clockOffsetMs =
                Int64(clamping: gossip.wallMs) - Int64(clamping: wallMs)
        }
    }

    /// Takes a node's report; true if it now answers for other shards.
    func note(_ report: HoldingReport, of node: NodeNumber) -> Bool {
        state.withLock { state in
            defer { state.peers[node]?.holdings = report }
            return state.peers[node]?.holdings?.items.map(\.isLocal) != report.items.map(\.isLocal)
        }
    }

    var areReportsWanted: Bool {
        state.withLock { $0.peers.values.contains { $0.holdings?.wantsReports == true } }
    }

    /// The connected nodes that say that they answer for a shard from their own rows, ascending.
    package func sources(of shard: ShardID) -> [NodeNumber] {
        state.withLock {
            $0.peers.filter { $1.isConnected && $1.holdings?[shard]?.isLocal == true }.keys.sorted()
        }
    }

    /// What the other node with the highest term reports of a shard that it leads.
    func lead(of shard: ShardID) -> (node: NodeNumber, lead: HoldingReport.Lead, epoch: UInt64)? {
        let peers = state.withLock { $0.peers }
        return peers.compactMap {
            node, peer -> (node: NodeNumber, lead: HoldingReport.Lead, epoch: UInt64)? in
            guard peer.isConnected, let report = peer.holdings, let lead = report[shard]?.lead
            else { return nil }
            return (node, lead, report.epoch)
        }.max { $0.lead.term < $1.lead.term }
    }

    /// True when the own clock is far from the majority's: the median of all clocks, the own
    /// included, is off. Who leads stamps with it, so this node should not.
    package var isClockOff: Bool {
        state.withLock { state in
            let heard = state.peers.values.filter { $0.isConnected && $0.gossip != nil }
            guard heard.count * 2 >= state.map.nodes.count - 1, !heard.isEmpty else { return false }
            let offsets = ([0] + heard.map(\.clockOffsetMs)).sorted()
            // With an even number the one nearer to the own clock counts.
            let middle = [offsets[(offsets.count - 1) / 2], offsets[offsets.count / 2]]
            let least = middle.map(\.magnitude).min() ?? 0
            return least > UInt64(StoreLimits.clockOffsetMsMax)
        }
    }

    func attach(_ take: @escaping @Sendable (PeerEvent) -> Void) throws {
        try port?.attach(PeerPort.Consumer(hello: own, take: take), peers: addresses(under: map))
    }

    /// Until the store stops, `handler` gets an owner's frames, on the lane that their
    /// ``PeerFrameKind`` names. It must return at once, and throws if it cannot read a frame.
    package func register(
        _ owner: PeerFrameKind.Owner,
        handler: @escaping @Sendable ([UInt8], _ from: NodeNumber) throws -> Void
    ) {
        port?.register(owner, PeerPort.Handler(handle: handler))
    }

    /// Gives a frame to its owner. It is dropped if none has registered.
    func deliver(_ frame: [UInt8], from node: NodeNumber, to owner: PeerFrameKind.Owner) throws {
        try port?.handler(of: owner)?.handle(frame, node)
    }

    func detach() { port?.detach() }
}
