import Foundation
import MagpieClient
import NIOCore
import NIOPosix

/// What one cluster measured.
struct ScaleResult {
    /// What a message costs one node.
    struct Node {
        let cpuMicroseconds: Double
        let busiestThreadMicroseconds: Double
        let writtenBytes: Double
        /// The tables and the search index, after a clean stop.
        let storedBytes: Double
        /// The rest of its directory, in all and not for a message: mostly log and ballast.
        let otherMegabytes: Double
    }

    let nodes: [Node]
    let shards: Int
    let messages: Int
    let rate: Double
    /// What a node uses without messages. It is not subtracted from anything.
    let idleCores: Double
    /// All traffic on loopback, for each message and node.
    let networkBytes: Double
    let errors: Int
    let otherCores: Double

    func mean(_ cost: (Node) -> Double) -> Double {
        nodes.map(cost).reduce(0, +) / Double(nodes.count)
    }

    /// The means of the nodes, then the whole cluster's figures, and then each node's.
    var figures: [Figure] {
        let costs: [(metric: String, unit: String, value: (Node) -> Double)] = [
            ("processor time", "µs", \.cpuMicroseconds),
            ("busiest thread", "µs", \.busiestThreadMicroseconds),
            ("stored", "B", \.storedBytes), ("written", "B", \.writtenBytes),
        ]
        let whole = [
            Figure("sent on loopback", "B", networkBytes),
            Figure("MB of log and ballast, not in stored", "", mean(\.otherMegabytes)),
            Figure("cores of an idle node, in processor time", "", idleCores),
            Figure("messages a second on this one machine", "", rate),
            Figure("shards of all kinds", count: shards), Figure("messages", count: messages),
            Figure("errors", count: errors),
            Figure("cores used by other processes", "", otherCores),
        ]
        let each = nodes.enumerated().flatMap { index, node in
            costs.map { Figure("node \(index + 1): \($0.metric)", $0.unit, $0.value(node)) }
        }
        return costs.map { Figure($0.metric, $0.unit, mean($0.value)) } + whole + each
    }
}

/// The life of one cluster: it spreads its rows, takes the messages, and stops.
struct ScaleRun {
    /// Three, six and nine nodes get equally many each.
    private static let senders = 18
    private static let groupsPerSender = 40

    /// The kernel's counters for one process.
    private struct Usage {
        let cpuSeconds: Double
        let writtenBytes: Double
        var threadNanoseconds: [String: Double] = [:]

        init(of process: Int32) {
            cpuSeconds = ServerMeter.cpuSeconds(of: process)
            writtenBytes = ScaleRun.number(after: "write_bytes", in: "/proc/\(process)/io")
            let tasks = "/proc/\(process)/task"
            for thread in (try? FileManager.default.contentsOfDirectory(atPath: tasks)) ?? [] {
                let text = Files.text("\(tasks)/\(thread)/schedstat")
                threadNanoseconds[thread] = Double(text.prefix { $0 != " " })
            }
        }
    }

    /// The part of `magpie admin shards` that says who holds what.
    private struct Holdings: Decodable {
        struct Shard: Decodable {
            let role: String
            let slots: [Int]?
        }

        let shards: [Shard]

        var remoteSlots: Int {
            shards.filter { $0.role == "remote" }.compactMap(\.slots).filter { $0.count == 2 }
                .map { $0[1] - $0[0] + 1 }.reduce(0, +)
        }
    }

    private struct Plan: Decodable {
        struct Step: Decodable {}

        let steps: [Step]
    }

    private let options: ScaleCommand
    private let directory: String
    private let nodes: MagpieNodes
    private let loop: any EventLoop

    init(_ options: ScaleCommand, size: Int, directory: String) throws {
        self.options = options
        self.directory = directory
        loop = MultiThreadedEventLoopGroup.singleton.any()
        nodes = try MagpieNodes(
            try options.servers.program(), count: size, shards: options.shards,
            directory: directory, port: options.servers.port, loop: loop)
    }

