import ArgumentParser
import Foundation
import MagpieServer

/// `magpie cluster`: a cluster of processes on this machine.
struct Cluster: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Run a cluster of nodes on this machine.",
        discussion: """
            Starts the nodes as separate processes on 127.0.0.1, on consecutive ports from --port, \
            and prints "ready" once every shard has a leader. Each node keeps its data, its \
            configuration and its log under DIR; DIR/cluster.json says which process is which. A \
            node that is killed stays down until you start it again:

              magpie serve --config DIR/node-2.json

            SIGINT and SIGTERM stop all nodes, including those restarted by hand.

            Examples:
              magpie cluster --nodes 3 --data ./cluster --port 8081
              magpie cluster --nodes 3 --data ./cluster --port 8081 --tls
              magpie cluster --nodes 6 --zones 3 --data ./cluster
            """)

    @Option(help: "How many nodes, 1 to 16.")
    var nodes = 3

    @Option(help: "Spread the nodes over this many zones: zone-1, zone-2 and so on.")
    var zones: Int?

    @Option(help: "Directory of all nodes' data and configuration.")
    var data: String

    @Option(help: "The first node's port for clients; peer ports are 1,000 higher.")
    var port = 8081

    @Flag(help: "Encrypt traffic between nodes, with certificates created in DIR/tls.")
    var tls = false

    @Option(help: "on or off: limits on sends and sign-ins.")
    var rateLimits: Serve.Switch = .on

    @Option(help: "Memory for each node's memtables and caches, in MiB.")
    var memory = 256

    @Option(help: "Data shards of a new cluster; otherwise the default of magpie serve.")
    var shards: Int?

    @Option(help: "A file with the tokens of relays, for all nodes.")
    var relayTokenFile: String?

    func validate() throws {
        guard (1...16).contains(nodes) else { throw ValidationError("--nodes: 1 to 16") }
        guard (1...nodes).contains(zones ?? 1) else {
            throw ValidationError("--zones: 1 to \(nodes), since each zone needs a node")
        }
        guard port > 0, port + 1_000 + nodes <= 65_535 else {
            throw ValidationError("--port: 1 to \(64_535 - nodes)")
        }
        guard (64...1_048_576).contains(memory) else {
            throw ValidationError("--memory: at least 64 MiB")
        }
        guard (1...64).contains(shards ?? 1) else { throw ValidationError("--shards: 1 to 64") }
    }

    func run() async throws {
        let layout = ClusterLayout(
            directory: data, nodes: nodes, zones: zones, port: port, usesTLS: tls,
            isRateLimited: rateLimits == .on, memory: memory, shards: shards,
            relayTokenFile: relayTokenFile.map { URL(fileURLWithPath: $0).path })
        let processes = ClusterProcesses(layout)
        try processes.requireNobodyElse()
        do {
            try layout.writeConfigurations()
        } catch {
            throw CommandFailure(
                "\(data) cannot be made or written by this user: choose another --data, or change "
                    + "its owner")
        }
        let (stops, stop) = AsyncStream<Void>.makeStream()
        let sources = [SIGINT, SIGTERM].map { number in trap(number) { stop.finish() } }
        defer { withExtendedLifetime(sources) {} }
        try processes.start()
        try layout.writeIndex(processes.identifiers)
        let waiting = Task { try await processes.waitUntilReady() }
        let stopped = Task {
            for await _ in stops {}
            waiting.cancel()
        }
        do {
            try await waiting.value
            FileHandle.standardOutput.show("ready\n")
            await stopped.value
        } catch is CancellationError {
            // Stopped before it was ready.
        } catch {
            await processes.stop()
            throw CommandFailure("\(error)")
        }
        await processes.stop()
    }
}

/// Calls `action` at each such signal, as long as the returned source lives.
func trap(_ number: Int32, _ action: @escaping @Sendable () -> Void)
    -> any DispatchSourceSignal
{
    signal(number, SIG_IGN)
    let source = DispatchSource.makeSignalSource(signal: number)
    source.setEventHandler(handler: action)
    source.resume()
    return source
}
