import NIOCore
import NIOPosix

/// Plays each scene on each engine, every time on a fresh server in an empty directory.
final class ChatComparison {
    private let options: ChatCommand
    private let root: String
    private let loop = MultiThreadedEventLoopGroup.singleton.any()
    private let progress: Progress
    private let plays: [(engine: ChatEngineKind, scene: Scene)]
    private let report: Report

    /// The servers' data goes below `root`. Throws if an engine is not installed.
    init(_ options: ChatCommand, in root: String, report: Report) throws {
        self.options = options
        self.root = root
        self.report = report
        let engines = try options.engineList()
        plays = try options.scenes().flatMap { scene in engines.map { ($0, scene) } }
        progress = Progress(weights: plays.map { $0.scene.kind == .direct ? 2 : 1 })
        let log = "\(root)/version.log"
        for engine in engines {
            let version =
                engine.packages.isEmpty
                ? PeerProgram.version(try options.servers.program(), log: log)
                : try engine.packageVersion(log: log)
            report.describe(
                engine.rawValue, version: version, settings: "at delivery \(engine.durability)")
        }
    }

    /// Measures everything.
    func perform() throws {
        defer { progress.end() }
        let syncs = try DiskProbe.perform(processes: 1, directory: root, seconds: 1).median
        report.note("The disk syncs \(Int(syncs).grouped) times a second.")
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
            let (count, before) = (try audience.connected(), Double(empty.residentBytes))
            let added = Double(meter(server).residentBytes) - before
            report.add(
                "idle", engine.rawValue,
                [
                    Figure("memory without connections", "MiB", before / 0x1p20),
                    Figure("memory per connection", "KiB", added / Double(count) / 1_024),
                    Figure("connections", count: count), Figure("accounts", count: scene.people),
                ])
        } else {
            let rates = try scene.kind == .group ? [options.groupRate] : options.rateList()
            try deliver(at: rates, engine, server, audience)
        }
    }

    /// Raises the rate until the server falls behind, and then reads its archive.
    private func deliver(
        at rates: [Int], _ engine: ChatEngineKind, _ server: any ChatServer, _ audience: Audience
    ) throws {
        ServerMeter.waitUntilQuiet { meter(server) }
        var last = try audience.perform(rate: rates[0], seconds: options.warmUp).tally
        var runs: [Delivery] = []
        for rate in rates {
            progress.note("\(engine.rawValue), \(last.scene.kind): \(rate) messages a second")
            let (before, start) = (meter(server), Meter.now())
            let outcome = try audience.perform(rate: rate, seconds: options.seconds)
            let seconds = Double(Meter.now() - start) / 1e9
            let usage = ServerUsage(from: before, to: meter(server), seconds: seconds)
            runs.append(Delivery(tally: outcome.tally, lateness: outcome.lateness, usage: usage))
            if let error = outcome.error {
                report.note("\(engine.rawValue) at \(rate)/s: \(error)")
            }
            last = outcome.tally
            if !last.isSustained { break }
        }
        progress.note("\(engine.rawValue), \(last.scene.kind): reading the archive")
        let archived = try server.archived(last: last.numbers.upperBound - 1)
        report.add(runs, of: engine, rates: rates, seconds: options.seconds, archived: archived)
    }

    private func meter(_ server: any ChatServer) -> ServerMeter {
        ServerMeter(servers: ServerMeter.tree(of: server.process.identifier), directory: root)
    }
}
