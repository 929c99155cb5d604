import Foundation
import MagpieClient
import NIOCore
import NIOPosix

/// Counts the messages of one program. docs/benchmarks/cost.md explains the method.
final class CostRun {
    private static let patienceSeconds = 120

    private let program: String
    private let number: Int
    private let options: CostCommand
    private let progress: Progress
    private let directory: String
    private let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any()
    private let callgrind: Callgrind
    private let clock: HeldClock
    private let nodes: MagpieNodes
    private var sentCount: UInt64 = 0

    /// The steps that one run reports: its start, the idle server, each warm-up and each count.
    static func steps(of options: CostCommand) -> Int {
        2 + options.encodings.count * (1 + options.loads.count)
    }

    /// Starts the server. Programs are numbered from 1.
    init(
        _ program: String, number: Int, _ options: CostCommand, in root: String,
        _ progress: Progress
    ) throws {
        self.program = program
        self.number = number
        self.options = options
        self.progress = progress
        progress.step("starting \(program) under valgrind")
        directory = try Files.makeDirectory("\(root)/\(number)")
        callgrind = Callgrind(in: directory)
        clock = try HeldClock(in: directory)
        let launch = MagpieNodes.Launch(
            wrapper: ["/usr/bin/env", "SWIFT_DETERMINISTIC_HASHING=1"] + clock.environment
                + callgrind.launcher,
            // Strong hashes would take minutes under valgrind, and the scrub is no message's work.
            options: ["--password-hashing", "weak", "--scrub", "0"])
        nodes = try MagpieNodes(
            program, count: 1, directory: directory, port: options.servers.port, loop: loop,
            launch: launch)
    }

    /// Counts everything, and ends the server.
    func perform(_ report: Report) throws {
        defer {
            // A graceful stop waits for timers, and the clock is held.
            nodes.process.kill()
            nodes.stop()
        }
        do { try countAll(report) } catch {
            let ending =
                nodes.process.isRunning ? "" : "; it ended with: \(nodes.process.lastWords)"
            throw EngineError("\(program): \(error)\(ending)")
        }
    }

    private var server: Int32 { nodes.process.identifier }

    private func countAll(_ report: Report) throws {
        let version = PeerProgram.version(program, log: directory + "/version.log")
        let engine = number == 1 ? "magpie" : "program \(number)"
        report.describe(engine, version: version, settings: program)
        let users = try loop.wait { [api = nodes.clients[0]] in try await Self.populate(api) }
        try clock.hold()
        try callgrind.begin(in: server)
        var knownIdle: IdleCost?
        for encoding in options.encodings {
            progress.step("warming up, \(encoding)")
            let sockets = CostSockets(encoding, users, port: options.servers.port, on: loop)
            defer { sockets.close() }
            try awaitAnswers(on: sockets)
            try play(.batch, steps: CostLoad.stepsForAllGroups, on: sockets)
            try play(.lone, steps: CostLoad.people, on: sockets)
            try settle()
            let idle = try knownIdle ?? countIdle()
            knownIdle = idle
            for load in options.loads {
                progress.step("counting \(load), \(encoding)")
                let sample = try count("\(load)-\(encoding)") {
                    try play(load, steps: load.steps, on: sockets)
                    try settle()
                }
                report.add("\(load), \(encoding)", engine, idle.figures(of: sample, load))
            }
        }
    }

    /// Each person has groups with the next one.
    private static func populate(_ api: APIClient) async throws -> [MagpieLink.User] {
        let accounts = try await (0..<CostLoad.people).map(atOnce: 1) {
            try await api.register(named: "user\($0)")
        }
        return try await accounts.indices.map(atOnce: accounts.count) { person in
            let (token, next) = (accounts[person].token, accounts[(person + 1) % accounts.count])
            let groups = try await (0..<CostLoad.groupsPerPerson).map(atOnce: 1) { _ in
                try await api.createGroup(with: [next.user], token: token)
            }
            return MagpieLink.User(token: token, conversations: groups)
        }
    }

    private func countIdle() throws -> IdleCost {
        progress.step("counting the idle server")
        return IdleCost(
            settling: try count("idle", settle),
            waiting: try callgrind.sample(server) { Pause.seconds(5) })
    }

    private func count(_ name: String, _ work: () throws -> Void) throws -> CostSample {
        let sample = try callgrind.sample(server, during: work)
        if let folder = options.profiles {
            try Files.write(
                Files.text(callgrind.lastProfile), to: "\(folder)/\(number)-\(name).callgrind")
        }
        return sample
    }

    // MARK: Steps

    private func play(_ load: CostLoad, steps: Int, on sockets: CostSockets) throws {
        for turns in (0..<steps).map(load.turns) {
            try clock.advance(milliseconds: load.stepMs)
            // The server would otherwise race with the client, and cut each batch elsewhere.
            if turns.count > 1 { nodes.process.suspend() }
            try sockets.send(turns, from: sentCount)
            if turns.count > 1 { nodes.process.resume() }
            sentCount += UInt64(turns.count)
            try awaitAnswers(on: sockets)
        }
    }

    /// A server may wait for a moment before it answers, so its clock creeps on meanwhile.
    private func awaitAnswers(on sockets: CostSockets) throws {
        for _ in 0..<Self.patienceSeconds {
            if try sockets.wait(.seconds(1)) { return }
            try clock.advance(milliseconds: 1)
        }
        throw EngineError("no answer within \(Self.patienceSeconds) seconds")
    }

    /// Lets the server do what it has put off, such as indexing and pushes, and what that causes.
    private func settle() throws {
        for milliseconds in [5_000, 1_000] {
            try clock.advance(milliseconds: milliseconds)
            let isQuiet = Pause.until(Self.patienceSeconds) {
                let before = ServerMeter.cpuSeconds(of: server)
                Pause.seconds(1)
                return ServerMeter.cpuSeconds(of: server) - before < 0.045
            }
            guard isQuiet else { throw EngineError("the server does not come to rest") }
        }
    }
}
