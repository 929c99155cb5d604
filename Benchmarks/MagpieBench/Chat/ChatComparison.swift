import NIOCore
import NIOPosix

/// Plays each scene on each engine, every time on a fresh server in an empty directory.
final class ChatComparison {
    private let options: ChatCommand
    private let root: String
    private let loop = MultiThreadedEventLoopGroup.singleton.any()
    private let progress: Progress
    private let plays: [(engine: ChatEngineKind, scene: Scene)]
    private var report: ChatReport

    /// The servers' data goes below `root`. Throws if an engine is not installed.
    init(_ options: ChatCommand, in root: String) throws {
        self.options = options
        self.root = root
        let engines = try options.engineList()
        plays = try options.scenes().flatMap { scene in engines.map { ($0, scene) } }
        progress = Progress(weights: plays.map { $0.scene.kind == .direct ? 2 : 1 })
        let log = "\(root)/version.log"
        let entries = try engines.map { engine in
            let version =
                engine.packages.isEmpty
                ? PeerProgram.version(try options.servers.program(), log: log)
                : try engine.packageVersion(log: log)
            return ChatSetup.Entry(name: engine, version: version, durability: engine.durability)
        }
        report = ChatReport(
            setup: ChatSetup(
                engines: entries, fileSystem: Meter.fileSystem(root), seconds: options.seconds,
                rates: try options.rateList()))
    }

    /// Measures everything.
    func perform() throws -> ChatReport {
        defer { progress.end() }
        report.setup.syncsPerSecond =
            try DiskProbe.perform(processes: 1, directory: root, seconds: 1).median
        for (index, (engine, scene)) in plays.enumerated() {
            progress.step("\(engine.rawValue), \(scene.kind): starting")
            let setting = ChatSetting(
                scene: scene, directory: "\(root)/\(engine.rawValue)-\(scene.kind)",
                // Not the ports of the last server: its connections may linger.
                port: options.servers.port + index * ClusterSetting.servers, loop: loop)
            defer { Files.remove(setting.directory) }
            do {
                try play(engine, setting)
            } catch {
                throw EngineError("\(engine.rawValue), \(scene.kind): \(error)")
            }
        }
        return report
    }

    private func start(_ engine: ChatEngineKind, _ setting: ChatSetting) throws -> any ChatServer {
        switch engine {
        case .magpie, .cluster:
            let nodes = engine == .magpie ? 1 : ClusterSetting.servers
            return try MagpieChatServer(try options.servers.program(), nodes: nodes, setting)
        case .ejabberd: return try XMPPServer.ejabberd(setting)
        case .prosody: return try XMPPServer.prosody(setting)
        }
    }

    private func play(_ engine: ChatEngineKind, _ setting: ChatSetting) throws {
        let scene = setting.scene
        let server = try start(engine, setting)
        let audience = Audience(server, scene, on: loop)
        defer {
            server.stop()
            audience.close()
        }
        // A server gives back memory that it needed to start.
        if scene.kind == .idle { Pause.seconds(options.seconds) }
        let empty = meter(server)
        progress.note("\(engine.rawValue), \(scene.kind): \(scene.connections) sign-ins")
        try audience.connect()
        if scene.kind == .idle {
            Pause.seconds(options.seconds)
            report.idle.append(
                IdleResult(
                    engine: engine, connections: try audience.connected(), accounts: scene.people,
                    residentBytesBefore: empty.residentBytes,
                    residentBytes: meter(server).residentBytes))
        } else {
            let rates = scene.kind == .group ? [options.groupRate] : report.setup.rates
            report.deliveries += try deliver(at: rates, engine, server, audience)
        }
    }

    /// Raises the rate until the server falls behind, and then reads its archive.
    private func deliver(
        at rates: [Int], _ engine: ChatEngineKind, _ server: any ChatServer, _ audience: Audience
    ) throws -> [DeliveryResult] {
        ServerMeter.waitUntilQuiet { meter(server) }
        var last = try audience.perform(rate: rates[0], seconds: options.warmUp).tally
        var runs: [(outcome: Audience.Outcome, usage: ServerUsage)] = []
        for rate in rates {
            progress.note("\(engine.rawValue), \(last.scene.kind): \(rate) messages a second")
            let (before, start) = (meter(server), Meter.now())
            let outcome = try audience.perform(rate: rate, seconds: options.seconds)
            let seconds = Double(Meter.now() - start) / 1e9
            runs.append((outcome, ServerUsage(from: before, to: meter(server), seconds: seconds)))
            last = outcome.tally
            if !last.isSustained { break }
        }
        progress.note("\(engine.rawValue), \(last.scene.kind): reading the archive")
        let archived = try server.archived(last: last.numbers.upperBound - 1)
        return runs.map { DeliveryResult(engine, $0.outcome, $0.usage, archived: archived) }
    }

    private func meter(_ server: any ChatServer) -> ServerMeter {
        ServerMeter(servers: ServerMeter.tree(of: server.process.identifier), directory: root)
    }
}
