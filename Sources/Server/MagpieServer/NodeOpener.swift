import ChatNode
import Logging
import NIOCore
import NodeCore
import NodeDirectory
import PeerLink
import Platform
import ShardStore
import Synchronization

/// Opens the node on the real disk, on a lane, since that blocks, and closes it in order.
final class NodeOpener: Sendable {
    /// Descriptors for what is neither storage nor a client: peers, refusals, the program's own.
    private static let reserve = 96
    /// Descriptors of each further event loop.
    private static let reserveOfLoop: Int = 4

    let seams: NodeSeams
    /// How many clients may be connected without taking a file from the storage.
    let connectionsMax: Int
    /// The channels to other nodes, and the keys that open them.
    let peers: (link: PeerLink, keys: NodeKeyKeeper)?
    private let configuration: NodeConfiguration
    private let starter: any Lane
    private let logger: Logger
    private let onFailure: @Sendable (String) -> Void
    private let told = Mutex("opens its data")

    /// `openFilesMax` is what the process may have open in all.
    init(
        _ settings: ServerSettings, threads: ThreadPlan, openFilesMax: Int,
        group: any EventLoopGroup, logger: Logger, onFailure: @escaping @Sendable (String) -> Void
    ) throws {
        let configuration = settings.resolved
        var node = configuration.node
        node.sharedSettings = settings.comparedValues
        node.cores = threads.machine.cores
        node.pools = threads.pools
        node.openFilesMax = NodeConfiguration.openFiles(ofAllowed: openFilesMax)
        let reserve = Self.reserve + Self.reserveOfLoop * (threads.eventLoops - 1)
        connectionsMax = max(8, openFilesMax - node.openFilesMax - reserve)
        self.logger = logger
        self.onFailure = onFailure
        var seams = NodeSeams.linux
        try Departure(from: configuration.data, seams.fileSystem).requireNone()
        let peering = try Peering(configuration, seed: seams.random.word())
        peers = try peering.map {
            let link = PeerLink($0.link, group: group, logger: logger)
            let keys = try NodeKeyKeeper(
                in: configuration.data, link: link, configured: $0.link.tls)
            return (link, keys)
        }
        seams.peers = peers.map { PeerPort($0.link) }
        node.cluster = peering?.cluster
        self.configuration = node
        self.seams = seams
        starter = seams.scheduler.lane("starter")
    }

    /// What the node waits for, for people who ask before it is open.
    var progress: String { told.withLock { $0 } }

    /// Opens the node; `onReady` is called once it serves. A node that is alone has applied its log
    /// then; one of a cluster may wait for others, and says so to whoever asks.
    func open(
        onLeft: @escaping @Sendable (_ isDataSafe: Bool) -> Void,
        onReady: @escaping @Sendable () -> Void
    ) async -> Result<ChatNode, any Error> {
        do {
            let upgrade = UpgradeWatch(
                directory: configuration.directory, seams: seams, logger: logger)
            try await withCheckedThrowingContinuation { continuation in
                ClusterFormation.run(
                    configuration, seams: seams, progress: note, notice: notice,
                    done: { continuation.resume(with: $0) })
            }
            return .success(try await openFormed(upgrade, onLeft: onLeft, onReady: onReady))
        } catch {
            return .failure(error)
        }
    }

    private func openFormed(
        _ upgrade: UpgradeWatch, onLeft: @escaping @Sendable (Bool) -> Void,
        onReady: @escaping @Sendable () -> Void
    )
        async throws -> ChatNode
    {
        let opened = Mutex<ChatNode?>(nil)
        let isAlone = configuration.cluster?.hasPeers != true
        try await withCheckedThrowingContinuation {
            (continuation: CheckedContinuation<Void, any Error>) in
            let onFailure = onFailure
            var hooks = NodeHooks(
                ready: {
                    onReady()
                    if isAlone { continuation.resume() }
                },
                failed: { onFailure($0.description) }, incident: notice, progress: note)
            hooks.damage = { [logger] in logger.warning("\($0)") }
            hooks.left = onLeft
            hooks.willWrite = upgrade.takeCheckpoint
            starter.submit { [configuration, seams, hooks] in
                do {
                    let node = try ChatNode(configuration, seams: seams, hooks: hooks)
                    opened.withLock { $0 = node }
                    if !isAlone { continuation.resume() }
                } catch {
                    continuation.resume(throwing: error)
                }
            }
        }
        // The lane's job that made it may still be about to put it there.
        await perform {}
        guard let node = opened.withLock({ $0 }) else {
            throw StartFailure("the node was not opened")
        }
        return node
    }

    /// Hands over and closes.
    func close(_ node: ChatNode) async {
        // Others lead from now on: the cluster need not find out that this node is gone.
        await withCheckedContinuation { continuation in
            node.handOver { continuation.resume() }
        }
        await perform { node.stop() }
        await abandon()
    }

    /// Closes what stands without a node.
    func abandon() async {
        await perform { [seams] in seams.peers?.stop() }
        starter.submit { [starter] in starter.stop() }
    }

    private func note(_ text: String) { told.withLock { $0 = text } }

    private func notice(_ text: String) { logger.notice("\(text)") }

    private func perform(_ job: @escaping @Sendable () -> Void) async {
        await withCheckedContinuation { continuation in
            starter.submit {
                job()
                continuation.resume()
            }
        }
    }
}
