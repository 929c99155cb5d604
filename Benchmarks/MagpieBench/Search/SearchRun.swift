/// Makes the files of a run, lets each engine's driver work on them, and compares their hits with
/// the scan's.
struct SearchRun {
    let settings: DriverSettings
    let set: QuerySet
    private let oracle: SearchOracle
    private let changes: [TokenCorpus.Change]
    private let tokenizerRates: [(name: String, rate: Double)]
    /// What the data is, for the results.
    let data: String

    /// Writes tokens, changes and queries into the directory of `settings`, and sets its load.
    ///
    /// - Parameter checked: queries of each class and filter whose hits are compared.
    init(
        _ corpus: SearchCorpus, queries: Int, filters: [FilterKind] = FilterKind.allCases,
        checked: Int = .max, writeSeconds: Int = 20, settings: DriverSettings
    ) throws {
        tokenizerRates = TokenizerRates.of(corpus.texts)
        let tokens = TokenCorpus(corpus, seed: settings.seed)
        var settings = settings
        settings.load = WriteLoad(
            rate: settings.load.rate, seconds: writeSeconds, documents: tokens.documents.count,
            batch: settings.batch)
        self.settings = settings
        changes = tokens.changes(batch: settings.batch, seed: settings.seed)
        Terminal.error("writing \(tokens.documents.count) messages as tokens")
        try tokens.write(to: settings.tokens)
        try tokens.write(changes, to: settings.changes)
        oracle = SearchOracle(tokens)
        var drawer = QueryDrawer(
            oracle, texts: corpus.texts, count: queries, checked: checked, seed: settings.seed)
        let progress = Progress(steps: SearchClass.allCases.count)
        set = drawer.draw(filters: filters) { progress.step("drawing queries: \($0.rawValue)") }
        progress.end()
        try Files.write(JSONLine.of(set) + "\n", to: settings.queries)
        let compared = set.queries.count(where: \.isChecked)
        data =
            "\(corpus.source): \(tokens.documents.count) messages of \(corpus.texts.count) texts, "
            + "\(tokens.tokens.count) tokens, "
            + "\(tokens.vocabulary.count) different, \(oracle.conversationSizes.count) "
            + "conversations; pictures drawn by seed; \(changes.count) edits and removals in the "
            + "natural state, commits of \(settings.batch) messages; \(set.queries.count) queries, "
            + "\(queries) of each class and filter, hits of \(compared) compared, "
            + "\(settings.passes) passes, seed \(settings.seed)"
    }

    /// What comes in the state writing.
    var load: String {
        "State writing: \(settings.load.rate) documents, edits and removals a second behind "
            + "the first \(settings.load.firstBatch) commits, searches one after the other "
            + "meanwhile on "
            + "one processor, writing and merging on the others; peers commit every 250 ms, Magpie "
            + "searches in memory what came, every 5 ms, and commits \(settings.batch) at once, as "
            + "its node does."
    }

    // MARK: Running

    /// Runs all drivers, all of them once in each run. An engine that takes longer than the limit
    /// is ended and not started again.
    ///
    /// - Parameter command: the program and first arguments of an engine's driver.
    /// - Returns: examples of Magpie's wrong hits.
    func perform(
        _ engines: [SearchEngineKind], runs: Int, limitSeconds: Int, report: Report,
        command: (SearchEngineKind) -> [String]
    ) throws -> [String] {
        let progress = Progress(
            weights: (0..<runs).flatMap { _ in
                engines.flatMap { engine in settings.stages.map { $0.weight * engine.weight } }
            })
        var records: [SearchEngineKind: [[DriverRecord]]] = [:]
        for run in 0..<runs {
            for (place, engine) in engines.enumerated() {
                let isOver = records[engine]?.last?.contains {
                    $0.kind == .stopped || $0.kind == .skipped
                }
                if isOver != true {
                    records[engine, default: []].append(
                        try drive(engine, command(engine), limitSeconds, progress))
                }
                progress.skip(
                    to: (run * engines.count + place + 1) * settings.stages.count)
            }
        }
        progress.end()
        let expectations = expectations()
        var wrongHits: [String] = []
        for engine in engines {
            for round in records[engine] ?? [] {
                let checks = check(round, expectations)
                report.add(engine, round, set, checks: checks)
                if engine == .magpie { wrongHits += checks.flatMap(\.examples) }
            }
        }
        return wrongHits
    }

