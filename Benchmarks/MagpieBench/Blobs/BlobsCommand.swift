import ArgumentParser

/// `magpie-bench blobs`: files beside nginx and SeaweedFS.
struct BlobsCommand: ParsableCommand {
    enum Scale: String, CaseIterable, ExpressibleByArgument {
        case quick, medium

        var rounds: Int { self == .quick ? 3 : 5 }
        /// The length of a round.
        var seconds: Double { self == .quick ? 0.6 : 3 }
        /// A round of uploads ends early after so many bytes, which bounds the room on the disk.
        var uploadBytesMax: Int { self == .quick ? 256 << 20 : 512 << 20 }
    }

    enum TLS: String, CaseIterable, ExpressibleByArgument {
        case off, on, both

        /// Whether each pass has TLS.
        var passes: [Bool] { self == .both ? [false, true] : [self == .on] }
    }

    static let configuration = CommandConfiguration(
        commandName: "blobs",
        abstract: "Measure downloads beside nginx, and durable uploads beside SeaweedFS.",
        discussion: """
            Starts the servers on this machine, and moves files of 64 KiB and 4 MiB over \
            HTTP/1.1, plain and with TLS. The servers take turns, round by round. Downloads come \
            from the page cache, and every upload is synced before its answer. Prints a table in \
            Markdown.

            Needed: the program magpie (built beside this one), openssl, and up to 11 GB on the \
            disk, or 4 GB at quick scale. A missing peer is named and left out. For the peers:
              \(BlobEngine.nginx.advice)
              \(BlobEngine.seaweedfs.advice)

            Examples:
              magpie-bench blobs
              magpie-bench blobs --scale quick --json > results.jsonl
              magpie-bench blobs --only upload --kilobytes 16,256 --connections 1
              magpie-bench blobs --only download --kilobytes 64 --tls on
            """)

    @Option(help: "quick takes about a minute, medium four.")
    var scale = Scale.medium

    @Option(help: "Measure only one direction.")
    var only: BlobWorkload?

    @Option(help: "Measure with TLS, without it, or both ways.")
    var tls = TLS.both

    @Option(help: "Sizes of the files, numbers after commas.")
    var kilobytes = "64,4096"

    @Option(help: "Transfers at once.")
    var connections = 16

    @OptionGroup var servers: ServerOptions

    func validate() throws {
        try validating { _ = try sizes() }
        // One user may have 32 uploads under way.
        try ServerOptions.check(connections, in: 1...32, "--connections")
    }

    var workloads: [BlobWorkload] { only.map { [$0] } ?? BlobWorkload.allCases }

    /// The sizes of the files, in bytes.
    func sizes() throws -> [Int] {
        try ServerOptions.numbers(kilobytes, in: 1...16_384, "--kilobytes").distinct.map {
            $0 << 10
        }
    }

    func run() throws {
        #if DEBUG || Testable
            Terminal.error(
                "This build is for tests, and too slow to measure: Tools/build magpie-bench")
        #endif
        try servers.measure("blobs") { try BlobComparison(self, in: $0, report: $1).perform() }
    }
}

enum BlobWorkload: String, CaseIterable, ExpressibleByArgument, Sendable {
    case download, upload

    /// The engine that Magpie is compared with.
    var peer: BlobEngine { self == .download ? .nginx : .seaweedfs }
}
