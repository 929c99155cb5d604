import Bytes
import Platform
import Synchronization

/// Pages, and look-ups of dedup rows.
extension ChatRun {
    /// Pages from warm caches. Other pages are read first, so that it does not matter which
    /// workload came before.
    func hotPage(_ workload: Workload) throws -> Measurement {
        _ = try page(workload, salt: 16) { $0 < scale.pages }
        return try page(workload) { $0 < scale.pages }
    }

    /// Pages for a time, with little of the data in memory.
    func coldPage() throws -> Measurement {
        try beyondMemory {
            let end = Meter.now() &+ UInt64(scale.coldSeconds * 1e9)
            return try page(.chatPageCold) { _ in Meter.now() < end }
        }
    }

    private func beyondMemory(_ measure: () throws -> Measurement) throws -> Measurement {
        let tableBytes = Meter.tableBytes(directory)
        let group = scale.coldLimitBytes.flatMap { MemoryGroup(limitBytes: $0) }
        let dropper = group == nil ? PageCacheDropper(directory) : nil
        defer {
            dropper?.stop()
            group?.leave()
        }
        PageCacheDropper.drop(directory)
        var measurement = try measure()
        measurement.details["MiB of the control group"] = group.map { Double($0.limitBytes >> 20) }
        measurement.details["MiB of tables"] = Double(tableBytes >> 20)
        return measurement
    }

    /// The seqs of the newest page of a conversation, or of the page that ends at a seq.
    func page(of conversation: Int, upTo last: UInt64 = .max) -> Range<UInt64> {
        let end = min(last, sequences[conversation].load(ordering: .relaxed)) + 1
        return (max(end, 51) - 50)..<end
    }

    /// The newest 50 rows of Zipf conversations, one after the other.
    private func page(
        _ workload: Workload, salt: UInt64 = 11, while goesOn: (Int) -> Bool
    ) throws -> Measurement {
        var generator = SplitMix64(seed: seed &+ salt)
        var wrong = 0
        let measurement = try closedLoop(workload, while: goesOn) {
            let number = zipf.next(&generator)
            let (conversation, seqs) = (ConversationName(number: number), page(of: number))
            var count = 0
            if workload == .chatPageBorrowed {
                try engine.page(conversation, seqs) { value in
                    if value.count > ChatRowBuilder.headerBytes { count += 1 }
                }
            } else {
                count = try engine.page(conversation, seqs).count
            }
            if count != seqs.count { wrong += 1 }
        }
        guard wrong == 0 else { throw EngineError("\(name): \(wrong) pages are not whole") }
        return measurement
    }

    /// Look-ups of dedup rows by one thread in a closed loop: 99 of 100 are of messages that nobody
    /// sent, one is of a message that was loaded lately. Four threads append at a fixed rate.
    func dedup() throws -> Measurement {
        let builder = ChatRowBuilder()
        var generator = SplitMix64(seed: seed &+ 12)
        var latencies = Latencies()
        let meter = Meter(directory)
        let blocks = engine.blockReads
        let background = OpenLoop(streams: [appender], seconds: scale.dedupSeconds)
        let start = Meter.now()
        let end = start &+ UInt64(scale.dedupSeconds * 1e9)
        var (count, wrong, last) = (0, 0, start)
        while last < end {
            let isThere = count % 100 == 0
            let message =
                isThere
                ? known[Int(generator.next() % UInt64(known.count))]
                : Known(
                    conversation: zipf.next(&generator), user: generator.next() % 100_000,
                    cid: generator.next())
            let found = try builder.withDedupKey(
                ConversationName(number: message.conversation), user: message.user,
                cid: message.cid
            ) { try engine.containsChatRow($0) }
            if found != isThere { wrong += 1 }
            count += 1
            latencies.recordLap(since: &last)
        }
        let seconds = Double(last &- start) / 1e9
        let outcome = try background.wait()[0]
        guard wrong == 0 else {
            throw EngineError("\(name): \(wrong) dedup look-ups answered wrongly")
        }
        var measurement = Measurement(
            .chatDedup, name, operations: count, meter.reading, latencies, seconds: seconds)
        measurement.noteBlocks(from: blocks, to: engine.blockReads)
        measurement.noteWriters(outcome)
        return measurement
    }

