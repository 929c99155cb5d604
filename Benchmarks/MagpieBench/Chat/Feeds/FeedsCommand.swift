import ArgumentParser
import NIOCore
import NIOPosix

/// `magpie-bench feeds`: whether coming back costs more with more conversations.
struct FeedsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "feeds",
        abstract: "Measure resuming and listing with few and with many conversations.",
        discussion: """
            Starts one node of Magpie, gives a user conversations with one message each, and \
            prints the median time and bytes of a resume, of the first page of the conversation \
            list, and of a ping, all in JSON.

            Examples:
              magpie-bench feeds
              magpie-bench feeds --conversations 10,1000,10000 --repetitions 51 --json
            """)

    @Option(help: "Conversations of the user, numbers from 5 on after commas.")
    var conversations = "10,5000"

    @Option(help: "How often each request is measured.")
    var repetitions = 21

    @OptionGroup var servers: ServerOptions

    func validate() throws {
        try validating { _ = try sizes() }
        try ServerOptions.check(repetitions, in: 1...1_000, "--repetitions")
    }

    private func sizes() throws -> [Int] {
        try ServerOptions.numbers(conversations, in: FeedRun.changes...10_000, "--conversations")
    }

    func run() throws {
        try servers.printLines { root in
            let loop = MultiThreadedEventLoopGroup.singleton.any()
            let nodes = try MagpieNodes(
                try servers.program(), count: 1, directory: root, port: servers.port, loop: loop)
            defer { nodes.stop() }
            let sizes = try sizes().distinct
            let progress = Progress(weights: sizes.map { Double($0 + 1_000) })
            defer { progress.end() }
            let run = FeedRun(
                pool: nodes.pools[0], port: servers.port, loop: loop, repetitions: repetitions)
            let results = try sizes.map { size in
                progress.step("\(size) conversations")
                return try run.perform(conversations: size)
            }
            return servers.json ? try results.joined().map(JSONLine.of) : Self.table(results)
        }
    }

    /// A column for each size.
    private static func table(_ results: [[FeedResult]]) -> [String] {
        let head = results.map {
            "\(ResultTable.number(Double($0[0].conversations))) conversations"
        }
        let rows = results[0].indices.map { row in
            [results[0][row].request]
                + results.map { column in
                    let result = column[row]
                    return [
                        ResultTable.figure(result.medianMs, digits: 2),
                        ResultTable.number(result.bytes), ResultTable.number(result.listed),
                    ].joined(separator: " / ")
                }
        }
        return ResultTable.aligned([["ms / bytes / conversations listed"] + head] + rows)
    }
}
