import ArgumentParser
import MagpieServer
import WireProtocol

extension Admin {
    /// `magpie admin flush`: makes tables of what a node has only in its log.
    struct Flush: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "flush",
            abstract: "Write a node's newest rows to tables now.",
            discussion: """
                New rows are safe in the log, and reach tables within ten minutes. Use this to see \
                them in tables with magpie-dump. It affects only the node that answers, and \
                returns when the tables are durable.

                Examples:
                  magpie admin flush
                  magpie admin flush --url http://127.0.0.1:8081
                """)
        @OptionGroup var target: Target

        func run() async throws {
            try await target.change(
                ClusterCalls.flush(), seconds: 600, saying: "the node's rows are in tables")
        }
    }
}