    /// Of 100 pages 80 are the newest of a Zipf conversation, 15 end at a drawn seq of one, five
    /// are the newest of any. Two threads ask for them at a fixed rate, four append with a sync
    /// each, and one imports other conversations, so that tables are flushed and merged.
    func mixed(_ workload: Workload, pagesPerSecond: Double) throws -> Measurement {
        let pages = OpenLoop.Stream(name: "page", rate: pagesPerSecond, threads: 2) {
            [self] thread in
            var generator = SplitMix64(seed: seed &+ 20 &+ UInt64(thread))
            return { [self] in try readMixed(&generator) }
        }
        let seconds = workload == .chatMixed ? scale.openSeconds : scale.coldSeconds
        return try openLoop(
            workload, pages, beside: [appender, importer], seconds: seconds, unit: "pages")
    }

    /// The same with little of the data in memory.
    func coldMixed() throws -> Measurement {
        try beyondMemory { try mixed(.chatMixedCold, pagesPerSecond: scale.rates.coldPages) }
    }

    private func readMixed(_ generator: inout SplitMix64) throws {
        let kind = generator.next() % 100
        let conversation =
            kind < 95 ? zipf.next(&generator) : Int(generator.next() % UInt64(scale.conversations))
        let there = sequences[conversation].load(ordering: .relaxed)
        let last = (80..<95).contains(kind) && there > 0 ? 1 + generator.next() % there : there
        let seqs = page(of: conversation, upTo: last)
        // A writer draws its seq before it commits.
        guard try engine.page(ConversationName(number: conversation), seqs).count + 4 >= seqs.count
        else {
            throw EngineError("\(name): a page is not whole")
        }
    }

    /// One thread that loads messages, 16 at a time, into conversations that nobody reads.
    private var importer: OpenLoop.Stream {
        OpenLoop.Stream(name: "import", rate: scale.rates.imports, threads: 1, burst: 16) {
            [self] _ in
            let writer = try engine.makeWriter()
            var generator = SplitMix64(seed: seed &+ 35)
            var count: UInt64 = 0
            return { [self] in
                for _ in 0..<16 {
                    let number = scale.conversations + Int(count / 500)
                    try writer.load(message(count % 500 + 1, of: number, &generator))
                    count += 1
                }
            }
        }
    }

    /// Four threads that append messages, each commit synced.
    private var appender: OpenLoop.Stream {
        OpenLoop.Stream(name: "append", rate: scale.rates.appends, threads: 4) { [self] thread in
            let writer = try engine.makeWriter()
            var generator = SplitMix64(seed: SplitMix64.mix(seed &+ 30 &+ UInt64(thread)))
            return { [self] in
                let message = next(&generator)
                try writer.commit(message)
                liveBytes.add(
                    ChatRowBuilder.userBytes(message) - Self.headRowBytes, ordering: .relaxed)
            }
        }
    }
}

extension Measurement {
    /// Blocks read between two readings.
    mutating func noteBlocks(from start: UInt64?, to end: UInt64?) {
        guard let start, let end, operations > 0 else { return }
        blockReadsPerOperation = Double(end &- start) / Double(operations)
    }

    /// What the writers beside the readers met.
    mutating func noteWriters(_ outcome: OpenLoop.Outcome) {
        stalls = outcome.latencies.stalls
        let summary = outcome.latencies.summary
        details["write p50 us"] = summary.p50Us
        details["write p99 us"] = summary.p99Us
        details["share of writes taken"] = outcome.share
    }
}