    /// Runs one driver.
    private func drive(
        _ engine: SearchEngineKind, _ command: [String], _ limitSeconds: Int, _ progress: Progress
    ) throws -> [DriverRecord] {
        var own: [DriverRecord] = []
        let directory = try Files.makeDirectory(settings.directory + "/" + engine.rawValue)
        defer { Files.remove(directory) }
        var settings = settings
        settings.directory = directory
        let isFinished = try DriverProcess.run(
            command + settings.arguments, log: directory + ".log", seconds: limitSeconds
        ) { record in
            if record.kind == .stage {
                progress.step("\(engine.rawValue), \(record.name ?? "")")
            }
            if record.kind == .skipped {
                Terminal.error("\(engine.rawValue) skipped: \(record.reason ?? "")")
            }
            own.append(record)
        }
        if !isFinished {
            let stage = own.last { $0.kind == .stage }?.name ?? "nothing"
            let reason = "\(engine) was ended after its limit of \(limitSeconds) s, in \(stage)"
            Terminal.error(reason)
            own.append(DriverRecord(kind: .stopped, reason: reason))
        }
        if engine == .magpie {
            own += tokenizerRates.map { .init(kind: .figure, state: .one, name: $0, value: $1) }
        }
        return own
    }

    // MARK: Comparing with the scan

    /// What each state shall find.
    func expectations() -> [IndexState: SearchExpectations] {
        var expectations: [IndexState: SearchExpectations] = [:]
        if settings.states.contains(.one) {
            Terminal.error("looking for the hits by a scan")
            expectations[.one] = SearchExpectations(oracle, set, hasScores: true)
        }
        if settings.states != [.one] {
            Terminal.error("looking for the hits by a scan, after the changes")
            let changed = SearchExpectations(
                SearchOracle(oracle.corpus.changed(by: changes)), set, hasScores: false)
            expectations[.natural] = changed
            expectations[.writing] = changed
        }
        return expectations
    }

    /// How the hits of one run of a driver compare, state by state.
    func check(
        _ records: [DriverRecord], _ expectations: [IndexState: SearchExpectations]
    ) -> [SearchCheck] {
        let isStopped = records.contains { $0.kind == .stopped }
        return settings.states.compactMap { state in
            let own = records.filter { $0.state == state }
            guard own.contains(where: { $0.kind == .check }), let expected = expectations[state]
            else { return nil }
            var check = SearchCheck(state: state)
            for record in own {
                guard let id = record.id, set.queries.indices.contains(id),
                    let wanted = expected[set.queries[id]]
                else { continue }
                let query = set.queries[id]
                if record.kind == .check {
                    check.queries += 1
                    let isRight =
                        record.count == wanted.count && record.crc == wanted.crc
                        && record.crcListed ?? wanted.crcListed == wanted.crcListed
                    if isRight { continue }
                    check.wrong += 1
                } else if record.kind == .ranked, state == .one, let hits = record.hits {
                    check.ranked += 1
                    if expected.isRanked(hits, query) { continue }
                    check.wrongRanked += 1
                } else {
                    continue
                }
                if check.examples.count < 3 {
                    check.examples.append(
                        "\(query.query.op.rawValue) \(query.query.words.joined(separator: " ")) "
                            + "\(query.filterKind.rawValue): \(record.count ?? -1) for "
                            + "\(wanted.count)")
                }
            }
            let missing = expected.count - check.queries
            if missing != 0, !isStopped {
                check.wrong += abs(missing)
                check.examples.append("\(missing) queries unanswered")
            }
            return check
        }
    }
}
