import Foundation
import Glibc
import NIOCore
import NIOPosix

/// The server of one run, and the commands that run beside it.
final class WidthPrograms {
    let scratch: String
    private let folder: String
    private let port: Int
    private var server: MagpieNodes?
    /// Other programs that serve, such as a relay, each with its descendants.
    private var guests: [(process: ChildProcess, tree: [Int32])] = []

    init(in folder: String, scratch: String, port: Int) throws {
        (self.folder, self.scratch, self.port) = (folder, try Files.makeDirectory(scratch), port)
        try Files.write(UUID().uuidString + UUID().uuidString, to: scratch + "/relay-token")
    }

    /// The processes that serve.
    var running: [Int32] { (server?.servers ?? []) + guests.flatMap(\.tree) }

    /// Processor seconds of all that runs or has ended. `/proc` counts only hundredths.
    var seconds: Double {
        running.reduce(Meter.cpuSeconds(of: RUSAGE_CHILDREN)) { sum, process in
            var (clock, time) = (clockid_t(), timespec())
            guard clock_getcpuclockid(process, &clock) == 0, clock_gettime(clock, &time) == 0
            else { return sum }
            return sum + Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
        }
    }

    /// Starts the server, unless it runs. It is its own push service and its bots' receiver.
    func start(_ options: [String] = []) throws {
        guard server == nil else { return }
        let usual = [
            "--password-hashing", "weak", "--relay-token-file", scratch + "/relay-token",
            "--push-host", "127.0.0.1:\(port)", "--bot-host", "127.0.0.1:\(port)",
        ]
        server = try MagpieNodes(
            folder + "/magpie", count: 1, directory: scratch, port: port,
            loop: MultiThreadedEventLoopGroup.singleton.any(),
            launch: .init(options: usual + options))
    }

    func stop(byKill: Bool = false) {
        if byKill { server?.process.kill() }
        server?.stop()
        server = nil
    }

    func stopGuests() {
        for guest in guests { guest.process.stop() }
        guests = []
    }

    /// Runs a command to its end, or until it has said `awaited`. Returns its last line.
    func run(_ words: [String], awaited: String?, traffic: WidthTraffic) throws -> Data {
        if words.starts(with: ["magpie", "serve"]) {
            try start(Array(words.dropFirst(2)))
            return Data()
        }
        let path =
            words[0].hasPrefix("magpie") ? "\(folder)/\(words[0])" : PeerProgram.find(words[0])
        guard let path else { throw EngineError("\(words[0]) is not on PATH") }
        var arguments = Array(words.dropFirst())
        if arguments.first == "admin" {
            arguments += ["--url", "http://127.0.0.1:\(port)", "--data", scratch + "/data"]
        }
        let log = "\(scratch)/command-\(guests.count).log"
        if let awaited {
            let guest = try ChildProcess.server(path, arguments, log: log)
            let isReady = Pause.until(120) { Files.text(log).contains(awaited) || !guest.isRunning }
            guests.append((guest, ServerMeter.tree(of: guest.identifier)))
            guard isReady, guest.isRunning else { throw EngineError(String(guest.lastWords)) }
            return Data()
        }
        let pipe = Pipe()
        let process = try ChildProcess(path, arguments, log: log, pipe: pipe)
        // A dump prints hundreds of megabytes.
        var pieces = (Data(), Data())
        while let piece = try pipe.fileHandleForReading.read(upToCount: 1 << 16), !piece.isEmpty {
            traffic.add(piece.count)
            pieces = (pieces.1, piece)
        }
        let last = (pieces.0 + pieces.1).suffix(4_096).split(separator: 0x0A).last ?? Data()
        guard process.wait() == 0 else {
            let printed = String(decoding: last, as: UTF8.self)
            let said = Files.lines(log).suffix(4).joined(separator: " ")
            throw EngineError("exit code \(process.wait()): \(said.isEmpty ? printed : said)")
        }
        return last
    }
}
