import ArgumentParser
import Foundation
import Glibc

/// `magpie-bench search`: the search index beside tantivy, SQLite FTS5 and Xapian.
struct SearchCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "search",
        abstract: "Measure the search index beside tantivy, SQLite FTS5 and Xapian.",
        discussion: """
            Every engine gets the same tokens and the same queries, works in a process of its own \
            on one processor, syncs every commit, and gives identifiers only. Hits of every query \
            are compared with a brute-force scan; a wrong hit of Magpie ends the run with code 1.

            Peers are driven by Python (Benchmarks/search); one whose package is missing is \
            skipped:
              tantivy  python3 -m venv .venv-search && .venv-search/bin/pip install tantivy
              fts5     nothing: SQLite comes with Python
              xapian   apt-get install python3-xapian

            Sizes: S is the corpus as it is, M 600,000 and L 5,000,000 messages recomposed of its \
            texts by seed; M and L are synthetic and marked so. At L ten queries of a class are \
            drawn instead of twenty, and of queries with a filter the hits of two of each class \
            are compared instead of all.

            Scripts other than Latin: Benchmarks/search/make_multilingual.py makes a corpus of \
            texts in Chinese, Japanese, Korean, Arabic, Russian and others from Debian packages.

            Examples:
              magpie-bench search
              magpie-bench search --corpus messages.jsonl --html search.html
              magpie-bench search --engines magpie,tantivy --queries 100 --passes 10 --json
              magpie-bench search --corpus messages.jsonl --size L --engines magpie,tantivy
              magpie-bench search --corpus messages.jsonl --states writing --write-rate 2000
              magpie-bench search --states one --filters from:,members-5000
              magpie-bench search --corpus messages.jsonl --runs 3 --json > results.jsonl

            A corpus is JSON lines with conversation, sender, timeMs and text. Without one, and \
            with --recompose, the data is synthetic and marked so.
            """)

    @Option(help: "Engines after commas: magpie, tantivy, fts5, xapian.")
    var engines = SearchEngineKind.allCases.map(\.rawValue).joined(separator: ",")

    @Option(help: ArgumentHelp("Messages to search in.", valueName: "FILE"))
    var corpus: String?

    @Option(help: "Make so many messages of the corpus, in conversations with a Zipf law.")
    var recompose: Int?

    @Option(help: "Size of the data: S, M, L.")
    var size: String?

    @Option(help: "Queries of each class; otherwise 20, at size L 10.")
    var queries: Int?

    @Option(
        help: "Queries of each class and filter whose hits are compared; otherwise all, at L 2.")
    var checks: Int?

    @Option(help: "Whole runs; figures are their medians.")
    var runs = 1

    @Option(help: "An engine that takes longer than so many minutes in a run is ended.")
    var limitMinutes = 60

    @Option(help: "How often each query is repeated; the least time counts.")
    var passes = 5

    @Option(help: "A query that has used up so many milliseconds is not repeated.")
    var budgetMs = 50

    @Option(
        help: """
            States of the index: one (segment), natural (after small commits and edits), writing \
            (searched while documents come).
            """)
    var states = IndexState.allCases.map(\.rawValue).joined(separator: ",")

    @Option(help: "Filters of the queries, after commas.")
    var filters: String = FilterKind.allCases.map(\.rawValue).joined(separator: ",")

    @Option(help: "Documents, edits and removals that come a second in the state writing.")
    var writeRate = 2_000

    @Option(help: "Seconds for which they come.")
    var writeSeconds = 20

    @Option(help: "Messages of a commit in the natural state.")
    var batch = 2_000

    @Option(help: "The processor to run on; otherwise the last one.")
    var processor: Int?

    @Option(help: "Seed of everything that is drawn.")
    var seed: UInt64 = 1

    @Flag(help: "One JSON object per result and line instead of tables; goals follow.")
    var json = false

    @Option(help: ArgumentHelp("Also write a page with plots and all tables.", valueName: "FILE"))
    var html: String?

    @Option(help: ArgumentHelp("Directory for the data; emptied afterwards.", valueName: "DIR"))
    var data = "/tmp"

    @Option(help: ArgumentHelp("Python environment with tantivy.", valueName: "DIR"))
    var venv: String?

    @Option(help: ArgumentHelp("The peers' drivers.", valueName: "DIR"))
    var drivers: String?

    func validate() throws {
        do {
            _ = try SearchEngineKind.parse(engines)
            _ = try parsedStates()
            _ = try parsedFilters()
            _ = try parsedSize()
        } catch {
            throw ValidationError("\(error)")
        }
        let numbers = [
            queries ?? 1, checks ?? 1, passes, budgetMs, batch, recompose ?? 1, runs,
            limitMinutes, writeRate, writeSeconds,
        ]
        guard numbers.allSatisfy({ (1...1_000_000_000).contains($0) }) else {
            throw ValidationError("numbers must be above zero, and at most 1,000,000,000")
        }
        if size != nil, recompose != nil {
            throw ValidationError("--size and --recompose say the same thing twice")
        }
    }

    private func parsedStates() throws(UsageError) -> [IndexState] {
        let names = states.split(separator: ",")
        let states = names.compactMap { IndexState(rawValue: String($0)) }
        guard !states.isEmpty, states.count == names.count else {
            throw UsageError("--states: one, natural, writing, or several after commas")
        }
        return IndexState.allCases.filter(states.contains)
    }

    private func parsedFilters() throws(UsageError) -> [FilterKind] {
        let names = filters.split(separator: ",")
        let kinds = names.compactMap { FilterKind(rawValue: String($0)) }
        guard !kinds.isEmpty, kinds.count == names.count else {
            let known = FilterKind.allCases.map(\.rawValue).joined(separator: ", ")
            throw UsageError("--filters: \(known), or several after commas")
        }
        return kinds
    }

    private func parsedSize() throws(UsageError) -> SearchSize {
        guard let size = SearchSize(rawValue: size ?? "S") else {
            throw UsageError("--size: S, M or L")
        }
        return size
    }

    func run() throws {
        let directory = try Files.makeDirectory(data + "/magpie-bench-\(getpid())")
        defer { Files.remove(directory) }
        let (renderer, report) = (try Renderer(json: json, html: html), Report("search"))
        let count = sysconf(Int32(_SC_NPROCESSORS_ONLN))
        try DriverProcess.pin(to: processor ?? max(0, count - 1))
        let settings = DriverSettings(
            tokens: directory + "/tokens", changes: directory + "/changes",
            queries: directory + "/queries", directory: directory, passes: passes,
            budgetMs: budgetMs, batch: batch, seed: seed, states: try parsedStates(),
            load: WriteLoad(rate: writeRate, firstBatch: 0))
        Terminal.error("reading messages and cutting them into tokens")
        let size = try parsedSize()
        let run = try SearchRun(
            try messages(size), queries: queries ?? size.queries, filters: try parsedFilters(),
            checked: checks ?? size.checked, writeSeconds: writeSeconds, settings: settings)
        let drivers = drivers ?? Files.inCheckout("Benchmarks/search")
        let wrongHits = try run.perform(
            SearchEngineKind.parse(engines), runs: runs, limitSeconds: limitMinutes * 60,
            report: report
        ) { $0.command(drivers: drivers, environment: venv ?? Files.inCheckout(".venv-search")) }
        report.note("Data: \(run.data).")
        report.note("Rounds: \(runs), all on processor \(processor ?? max(0, count - 1)).")
        report.note("A peer's times are without its call that finds nothing, but for no-hit.")
        if settings.states.contains(.writing) { report.note(run.load) }
        try renderer.show(report, measuredIn: data)
        guard wrongHits.isEmpty else {
            throw EngineError("wrong hits: \(wrongHits.prefix(3).joined(separator: "; "))")
        }
    }

    private func messages(_ size: SearchSize) throws -> SearchCorpus {
        let base = try corpus.map { try SearchCorpus(file: $0) }
        let wanted = recompose ?? size.messages
        guard let base else {
            return SearchCorpus(synthetic: wanted ?? 200_000, seed: seed)
        }
        return wanted.map { base.recomposed($0, seed: seed) } ?? base
    }
}
