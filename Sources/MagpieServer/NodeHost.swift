import Bytes
import ChatModel
import ChatNode
import Gateway
import Logging
import Platform
import Secrets
import Session
import ShardStore
import Synchronization

/// What the front end needs from the program: time, chance, how the node is, and the operator's
/// word.
final class NodeHost: GatewayHost {
    private let node: ChatNode
    private let clock: any Clock
    private let random: any RandomSource
    private let gateway: Gateway
    private let certificate: TLSCertificates?
    private let outsideURL: String?
    private let firstAccount: FirstAccount
    private var operatorToken: String { Base64URL.encode(node.secret(for: "operator")) }
    private let startedMs: Milliseconds

    /// `outsideURL` is where people reach the server from elsewhere, when that is known.
    init(
        node: ChatNode, seams: NodeSeams, gateway: Gateway, certificate: TLSCertificates? = nil,
        outsideURL: String? = nil
    ) {
        self.node = node
        clock = seams.clock
        random = seams.random
        self.gateway = gateway
        self.certificate = certificate
        self.outsideURL = outsideURL
        firstAccount = FirstAccount(node: node, clock: seams.clock)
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
        case .nodes: return ClusterStatus.json(node.nodeReports())
        case .shards: return ClusterStatus.json(node.shardReports())
        case .transfer(let shard, let number):
            try await done { node.transfer(shard: shard, to: number, answer: $0) }
        case .addNode(let number, let peer, let url):
            let added = ClusterMap.Node(number: number, peerAddress: peer, url: url)
            try await done { node.addNode(added, answer: $0) }
        case .replaceNode(let number, let peer, let url):
            let moved = ClusterMap.Node(number: number, peerAddress: peer, url: url)
            try await done { node.replaceNode(moved, answer: $0) }
        case .removeNode(let number):
            try await done { node.removeNode(number, answer: $0) }
        case .addUser(let name, let displayName):
            return try await addUser(name, displayName)
        case .newKey:
            try await done { node.changeKey(answer: $0) }
        case .firstAccount(let base):
            let code = try await firstAccount.invite()
            let url = ClusterStatus.text("\(outsideURL ?? base)/#invite=\(code)")
            return #"{"code":"\#(code)","url":\#(url)}"#
        }
        return #"{"done":true}"#
    }

    /// An account whose owner is to change the password. The device that comes with it is nobody's.
    private func addUser(_ name: String, _ displayName: String?) async throws -> String {
        let password = Base64URL.encode(random.bytes(12))
        let made = try await answer {
            node.register(
                Registration(
                    username: name, password: password, displayName: displayName,
                    deviceName: "operator"),
                answer: $0)
        }
        let identity = Identity(
            user: made.user.id, device: made.device, expiresAtMs: made.expiresAtMs)
        try await done { node.signOut(identity, device: made.device, answer: $0) }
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

    private func done(_ ask: (@escaping Answer<Void>) -> Void) async throws {
        try await answer(ask)
    }

    func randomSeed() -> UInt64 { random.word() }

    func isOperator(token: String) -> Bool {
        HMAC.isEqual([UInt8](token.utf8), [UInt8](operatorToken.utf8))
    }

    func admit(invite: String?) async throws(ServiceError) -> @Sendable () -> Void {
        try await firstAccount.admit(invite)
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
            "clusterNode":\(node.clusterNode),"groupsLed":\(node.groupsLed),\
            "nodes":\(ClusterStatus.list(node.nodeReports(), forOperator: forOperator)),\
            "shards":\(ClusterStatus.list(node.shardReports()))}
            """
    }

    /// What the limits refused, by what there was too much of.
    private func refusedMetrics(_ figures: GatewayFigures) -> String {
        var lines = MetricLines()
        lines.start("refused_total", "Requests refused by a rate limit.", "counter")
        let refusals =
            node.refusals + [
                ("connections", figures.connectionsRefused), ("requests", figures.requestsRefused),
            ]
        for (limit, count) in refusals { lines.add(count, #"limit="\#(limit)""#) }
        return lines.text
    }

    func metrics() -> String {
        let (meters, store) = (node.meters, node.store.meters)
        let report = node.storageReport()
        var text = ""
        func add(_ name: String, _ kind: String, _ help: String, _ value: some BinaryInteger) {
            text += "# HELP magpie_\(name) \(help)\n# TYPE magpie_\(name) \(kind)\n"
            text += "magpie_\(name) \(value)\n"
        }
        add(
            "sockets", "gauge", "Live WebSocket sessions.", meters.sockets.load(ordering: .relaxed))
        add(
            "commands_applied_total", "counter", "Commands applied.",
            store.commands)
        add(
            "log_entries_applied_total", "counter", "Log entries applied.",
            store.entries)
        add(
            "deliveries_total", "counter", "Events handed to sockets.",
            meters.deliveries.load(ordering: .relaxed))
        add(
            "incidents_total", "counter", "Internal errors told to clients.",
            meters.incidents.load(ordering: .relaxed))
        add(
            "memtable_bytes", "gauge", "Bytes in the memtable that takes writes.",
            report.memtableBytes)
        add(
            "table_bytes", "gauge", "Bytes in sorted tables.",
            report.levels.reduce(0) { $0 + $1.bytes })
        text += StorageStatus.metrics(report)
        text += SearchStatus.metrics(node.searchReport())
        let figures = gateway.figures
        add("frames_received_total", "counter", "WebSocket frames in.", figures.framesReceived)
        add("frames_refused_total", "counter", "Those refused by a limit.", figures.framesRefused)
        add("frames_sent_total", "counter", "WebSocket frames out.", figures.framesSent)
        add("sent_bytes_total", "counter", "Bytes of those.", figures.bytesSent)
        add(
            "events_dropped_total", "counter", "Events that a busy event loop dropped.",
            figures.eventsDropped)
        add(
            "commands_refused_total", "counter",
            "Commands refused because writes came faster than tables.",
            store.refusals)
        add(
            "log_turns_total", "counter", "Turns of the log: one write and one sync each.",
            store.logTurns)
        add(
            "log_turn_microseconds_total", "counter", "Time that they took.",
            store.logTurnMicroseconds)
        add(
            "log_turn_microseconds_max", "gauge", "The longest since the start.",
            store.logTurnMicrosecondsMax)
        let tails = node.pageCounts
        add("page_hits_total", "counter", "Newest pages served from memory.", tails.hits)
        add("page_misses_total", "counter", "Newest pages looked up in the rows.", tails.misses)
        add(
            "page_shared_total", "counter", "Readers that shared another one's look-up.",
            tails.shared)
        text += ClusterStatus.metrics(node.shardReports())
        text += refusedMetrics(figures)
        add(
            "peer_frames_dropped_total", "counter",
            "Frames of other nodes dropped because the node could not keep up.",
            store.peerFramesDropped)
        add("ready", "gauge", "1 when the node serves.", isReady() ? 1 : 0)
        return text
    }
}
