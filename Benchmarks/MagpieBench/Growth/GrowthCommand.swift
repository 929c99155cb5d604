import ArgumentParser
import NIOCore
import NIOPosix

/// `magpie-bench growth`: whether one node's rate of messages holds as its data grows.
struct GrowthCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "growth",
        abstract: "Measure the rate of messages as the data grows.",
        discussion: """
            Starts one node of Magpie and sends messages of 300 bytes without a pause. Around each \
            size it measures a window of messages, and prints rate, processor time and latency. \
            The default takes some minutes, and several gigabytes of disk.

            Examples:
              magpie-bench growth
              magpie-bench growth --messages 20000,100000 --window 20000 --json
            """)

    @Option(help: "Stored messages in the middle of each window, ascending, after commas.")
    var messages = "250000,2500000"

    @Option(help: "Messages in a window. The default fills the memtable several times.")
    var window = 400_000

    @Option(help: "Messages under way at once.")
    var inFlight = 256

    @Option(help: "Groups of each of the 12 senders.")
    var conversations = 20

    @OptionGroup var servers: ServerOptions

    func validate() throws {
        try ServerOptions.check(window, in: 5_000...100_000_000, "--window")
        try ServerOptions.check(inFlight, in: 1...1_024, "--in-flight")
        try ServerOptions.check(conversations, in: 1...10_000, "--conversations")
        try validating { _ = try windows() }
    }

    private func windows() throws -> [Range<Int>] {
        var end = 0
        return try ServerOptions.numbers(messages, in: 1...1_000_000_000, "--messages").map {
            let start = $0 - window / 2
            guard start >= end else {
                throw UsageError(
                    "--messages: no room for a window around \($0); raise it to "
                        + "\(end + window / 2), or lower --window")
            }
            end = start + window
            return start..<end
        }
    }

    func run() throws {
        try servers.measure("growth") { root, report in
            let loop = MultiThreadedEventLoopGroup.singleton.any()
            let nodes = try MagpieNodes(
                try servers.program(), count: 1, directory: root, port: servers.port, loop: loop)
            defer { nodes.stop() }
            let run = GrowthRun(windows: try windows()) {
                ServerMeter(servers: nodes.servers, directory: root)
            }
            let writers = try Writers(
                count: ReplicationEngine.magpie.connections, groups: conversations,
                nodes: nodes, port: servers.port, loop: loop)
            try run.perform(writers, inFlight: inFlight, report: report)
        }
    }
}
