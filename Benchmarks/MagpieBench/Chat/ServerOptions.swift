import ArgumentParser
import Glibc

/// The options that `chat`, `feeds`, `growth`, `scale`, `cost` and `blobs` share.
struct ServerOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Where servers keep their data, on a disk; otherwise TMPDIR, or beside the program.",
            valueName: "DIR"))
    var directory: String?

    @Option(
        help: ArgumentHelp(
            "The server to measure; otherwise magpie beside this program.", valueName: "PATH"))
    var magpie: String?

    @Option(
        help: "The first port on 127.0.0.1. Several servers take up to 45, and as many 1,000 above."
    )
    var port = 23_000

    @Flag(help: "One JSON object per result and line instead of tables; goals follow.")
    var json = false

    func validate() throws { try Self.check(port, in: 1_024...60_000, "--port") }

    /// The path of `magpie`.
    func program() throws -> String { try PeerProgram.path(.magpie, given: magpie) }

    /// Runs `body` with a directory that is removed afterwards, and prints what it has reported.
    func measure(_ suite: String, plot: String? = nil, _ body: (String, Report) throws -> Void)
        throws
    {
        signal(SIGPIPE, SIG_IGN)
        let (renderer, report) = (try Renderer(json: json, plot: plot), Report(suite))
        let root = try Files.makeScratchDirectory(in: directory)
        defer { Files.remove(root) }
        do {
            try body(root, report)
        } catch {
            // What was measured before the failure may have taken a long time.
            if !report.records.isEmpty { try? renderer.show(report, measuredIn: root) }
            throw error
        }
        try renderer.show(report, measuredIn: root)
    }

    static func check<Value: Comparable>(
        _ value: Value, in range: ClosedRange<Value>, _ option: String
    ) throws {
        guard range.contains(value) else {
            throw ValidationError("\(option): \(range.lowerBound) to \(range.upperBound)")
        }
    }

    /// Reads the numbers of data shards that `magpie cluster` takes, after commas.
    static func shardCounts(_ list: String) throws -> [Int] {
        try numbers(list, in: 1...64, "--shards").distinct
    }

    /// Reads numbers after commas.
    static func numbers(_ list: String, in range: ClosedRange<Int>, _ option: String) throws
        -> [Int]
    {
        try list.split(separator: ",", omittingEmptySubsequences: false).map { text in
            guard let number = Int(text), range.contains(number) else {
                throw UsageError(
                    "\(option): \"\(text)\" is no number from \(range.lowerBound) to "
                        + "\(range.upperBound)")
            }
            return number
        }
    }
}
