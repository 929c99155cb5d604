import Foundation
import Glibc
import NIOCore
import NIOPosix

/// Runs the engines one after the other, in every repetition all of them: a slow minute of the
/// machine hits all alike. Each time three fresh servers are started in an empty directory.
final class ReplicationRun {
    /// Messages under way when a leader is killed.
    static let killInFlight = 64

    /// An engine, and for Magpie one number of shards.
    struct Contender: Equatable {
        let engine: ReplicationEngine
        var shards: Int?
        /// What its workloads' names end with. Its figures are reported under each.
        var endings: [String] = [""]
    }

    private let options: ReplicationCommand
    private let contenders: [Contender]
    private let levels: [Int]
    private let root: String
    private let report: Report
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private let progress: Progress
    private var starts = 0
    private var probes = 0

    /// The servers' data goes below `root`.
    init(_ options: ReplicationCommand, in root: String, report: Report) throws {
        self.options = options
        self.root = root
        self.report = report
        contenders = Self.contenders(
            try ReplicationEngine.parse(options.engines), shards: try options.shardCounts())
        levels = try options.levels()
        progress = Progress(
            steps: options.repetitions * contenders.count * levels.count
                + options.kills * Self.killed(contenders).count)
    }

    /// Magpie runs once for each number of shards, and the first is compared with the peers.
    static func contenders(_ engines: [ReplicationEngine], shards: [Int?]) -> [Contender] {
        engines.flatMap { engine -> [Contender] in
            guard engine == .magpie else { return [Contender(engine: engine)] }
            return shards.map { count in
                guard let count else { return Contender(engine: engine) }
                let plain = count == shards[0] && engines.count > 1 ? [""] : []
                let own = ", " + MagpieNodes.title(shards: count)
                return Contender(engine: engine, shards: count, endings: plain + [own])
            }
        }
    }

    /// Whose leader is killed: that syncs are late shows only when power fails.
    private static func killed(_ contenders: [Contender]) -> [Contender] {
        contenders.map(\.engine).distinct.filter { $0 != .natsDefault }.compactMap { engine in
            contenders.first { $0.engine == engine }
        }
    }

    /// Measures everything.
    func perform() throws {
        defer { try? group.syncShutdownGracefully() }
        for repetition in 0..<options.repetitions {
            // Another engine is first in each repetition.
            for place in contenders.indices {
                let contender = contenders[(place + repetition) % contenders.count]
                try withCluster(contender, isDeduplicated: false) {
                    try load($0, contender.endings)
                }
            }
        }
        for _ in 0..<options.kills {
            for contender in Self.killed(contenders) {
                try withCluster(contender, isDeduplicated: true, kill)
            }
        }
        progress.end()
    }

    // MARK: A cluster's life

    private func withCluster(
        _ contender: Contender, isDeduplicated: Bool,
        _ body: (any ReplicaCluster) throws -> Void
    ) throws {
        let engine = contender.engine
        starts += 1
        let directory = "\(root)/\(starts)-\(engine.rawValue)"
        let setting = ClusterSetting(
            directory: directory, program: try options.program(engine),
            // Not the ports of the last cluster: its connections may linger.
            port: options.port + starts % 100 * ClusterSetting.servers,
            connections: options.connections ?? engine.connections, shards: contender.shards,
            options: options,
            isDeduplicated: isDeduplicated, loop: group.any())
        let cluster: any ReplicaCluster =
            switch engine {
            case .magpie: MagpieCluster(setting)
            case .etcd: EtcdCluster(setting)
            case .nats, .natsDefault: NatsCluster(engine, setting)
            }
        defer {
            cluster.stop()
            Files.remove(directory)
        }
        progress.note("starting \(engine.rawValue)")
        try cluster.start()
        do {
            try body(cluster)
        } catch let error as EngineError {
            throw EngineError("\(engine.rawValue): \(error)")
        }
    }

    private func connected<Value>(
        to cluster: any ReplicaCluster, inFlight: Int, _ body: (LoadGenerator) throws -> Value
    ) throws -> Value {
        let connections = min(options.connections ?? cluster.engine.connections, inFlight)
        return try LoadGenerator.connected(to: cluster, connections: connections, body)
    }

    // MARK: Load

