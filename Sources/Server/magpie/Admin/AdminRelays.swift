import ArgumentParser
import Gateway
import MagpieServer
import WireProtocol

extension Admin {
    /// `magpie admin relays` lists the relays of one node.
    struct Relays: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "relays",
            abstract: "List the relays linked to the node that answers.",
            discussion: """
                Events are dropped when a link cannot keep up; its clients then fetch what they \
                missed. To shut a relay out, delete its line in relayTokenFile and reload, on \
                every node: it would otherwise link to its next upstream.

                Example:
                  magpie admin relays --url http://127.0.0.1:8082
                """)
        @OptionGroup var target: Target

        func run() async throws { try await target.show(ClusterCalls.relays()) }
    }
}

extension RelayList: ShownAnswer {
    var lines: [String] {
        if relays.isEmpty { return ["No relay is linked to this node."] }
        let rows = relays.map {
            [
                column("\($0.sockets)", 9), column("\($0.seconds / 60) min", 12),
                column("\($0.waitingBytes / 1_000) kB", 10), column("\($0.droppedEvents)", 9),
                "\($0.url) from \($0.address)",
            ].joined()
        }
        return ["sockets  linked for  waiting   dropped  relay"] + rows
    }
}