    func perform() throws -> ScaleResult {
        defer { nodes.stop() }
        let size = nodes.servers.count
        let shards = try spread()
        let writers = try Writers(
            count: Self.senders, groups: Self.groupsPerSender, nodes: nodes,
            port: options.servers.port, loop: loop)
        let idleCores = (0..<3).map { _ in cores(over: 2) }.min() ?? 0
        let (before, machine, traffic) = (nodes.servers.map(Usage.init), meter, Self.traffic)
        let start = Meter.now()
        let (messages, errors, seconds) = try send(writers)
        // Indexing and merging go on behind the last answer, and belong to the messages.
        _ = Pause.until(60) { cores(over: 1) < 2 * idleCores + 0.05 }
        let (after, sent) = (nodes.servers.map(Usage.init), Self.traffic - traffic)
        let others = max(0, meter.othersCPUSeconds - machine.othersCPUSeconds)
        let (count, elapsed) = (Double(messages), Double(Meter.now() - start) / 1e9)
        // A clean stop writes the memtables, so that all rows are in tables.
        nodes.process.stop()
        return ScaleResult(
            nodes: (0..<size).map { cost(at: $0, from: before[$0], to: after[$0], count) },
            shards: shards, messages: messages, rate: count / seconds,
            idleCores: idleCores / Double(size), networkBytes: sent / count / Double(size),
            errors: errors, otherCores: others / elapsed)
    }

    /// Waits until all but three nodes lack each slot, and returns the number of shards.
    private func spread() throws -> Int {
        _ = try nodes.admin(["placement", "set", "--learners", "off"])
        var (shards, calmSeconds) = (0, 0)
        let isSpread = try Pause.until(600) {
            Pause.seconds(1)
            let plan = try JSONDecoder().decode(Plan.self, from: nodes.admin(["plan", "--json"]))
            calmSeconds = plan.steps.isEmpty ? calmSeconds + 1 : 0
            guard calmSeconds >= 3 else { return false }
            let all = try nodes.servers.indices.map {
                try JSONDecoder().decode(
                    Holdings.self, from: nodes.admin(["shards", "--json"], at: $0))
            }
            shards = all[0].shards.count
            return all.map(\.remoteSlots).reduce(0, +) == (all.count - 3) * 16_384
        }
        guard isSpread else { throw EngineError("the rows were not spread within ten minutes") }
        // A move would count as work for messages.
        _ = try nodes.admin(["plan", "pause"])
        return shards
    }

    private func send(_ writers: Writers) throws -> (messages: Int, errors: Int, seconds: Double) {
        try writers.write(inFlight: options.inFlight * Self.senders) { load in
            let (window, seconds) = try load.measure {
                while case let sent = try load.sent(), sent < options.messages {
                    Pause.milliseconds(20)
                    guard try Pause.until(60, { try load.sent() > sent }) else {
                        throw EngineError("magpie stopped answering after \(sent) messages")
                    }
                }
                guard try load.drain(within: 60) else {
                    throw EngineError("magpie left messages unanswered for 60 s")
                }
            }
            return (try load.sent(), window.errors, seconds)
        }
    }

    private func cost(at index: Int, from before: Usage, to after: Usage, _ messages: Double)
        -> ScaleResult.Node
    {
        let data = nodes.dataDirectory(of: index)
        let stored = Self.bytes(below: data + "/tree") + Self.bytes(below: data + "/search")
        let threads = after.threadNanoseconds.map { $1 - (before.threadNanoseconds[$0] ?? 0) }
        return ScaleResult.Node(
            cpuMicroseconds: (after.cpuSeconds - before.cpuSeconds) * 1e6 / messages,
            busiestThreadMicroseconds: (threads.max() ?? 0) / 1e3 / messages,
            writtenBytes: (after.writtenBytes - before.writtenBytes) / messages,
            storedBytes: stored / messages, otherMegabytes: (Self.bytes(below: data) - stored) / 1e6
        )
    }

    private var meter: ServerMeter { ServerMeter(servers: nodes.servers, directory: directory) }

    private func cores(over seconds: Double) -> Double {
        let before = meter.cpuSeconds
        Pause.seconds(seconds)
        return (meter.cpuSeconds - before) / seconds
    }

    private static var traffic: Double { number(after: "lo", in: "/proc/net/dev") }

    private static func number(after name: Substring, in path: String) -> Double {
        let lines = Files.lines(path).map { $0.split { $0 == " " || $0 == ":" } }
        return lines.first { $0.first == name }?.dropFirst().first.flatMap { Double($0) } ?? 0
    }

    private static func bytes(below folder: String) -> Double {
        (FileManager.default.subpaths(atPath: folder) ?? []).reduce(0) { sum, name in
            var status = stat()
            return stat("\(folder)/\(name)", &status) == 0 ? sum + Double(status.st_size) : sum
        }
    }
}
