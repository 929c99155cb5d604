import Foundation
import MagpieClient
import NIOCore
import NIOPosix

/// Counts the messages of one program, in one setup and with one counter. docs/benchmarks/cost.md
/// explains the method.
final class CostRun {
    private static let patienceSeconds = 120

    private let program: String
    private let setup: CostSetup
    private let counter: any CostCounter
    private let port: Int
    private let text: @Sendable (UInt64) -> String
    private let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any()
    private let nodes: MagpieNodes
    private var sentCount: UInt64 = 0

    /// Starts the nodes. `text` gives each message its text, by its number.
    init(
        _ program: String, _ setup: CostSetup, _ counter: any CostCounter, directory: String,
        port: Int, text: @escaping @Sendable (UInt64) -> String
    ) throws {
        self.program = program
        self.setup = setup
        self.counter = counter
        self.port = port
        self.text = text
        // Strong hashes would take minutes under valgrind, and the scrub is no message's work.
        let launch = MagpieNodes.Launch(
            wrapper: counter.wrapper, options: ["--password-hashing", "weak", "--scrub", "0"],
            patienceSeconds: 2 * Self.patienceSeconds)
        nodes = try MagpieNodes(
            program, count: setup.nodes, shards: setup.shards, directory: directory, port: port,
            loop: loop, launch: launch)
    }

    /// Counts the loads, and ends the nodes. Returns the figures by workload.
    func perform(_ loads: [CostLoad], _ encodings: [CostEncoding], note: (String) -> Void) throws
        -> [String: [Figure]]
    {
        defer {
            // A graceful stop waits for timers, and the clock may be held.
            for process in nodes.processes { process.kill() }
            nodes.stop()
        }
        do { return try countAll(loads, encodings, note) } catch {
            let ended = nodes.processes.first { !$0.isRunning }
            let ending = ended.map { "; it ended with: \($0.lastWords)" } ?? ""
            throw EngineError("\(program), \(setup.title): \(error)\(ending)")
        }
    }

    private func countAll(
        _ loads: [CostLoad], _ encodings: [CostEncoding], _ note: (String) -> Void
    ) throws -> [String: [Figure]] {
        note("creating groups")
        let users = try loop.wait { [api = nodes.clients[0]] in try await Self.populate(api) }
        try counter.begin(in: nodes.servers)
        var knownIdle: IdleCost?
        var figures: [String: [Figure]] = [:]
        for encoding in encodings {
            note("warming up, \(encoding)")
            let sockets = CostSockets(encoding, users, ports: port..<port + setup.nodes, on: loop)
            defer { sockets.close() }
            try awaitAnswers(on: sockets)
            try play(.batch, steps: CostLoad.stepsForAllGroups, on: sockets)
            try play(.lone, steps: CostLoad.people, on: sockets)
            if setup.flushes(after: .batch) { try nodes.flush() }
            try settle()
            let idle = try knownIdle ?? countIdle()
            knownIdle = idle
            // A flush must find only the rows of its own load, so such a load comes first.
            for load in loads.filter(setup.flushes) + loads.filter({ !setup.flushes(after: $0) }) {
                let workload = setup.workload(load, encoding)
                note("counting \(workload)")
                let steps = setup.steps(of: load, isSlowed: counter.clock != nil)
                let sample = try count(workload) {
                    try play(load, steps: steps, on: sockets)
                    if setup.flushes(after: load) { try nodes.flush() }
                    try settle()
                }
                figures[workload] = idle.figures(of: sample, messages: steps * load.messagesPerStep)
            }
        }
        return figures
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
        IdleCost(
            settling: try count(setup == .single ? "idle" : "idle, \(setup.title)", settle),
            waiting: try counter.sample(nodes.servers, named: nil) { Pause.seconds(3) })
    }

    private func count(_ title: String, _ work: () throws -> Void) throws -> CostSample {
        let name = title.split { ", ".contains($0) }.joined(separator: "-")
        return try counter.sample(nodes.servers, named: name, during: work)
    }

    // MARK: Steps

    private func play(_ load: CostLoad, steps: Int, on sockets: CostSockets) throws {
        for turns in (0..<steps).map(load.turns) {
            try counter.clock?.advance(milliseconds: load.stepMs)
            let send = { try sockets.send(turns, from: self.sentCount, text: self.text) }
            // The nodes would otherwise race with the client, and cut each batch elsewhere. At full
            // speed they must do so, since a stop would add switches and calls to every thread.
            if turns.count > 1, counter.clock != nil {
                try nodes.whileSuspended(send)
            } else {
                try send()
            }
            sentCount += UInt64(turns.count)
            try awaitAnswers(on: sockets)
        }
    }

    /// A node may wait for a moment before it answers, so a held clock creeps on meanwhile.
    private func awaitAnswers(on sockets: CostSockets) throws {
        for _ in 0..<Self.patienceSeconds {
            if try sockets.wait(.seconds(1)) { return }
            try counter.clock?.advance(milliseconds: 1)
        }
        throw EngineError("no answer within \(Self.patienceSeconds) seconds")
    }

    /// Lets the nodes do what they have put off, such as indexing and pushes, and what that causes.
    private func settle() throws {
        guard let clock = counter.clock else { return try awaitRest() }
        for milliseconds in setup.jumpsMs {
            try clock.advance(milliseconds: milliseconds)
            try awaitRest()
        }
    }

    private func awaitRest() throws {
        let isQuiet = Pause.until(Self.patienceSeconds) {
            let before = nodes.servers.map(ServerMeter.cpuSeconds)
            Pause.seconds(1)
            return zip(nodes.servers, before).allSatisfy {
                ServerMeter.cpuSeconds(of: $0) - $1 < 0.045
            }
        }
        guard isQuiet else { throw EngineError("the nodes do not come to rest") }
    }
}
