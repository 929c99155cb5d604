import ArgumentParser
import Glibc

/// `magpie-bench chat`: Magpie beside ejabberd and Prosody.
struct ChatCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "chat",
        abstract: "Measure delivery and memory beside ejabberd and Prosody.",
        discussion: """
            Starts each server on this machine, with its archive on and its throttles off, and \
            plays three scenes: one-to-one messages at fixed rates, a large group, and idle \
            connections. Every engine syncs a message to disk before it delivers it. Prints a \
            table in Markdown.

            With --day, it plays a company's working day instead: real text in direct \
            conversations and groups, with typing, marks, reactions, pages and reconnects. It \
            measures the processor time at one pace, for three times --seconds. Then it searches \
            the highest pace at which 99 % of deliveries take under 50 ms. That takes one or \
            two minutes for each engine.

            Needed: the program magpie (built beside this one), and for the others
              apt-get install ejabberd erlang-p1-sqlite3 prosody lua-dbi-sqlite3 sqlite3
              apt-get install erlang-p1-pgsql postgresql

            Examples:
              magpie-bench chat
              magpie-bench chat --engines magpie,prosody --rates 200,400 --seconds 3
              magpie-bench chat --rates 0 --group 0 --idle 15000 --devices 1
              magpie-bench chat --day --corpus chitchat.jsonl
              magpie-bench chat --day --engines magpie --magpie old/magpie
              magpie-bench chat --seconds 30 --json > results.jsonl
            """)

    @Option(
        help: """
            Engines after commas: magpie, magpie-cluster (three nodes), ejabberd, \
            ejabberd-postgresql, prosody. Otherwise all, but ejabberd-postgresql only with --day.
            """)
    var engines: String?

    @Option(help: "One-to-one messages a second, numbers after commas; 0: none.")
    var rates = "100,500,1000,2000,5000"

    @Option(help: "People who write one to one, each to all others.")
    var people = 50

    @Option(help: "Members of the group, all connected; 0: no group.")
    var group = 1_000

    @Option(help: "Messages a second to the group.")
    var groupRate = 5

    @Option(help: "Idle connections; 0: none.")
    var idle = 10_000

    @Option(help: "Idle connections of each account; 1 takes longest to set up.")
    var devices = 4

    @Option(help: "Seconds of each rate, and of idleness before memory is read.")
    var seconds = 5.0

    @Option(help: "Seconds of messages that a fresh server gets first, not counted.")
    var warmUp = 1.0

    @OptionGroup(title: "The working day") var day: DayOptions

    @OptionGroup var servers: ServerOptions

    func validate() throws {
        try validating { _ = try (engineList(), rateList()) }
        try ServerOptions.check(people, in: 2...200, "--people")
        if group != 0 { try ServerOptions.check(group, in: 2...20_000, "--group") }
        try ServerOptions.check(groupRate, in: 1...1_000, "--group-rate")
        try ServerOptions.check(idle, in: 0...20_000, "--idle")
        try ServerOptions.check(devices, in: 1...64, "--devices")
        try ServerOptions.check(seconds, in: 0.1...600, "--seconds")
        try ServerOptions.check(warmUp, in: 0...600, "--warm-up")
        if try !day.isPlayed && scenes().isEmpty {
            throw ValidationError("--rates, --group and --idle are all 0")
        }
    }

    func engineList() throws -> [ChatEngineKind] {
        try engines?.split(separator: ",", omittingEmptySubsequences: false)
            .map(ChatEngineKind.engine).distinct
            ?? ChatEngineKind.allCases.filter { day.isPlayed || $0 != .ejabberdOnPostgreSQL }
    }

    /// Ascending.
    func rateList() throws -> [Int] {
        try ServerOptions.numbers(rates, in: 0...100_000, "--rates").filter { $0 > 0 }
            .distinct.sorted()
    }

    func scenes() throws -> [Scene] {
        [
            Scene(kind: .direct, people: try rateList().isEmpty ? 0 : people),
            Scene(kind: .group, people: group),
            Scene(kind: .idle, people: (idle + devices - 1) / devices, devices: devices),
        ].filter { $0.people > 0 }
    }

    func run() throws {
        #if DEBUG || Testable
            Terminal.error(
                "This build is for tests, and too slow to measure: Tools/build magpie-bench")
        #endif
        try allowOpenFiles(for: day.isPlayed ? day.company : max(people, group, idle))
        try servers.measure("chat") { try ChatComparison(self, in: $0, report: $1).perform() }
    }

    /// Raises this process's limit, which the servers inherit.
    private func allowOpenFiles(for connections: Int) throws {
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var limit = rlimit()
        getrlimit(resource, &limit)
        // Magpie sets up to 2,400 aside for its data.
        let needed = rlim_t(connections + 3_000)
        limit.rlim_cur = max(limit.rlim_cur, needed)
        guard setrlimit(resource, &limit) == 0 else {
            throw UsageError(
                "\(connections) connections need \(needed) open files, and the hard limit is "
                    + "\(limit.rlim_max); raise it, or lower --idle, --group or --company")
        }
    }
}
