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
        let scenes =
            try options.day.isPlayed ? [options.day.scene(report: report)] : options.scenes()
        plays = scenes.flatMap { scene in engines.map { ($0, scene) } }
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
        case .ejabberd: return try XMPPServer.ejabberd(on: .sqlite(setting), setting)
        case .ejabberdOnPostgreSQL:
            return try XMPPServer.ejabberd(on: .postgreSQL(setting), setting)
        case .prosody: return try XMPPServer.prosody(setting)
        }
    }

    private func play(_ engine: ChatEngineKind, _ setting: ChatSetting) throws {
        let scene = setting.scene
        let server = try start(engine, setting)
        defer { server.stop() }
        if let day = scene.day {
            progress.note("\(engine.rawValue), day: \(scene.connections) sign-ins")
            return try DayRun(
                options: options, engine: engine.rawValue, scene: scene, server: server,
                office: Office(day, server: server), meter: { self.meter(server) },
                progress: progress, report: report
            ).perform()
        }
        // A server gives back memory that it needed to start.
        if scene.kind == .idle { Pause.seconds(options.seconds) }
        let before = Double(meter(server).residentBytes)
        progress.note("\(engine.rawValue), \(scene.kind): \(scene.connections) sign-ins")
        try LoadGenerator.connected(to: server, connections: scene.connections) { load in
            guard scene.kind == .idle else { return try deliver(scene, engine, server, load) }
            Pause.seconds(options.seconds)
            let (count, window) = try load.ask { ($0.openCount, $0.window) }
            guard window.errors == 0 else { throw EngineError(window.reason) }
            let added = Double(meter(server).residentBytes) - before
            report.add(
                "idle", engine.rawValue,
                [
                    Figure("memory without connections", "MiB", before / 0x1p20),
                    Figure("memory per connection", "KiB", added / Double(count) / 1_024),
                    Figure("connections", count: count), Figure("accounts", count: scene.people),
                ])
        }
    }

    /// Raises the rate until the server falls behind, and then reads its archive.
    private func deliver(
        _ scene: Scene, _ engine: ChatEngineKind, _ server: any ChatServer, _ load: LoadGenerator
    ) throws {
        let rates = try scene.kind == .group ? [options.groupRate] : options.rateList()
        var last: UInt64 = 0
        func perform(rate: Int, seconds: Double) throws -> Tally {
            let first = last + 1
            last += UInt64(max(1, (Double(rate) * seconds).rounded()))
            return try load.perform(scene, numbers: first..<last + 1, rate: rate)
        }
        ServerMeter.waitUntilQuiet { meter(server) }
        _ = try perform(rate: rates[0], seconds: options.warmUp)
        var runs: [Delivery] = []
        for rate in rates {
            progress.note("\(engine.rawValue), \(scene.kind): \(rate) messages a second")
            let (before, start) = (meter(server), Meter.now())
            let tally = try perform(rate: rate, seconds: options.seconds)
            let seconds = Double(Meter.now() - start) / 1e9
            let usage = ServerUsage(from: before, to: meter(server), seconds: seconds)
            runs.append(Delivery(tally: tally, usage: usage))
            let window = try load.ask { $0.window }
            if window.errors > 0 {
                report.note("\(engine.rawValue) at \(rate)/s: \(window.reason)")
            }
            if !tally.isSustained { break }
        }
        progress.note("\(engine.rawValue), \(scene.kind): reading the archive")
        let archived = try server.archived(last: last)
        report.add(runs, of: engine, rates: rates, seconds: options.seconds, archived: archived)
    }

    private func meter(_ server: any ChatServer) -> ServerMeter {
        let roots = server.processes.map(\.identifier)
        return ServerMeter(servers: roots.flatMap(ServerMeter.tree), directory: root)
    }
}
