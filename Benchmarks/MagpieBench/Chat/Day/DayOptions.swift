import ArgumentParser

/// The options of `magpie-bench chat --day`.
struct DayOptions: ParsableArguments {
    @Flag(name: .customLong("day"), help: "Play a working day instead of the other scenes.")
    var isPlayed: Bool = false

    @Option(help: "People, a multiple of 10. Half of them are online.")
    var company: Int = 1_000

    @Option(help: "Messages a second at which the processor time is measured.")
    var pace: Int = 20

    @Option(help: "The search for the highest pace tries none below this.")
    var lowestPace: Int = 2

    @Option(help: "The search for the highest pace tries none above this.")
    var highestPace: Int = 20_000

    @Option(
        help: ArgumentHelp(
            "Real messages, as for `search`; otherwise they have made-up words.", valueName: "FILE")
    )
    var corpus: String?

    @Option(help: "Another seed gives other conversations, writers and texts.")
    var seed: UInt64 = 1

    func validate() throws {
        try ServerOptions.check(company, in: 10...20_000, "--company")
        guard company.isMultiple(of: 10) else {
            throw ValidationError("--company: a multiple of 10, so that it divides into groups")
        }
        try ServerOptions.check(pace, in: 1...100_000, "--pace")
        try ServerOptions.check(lowestPace, in: 1...100_000, "--lowest-pace")
        try ServerOptions.check(highestPace, in: lowestPace...100_000, "--highest-pace")
    }

    /// Reads the corpus, and says in the report where the texts come from.
    func scene(report: Report) throws -> Scene {
        let texts =
            try corpus.map { try SearchCorpus(file: $0) }
            ?? SearchCorpus(synthetic: 2_000, seed: seed)
        report.note("The day has the seed \(seed), and its texts are from \(texts.source).")
        let script = WorkingDay(people: company, corpus: texts.texts, seed: seed)
        return Scene(kind: .day, people: company, day: script)
    }
}