    private func load(_ cluster: any ReplicaCluster, _ endings: [String]) throws {
        var last: UInt64 = 0
        let engine = cluster.engine.rawValue
        let meter = { ServerMeter(servers: cluster.servers, directory: self.root) }
        ServerMeter.waitUntilQuiet(meter)
        for inFlight in levels {
            progress.step("\(engine), \(inFlight) in flight\(endings.last ?? "")")
            var findable: Double?
            let (first, atRest) = (last, meter())
            let (window, seconds, before, after) = try connected(to: cluster, inFlight: inFlight) {
                try $0.ask { [last] in $0.start(inFlight: inFlight, after: last) }
                Pause.seconds(options.warmUp)
                let before = meter()
                let (window, seconds) = try $0.measure {
                    findable = try waitOutWindow(probing: cluster.searchProbe)
                }
                let after = meter()
                guard try $0.drain(within: 60) else {
                    throw EngineError("no more answers at \(inFlight) in flight. \(window.reason)")
                }
                last = UInt64(try $0.sent())
                return (window, seconds, before, after)
            }
            // The processor time runs from rest to rest, and is shared by all messages in between.
            // So no indexing, flush or merge escapes it, or is charged to the next load.
            try cluster.flush()
            ServerMeter.waitUntilQuiet(meter)
            let (end, share) = (meter(), Double(window.acknowledged) / Double(last - first))
            var usage = ServerUsage(from: before, to: after, seconds: seconds)
            usage.cpuSeconds = (end.cpuSeconds - atRest.cpuSeconds) * share
            let cores = Double(ProcessInfo.processInfo.activeProcessorCount)
            let leftSeconds = (end.cpuSeconds - after.cpuSeconds) * share / cores
            let count = Double(window.acknowledged)
            let own = [
                Figure("rate", "messages/s", count / seconds),
                Figure(
                    "rate with the work left over", "messages/s", count / (seconds + leftSeconds)),
                Figure("longest time until a search finds a message", "s", findable),
                Figure("errors", count: window.errors),
            ]
            let costs = usage.figures(per: "message", count: window.acknowledged)
            for workload in endings.map({ "\(inFlight) in flight\($0)" }) {
                report.add(workload, engine, own + window.latencies.figures + costs)
                if window.errors > 0 { report.note("\(engine), \(workload): \(window.reason)") }
            }
        }
    }

    /// Probes every three seconds, and returns the longest time until a message was found.
    private func waitOutWindow(probing probe: SearchProbe?) throws -> Double? {
        let (start, steps) = (Meter.now(), Int((options.seconds / 3).rounded(.up)))
        var times: [Double] = []
        for step in 1...max(1, steps) {
            OpenLoop.sleep(until: start + UInt64(min(options.seconds, Double(3 * step)) * 1e9))
            probes += 1
            if let probe { times.append(try probe.secondsUntilFound(probes)) }
        }
        return times.max()
    }

    // MARK: Kill

    private func kill(_ cluster: any ReplicaCluster) throws {
        progress.step("\(cluster.engine.rawValue), kill -9 of the leader")
        let (victim, gaps, last, open) = try connected(to: cluster, inFlight: Self.killInFlight) {
            load in
            try load.ask { $0.start(inFlight: Self.killInFlight, patience: .milliseconds(500)) }
            Pause.seconds(2)
            let victim = try cluster.leader()
            try load.ask { $0.watchGaps() }
            _ = Glibc.kill(cluster.servers[victim], SIGKILL)
            Pause.seconds(3)
            // Until every slot is served again, and a little longer.
            _ = try Pause.until(30) { try load.ask { $0.isServing } }
            Pause.seconds(1)
            let gaps = try load.ask { $0.longestGaps }
            _ = try load.drain(within: 30)
            return try load.ask { (victim, gaps, $0.lastNumber, $0.unanswered) }
        }
        progress.note("reading \(cluster.engine.rawValue) back")
        let verdict = try cluster.verify(
            last: last, open: open, survivor: (victim + 1) % ClusterSetting.servers)
        report.add(
            "killed leader", cluster.engine.rawValue,
            [
                Figure("longest wait", "s", Double(gaps.slot) / 1e9),
                Figure("nobody served", "s", Double(gaps.all) / 1e9),
                Figure("sent", count: Int(last)), Figure("lost", count: verdict.lost),
                Figure("repeated", count: verdict.repeated),
                // These were never acknowledged, though they were repeated for 30 seconds.
                Figure("unanswered", count: open.count),
            ])
        report.note("\(cluster.engine.rawValue) after a kill: \(verdict.method).")
    }
}
