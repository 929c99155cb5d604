import Bytes
import ChatMedia
import ChatModel
import ChatNode
import Gateway
import Logging
import Platform
import Secrets
import Session
import ShardStore
import Synchronization

/// What the front end needs from the program: time, randomness, how the node is, and the operator's
/// word.
final class NodeHost: GatewayHost {
    private let node: ChatNode
    private let clock: any Clock
    private let random: any RandomSource
    private let gateway: Gateway
    private let certificate: TLSCertificates?
    let outsideURL: String?
    private let nightly: NightlyBackup?
    private let providerWarning: @Sendable () -> String?
    private var operatorToken: String { Base64URL.encode(node.secret(for: "operator")) }
    private let startedMs: Milliseconds

    /// `outsideURL` is where people reach the server from elsewhere, when that is known.
    init(
        node: ChatNode, seams: NodeSeams, gateway: Gateway, certificate: TLSCertificates? = nil,
        outsideURL: String? = nil, nightly: NightlyBackup? = nil,
        providerWarning: @escaping @Sendable () -> String? = { nil }
    ) {
        self.node = node
        clock = seams.clock
        random = seams.random
        self.gateway = gateway
        self.certificate = certificate
        self.outsideURL = outsideURL
        self.nightly = nightly
        self.providerWarning = providerWarning
        startedMs = clock.wallMilliseconds()
    }

    /// Keeps the token that proves to be the operator where only the operator can read it. All
    /// nodes of a cluster have the same.
    func keepOperatorToken(in directory: String, _ logger: Logger) {
        let write: @Sendable () -> Void = { [weak self] in
            do {
                try self?.writeOperatorToken(in: directory)
            } catch {
                // The disk may be full, and clients can read all the same.
                logger.error("the operator's token could not be written: \(error)")
            }
        }
        write()
        node.whenSecretsChange(write)
    }

    private func writeOperatorToken(in directory: String) throws {
        let disk = LinuxFileSystem()
        let path = "\(directory)/\(RunningServer.tokenFile)"
        let text = [UInt8]((operatorToken + "\n").utf8)
        if try disk.exists(path) {
            let old = try disk.open(path, .read)
            defer { old.close() }
            if try old.read(text.count + 1, at: 0) == text { return }
            try disk.unlink(path)
        }
        let file = try disk.open(path, .create)
        defer { file.close() }
        try file.write(text, at: 0)
        try file.sync()
    }

    func wallMilliseconds() -> Milliseconds { clock.wallMilliseconds() }

    func isReady() -> Bool {
        node.meters.isReady
            && !node.meters.isStopping.load(ordering: .relaxed)
    }

    /// Sockets against what one node takes.
    func nodes() -> [NodeView] { node.nodeReports().filter(\.isReady).map(show) }

    func home(of user: UserID) -> NodeView? { node.home(of: user).map(show) }

    private func show(_ report: NodeReport) -> NodeView {
        NodeView(
            id: "\(report.number)", url: report.url, load: report.load, isSelf: report.isSelf)
    }

    func administer(_ call: AdminCall) async throws -> String {
        switch call {
        case .server(let registration): return await overview(registration).json
        case .nodes: return ClusterStatus.json(node.nodeReports())
        case .shards: return ClusterStatus.json(node.shardReports())
        case .media: return MediaStatus.json(node.nodeReports())
        case .verifyMedia:
            defer { node.media.verifyEverywhere() }
            return MediaStatus.json(node.nodeReports())
        case .transfer(let shard, let number):
            try await answer { node.transfer(shard: shard, to: number, answer: $0) }
        case .addNode(let number, let peer, let url):
            let added = ClusterMap.Node(number: number, peerAddress: peer, url: url)
            try await answer { node.addNode(added, answer: $0) }
        case .replaceNode(let number, let peer, let url):
            let moved = ClusterMap.Node(number: number, peerAddress: peer, url: url)
            try await answer { node.replaceNode(moved, answer: $0) }
        case .removeNode(let number):
            try await answer { node.removeNode(number, answer: $0) }
        case .addUser(let name, let displayName):
            return try await addUser(name, displayName)
        case .newKey:
            try await answer { node.changeKey(answer: $0) }
        case .searchFiles(let text): return try await searchFiles(for: text)
        case .purge:
            node.store.purge()
            node.media.purge()
        }
        return #"{"done":true}"#
    }

    private func overview(_ registration: Registration.Mode) async -> ServerOverview {
        let storage = node.storageReport()
        return ServerOverview(
            nowMs: wallMilliseconds(), registration: registration, nodes: node.nodeReports(),
            disk: storage.disk, corruptTables: storage.quarantined.count,
            lastBackupMs: await ServerOverview.lastBackupMs(in: node.configuration.directory),
            certificate: certificate?.shown.validity, providerWarning: providerWarning(),
            nightly: nightly?.status, outsideURL: outsideURL)
    }

    private func searchFiles(for text: String) async throws -> String {
        guard ErasureSearch.bytesRange.contains(text.utf8.count) else {
            throw ServiceError(.invalidArgument, "the text must have 8 to 1,024 bytes")
        }
        let directory = node.configuration.directory
        return try await Blocking.run {
            let search = ErasureSearch(for: text, in: directory, files: LinuxFileSystem())
            let lists = [search.found, search.failures].map {
                $0.map(ClusterStatus.text).joined(separator: ",")
            }
            return """
                {"files":\(search.fileCount),"bytes":"\(search.bytes)","found":[\(lists[0])],\
                "failures":[\(lists[1])]}
                """
        }
    }

