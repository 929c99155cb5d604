import ChatModel
import ClusterControl
package import NodeCore
package import NodeDirectory
import Platform
import Replication
import ShardStore

/// How a node whose directory is empty finds its cluster, before it opens anything.
///
/// The nodes of a new cluster must agree on who the first members are; a node whose disk was wiped
/// must not be one of them, or it would vote as its old self. So:
///
/// - the node with the lowest number founds the cluster, and only after it has heard from **all**
///   other nodes that they belong to none: the founders are the incarnations it heard, as far
///   as they are to vote;
/// - every other node takes the formation from a node that has one. Whoever stands in it with its
///   number *and* incarnation is a founder; whoever does not comes later, and is let into each
///   group as a learner.
///
/// Once formed a node never forms again: that stands in its superblock, synced, before it acts.
// Confined to its lane, but for `start`.
package final class ClusterFormation: @unchecked Sendable {
    private static let interval = Duration.milliseconds(200)

    private let directory: DataDirectory
    private let cluster: ClusterConfiguration
    private let configuration: NodeConfiguration
    private let seams: NodeSeams
    private let port: PeerPort
    private let lane: any Lane
    private let progress: @Sendable (String) -> Void
    private let notice: @Sendable (String) -> Void
    private let done: @Sendable (Result<Void, StartFailure>) -> Void
    /// Nodes that said they belong to no cluster, by number.
    private var unformed: [NodeNumber: PeerHello] = [:]
    private var connected: Set<NodeNumber> = []
    /// Why the channels of nodes were refused last.
    private var refusals: [NodeNumber: String] = [:]
    /// What was said last.
    private var sentence = ""
    private var isOver = false

    private init(
        _ directory: DataDirectory, _ cluster: ClusterConfiguration,
        _ configuration: NodeConfiguration, _ seams: NodeSeams, _ port: PeerPort,
        _ progress: @escaping @Sendable (String) -> Void,
        _ notice: @escaping @Sendable (String) -> Void,
        _ done: @escaping @Sendable (Result<Void, StartFailure>) -> Void
    ) {
        self.directory = directory
        self.cluster = cluster
        self.configuration = configuration
        self.seams = seams
        self.port = port
        self.progress = progress
        self.notice = notice
        self.done = done
        lane = seams.scheduler.lane("formation")
    }

    /// Makes sure that the node's directory belongs to a cluster; `done` is called once, on another
    /// thread, as soon as it does. A node without a cluster in its configuration founds its own.
    ///
    /// - Parameters:
    ///   - progress: told what is waited for, in a few words, whenever that changes: "waits for
    ///     node 3 at 10.0.0.3:9080".
    ///   - notice: told the same, and which peers are refused, for the log.
    package static func run(
        _ configuration: NodeConfiguration, seams: NodeSeams,
        progress: @escaping @Sendable (String) -> Void = { _ in },
        notice: @escaping @Sendable (String) -> Void,
        done: @escaping @Sendable (Result<Void, StartFailure>) -> Void
    ) {
        let answers = seams.scheduler.lane("founding")
        answers.submit {
            do {
                let number = configuration.cluster?.node ?? 1
                let directory = try DataDirectory(
                    configuration.directory, number: number, seams: seams)
                if directory.superblock.formation != nil {
                    if let cluster = configuration.cluster, cluster.isExposed {
                        notice(cluster.exposure)
                    }
                    directory.release()
                    done(.success(()))
                } else if let cluster = configuration.cluster, let port = seams.peers,
                    cluster.nodes.count > 1
                {
                    let formation = ClusterFormation(
                        directory, cluster, configuration, seams, port, progress,
                        notice, done)
                    formation.lane.submit { formation.start() }
                } else {
                    try found(directory, [], configuration, seams)
                    directory.release()
                    done(.success(()))
                }
            } catch {
                let failure = error as? StartFailure ?? StartFailure("\(error)")
                done(.failure(failure))
            }
            answers.stop()
        }
    }

    private static func found(
        _ directory: DataDirectory, _ peers: [PeerHello],
        _ configuration: NodeConfiguration, _ seams: NodeSeams
    ) throws {
        try FormerData(in: directory.path, seams.fileSystem).requireNone()
        guard configuration.cluster?.roster == nil else {
            throw StartFailure(
                "no node of this cluster has data: restore a backup into an empty directory, or "
                    + "delete \(directory.path)/\(Roster.file) to begin an empty server")
        }
        var block = directory.superblock
        let own = Formation.Founder(number: block.number, incarnation: block.incarnation)
        let others = peers.map { Formation.Founder(number: $0.node, incarnation: $0.incarnation) }
        let map = ClusterMap(epoch: 1, nodes: configuration.cluster?.nodes ?? [])
        let voters = others.isEmpty ? [own.number] : Planner.layout(of: map, shards: 0).voters
        block.formation = Formation(
            founders: ([own] + others).filter { voters.contains($0.number) },
            dataShards: configuration.dataShards, random: seams.random)
        let level = peers.map { min(ShardLevel(rawValue: $0.level), configuration.newestLevel) }
            .min()
        if level?.isToldInFormation == true { block.formation?.level = level }
        try block.write(in: directory.path, seams.fileSystem)
    }

    private func start() {
        let hello = configuration.hello(of: directory.superblock, cluster: [])
        let consumer = PeerPort.Consumer(hello: hello) { [self] event in
            lane.submit { self.take(event) }
        }
        do {
            try port.attach(consumer, peers: cluster.nodes)
        } catch {
            return finish(.failure(StartFailure("\(error)")))
        }
        tellWhatIsAwaited()
        ask()
    }

    /// Names the nodes that are missing; or, when this one sees all of them, the one that decides.
    private func tellWhatIsAwaited() {
        if isOver { return }
        let missing = others.filter { !connected.contains($0.number) }
        let founder = cluster.nodes.prefix(1)
        // The founder's own wait for their answers is short.
        if missing.isEmpty, founder.first?.number == cluster.node { return }
        var now = NodeReports.wait(for: (missing.isEmpty ? Array(founder) : missing))
        if missing.isEmpty { now += ", which has not met all nodes of the cluster yet" }
        for node in missing {
            if let reason = refusals[node.number] { now += " (\(reason))" }
        }
        if now == sentence { return }
        sentence = now
        progress(now)
        notice("cluster \(cluster.name) is not formed yet: this node \(now)")
    }

    private var others: [ClusterMap.Node] { cluster.nodes.filter { $0.number != cluster.node } }

    private func ask() {
        if isOver { return }
        for node in others { _ = port.send(NodeFrame.formationAsk.encoded(), to: node.number) }
        lane.submit(after: Self.interval) { [self] in ask() }
    }

    private func take(_ event: PeerEvent) {
        if isOver { return }
        switch event {
        case .connected(let hello):
            connected.insert(hello.node)
            refusals[hello.node] = nil
            _ = port.send(NodeFrame.formationAsk.encoded(), to: hello.node)
            tellWhatIsAwaited()
        case .disconnected(let node, _):
            unformed[node] = nil
            connected.remove(node)
            tellWhatIsAwaited()
        case .refused(let node, let reason):
            if let node { refusals[node] = reason }
            notice(reason)
            tellWhatIsAwaited()
        case .disowned: break
        case .frame(let hello, let bytes):
            // What does not decode comes from another version: the handshake should have said so.
            switch try? NodeFrame.decode(bytes) {
            case .formationAsk:
                _ = port.send(NodeFrame.formation(nil).encoded(), to: hello.node)
            case .formation(nil):
                unformed[hello.node] = hello
                foundIfAllAreHere()
            case .formation(let formation?): adopt(formation)
            default: port.takeFingerprints(from: bytes)
            }
        }
    }

    private func foundIfAllAreHere() {
        guard cluster.nodes.first?.number == cluster.node else { return }
        let founders = others.compactMap { unformed[$0.number] }
        guard founders.count == others.count else { return }
        // Clusters that are there already go on as they are.
        guard !cluster.isExposed else { return finish(.failure(StartFailure(cluster.exposure))) }
        finish { try Self.found(self.directory, founders, self.configuration, self.seams) }
    }

    private func adopt(_ formation: Formation) {
        var block = directory.superblock
        block.formation = formation
        finish { try block.write(in: self.directory.path, self.seams.fileSystem) }
    }

    private func finish(_ write: () throws -> Void) {
        do {
            try write()
            finish(.success(()))
        } catch let failure as StartFailure {
            finish(.failure(failure))
        } catch {
            finish(.failure(StartFailure("\(directory.path)/SUPERBLOCK: \(error)")))
        }
    }

    private func finish(_ result: Result<Void, StartFailure>) {
        isOver = true
        port.detach()
        directory.release()
        done(result)
        lane.stop()
    }
}

extension NodeConfiguration {
    /// What the node says of itself to a peer.
    func hello(of block: Superblock, cluster id: [UInt8]) -> PeerHello {
        var hello = PeerHello(
            node: block.number, incarnation: block.incarnation, cluster: id,
            clusterName: cluster?.name ?? "", level: newestLevel.rawValue)
        hello.levelMin = newestLevel.floor.rawValue
        return hello
    }
}
