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
            list, and of a ping, all in JSON. Others write to the same shard meanwhile. Then it \
            restarts the node, and measures the first resume and the first list.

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
        try servers.measure("feeds") { root, report in
            let loop = MultiThreadedEventLoopGroup.singleton.any()
            let run = try FeedRun(port: servers.port, loop: loop, repetitions: repetitions) {
                try MagpieNodes(
                    try servers.program(), count: 1, shards: 1, directory: root,
                    port: servers.port, loop: loop)
            }
            let sizes = try sizes().distinct
            let rows = try run.perform(sizes: sizes)
            for (place, size) in sizes.enumerated() {
                report.add("\(size.grouped) conversations", "magpie", rows.flatMap { $0[place] })
            }
        }
    }
}