    /// An account whose owner is to change the password. The device that comes with it is nobody's.
    private func addUser(_ name: String, _ displayName: String?) async throws -> String {
        let password = node.newPassword()
        let made = try await answer {
            node.register(
                Registration(
                    username: name, password: password, displayName: displayName,
                    deviceName: "operator"),
                answer: $0)
        }
        let identity = Identity(
            user: made.user.id, device: made.device, expiresAtMs: made.expiresAtMs)
        try await answer { node.signOut(identity, device: made.device, answer: $0) }
        let username = ClusterStatus.text(made.user.username)
        return #"{"username":\#(username),"password":"\#(password)"}"#
    }

    private func answer<Value: Sendable>(
        _ ask: (@escaping Answer<Value>) -> Void
    ) async throws -> Value {
        try await withCheckedThrowingContinuation { continuation in
            ask { continuation.resume(with: $0.mapError { $0 as any Error }) }
        }
    }

    func randomSeed() -> UInt64 { random.word() }

    func isOperator(token: String) -> Bool {
        HMAC.isEqual([UInt8](token.utf8), [UInt8](operatorToken.utf8))
    }

    func answer(toChallenge token: String) -> String? {
        certificate?.answer(toChallenge: token)
    }

    func takesWrites() -> Bool { node.takesWrites }

    func status(forOperator: Bool) -> String {
        let facts = node.facts
        let report = node.storageReport()
        let levels = report.levels.map { #"{"tables":\#($0.tables),"bytes":\#($0.bytes)}"# }
        return """
            {"version":"\(Release.version)","node":"\(facts.id)","epoch":"\(facts.epoch)",\
            "durability":"quorum-sync","ready":\(isReady()),"startedMs":"\(startedMs)",\
            "serverTimeMs":"\(wallMilliseconds())",\
            "sockets":\(node.meters.sockets.load(ordering: .relaxed)),\
            "commandsApplied":"\(node.store.meters.commands)",\
            "entriesApplied":"\(node.store.meters.entries)",\
            "memtableBytes":\(report.memtableBytes),"levels":[\(levels.joined(separator: ","))],\
            \(StorageStatus.json(report)),\
            "search":{\(SearchStatus.json(node.searchReport()))},\
            "media":\(MediaStatus.json(node.media.report)),\
            "clusterNode":\(node.clusterNode),"groupsLed":\(node.groupsLed),\
            "nodes":\(ClusterStatus.list(node.nodeReports(), forOperator: forOperator)),\
            "shards":\(ClusterStatus.list(node.shardReports()))}
            """
    }

    /// What the limits refused, by what there was too much of.
    private func addRefusals(_ figures: GatewayFigures, to lines: inout MetricLines) {
        lines.start("refused_total", "Requests refused by a rate limit.", "counter")
        let refusals =
            node.refusals + [
                ("connections", figures.connectionsRefused), ("requests", figures.requestsRefused),
            ]
        for (limit, count) in refusals { lines.add(count, #"limit="\#(limit)""#) }
    }

    func metrics() -> String {
        let (meters, store) = (node.meters, node.store.meters)
        let report = node.storageReport()
        var lines = MetricLines()
        lines.add("sockets", "Live WebSocket sessions.", meters.sockets.load(ordering: .relaxed))
        lines.count(
            "commands_applied_total", "Commands applied.",
            store.commands)
        lines.count(
            "log_entries_applied_total", "Log entries applied.",
            store.entries)
        lines.count(
            "deliveries_total", "Events handed to sockets.",
            meters.deliveries.load(ordering: .relaxed))
        lines.count(
            "incidents_total", "Internal errors told to clients.",
            meters.incidents.load(ordering: .relaxed))
        lines.add(
            "memtable_bytes", "Bytes in the memtable that takes writes.",
            report.memtableBytes)
        lines.add(
            "table_bytes", "Bytes in sorted tables.",
            report.levels.reduce(0) { $0 + $1.bytes })
        lines.text += StorageStatus.metrics(report)
        lines.text += SearchStatus.metrics(node.searchReport())
        lines.text += MediaStatus.metrics(node.media.report)
        lines.text += PushStatus.metrics(node.pushReport)
        let figures = gateway.figures
        lines.count("frames_received_total", "WebSocket frames in.", figures.framesReceived)
        lines.count("frames_refused_total", "Those refused by a limit.", figures.framesRefused)
        lines.count("frames_sent_total", "WebSocket frames out.", figures.framesSent)
        lines.count("sent_bytes_total", "Bytes of those.", figures.bytesSent)
        lines.count(
            "events_dropped_total", "Events that a busy event loop dropped.",
            figures.eventsDropped)
        lines.count(
            "commands_refused_total", "Commands refused because writes came faster than tables.",
            store.refusals)
        lines.count(
            "log_turns_total", "Turns of the log: one write and one sync each.",
            store.logTurns)
        lines.count(
            "log_turn_microseconds_total", "Time that they took.",
            store.logTurnMicroseconds)
        lines.add(
            "log_turn_microseconds_max", "The longest since the start.",
            store.logTurnMicrosecondsMax)
        let tails = node.pageCounts
        lines.count("page_hits_total", "Newest pages served from memory.", tails.hits)
        lines.count("page_misses_total", "Newest pages looked up in the rows.", tails.misses)
        lines.count(
            "page_shared_total", "Readers that shared another one's look-up.",
            tails.shared)
        lines.text += ClusterStatus.metrics(node.shardReports())
        addRefusals(figures, to: &lines)
        lines.count(
            "peer_frames_dropped_total",
            "Frames of other nodes dropped because the node could not keep up.",
            store.peerFramesDropped)
        lines.add(
            "backup_failed", "1 when the last nightly backup failed or lacks files.",
            nightly?.status.failure == nil ? 0 : 1)
        lines.add("ready", "1 when the node serves.", isReady() ? 1 : 0)
        return lines.text
    }
}
