/// How large the workloads are.
struct Scale: Sendable {
    /// For results.
    let name: String
    /// Keys of the plain rows.
    let keys: Int
    /// Look-ups.
    let reads: Int
    /// Seeks, each with 50 steps.
    let seeks: Int
    /// Conversations that messages go to.
    var conversations: Int
    /// Messages there before the chat rows.
    let messages: Int
    /// Messages that one writer appends. All engines get the same data, however fast they are.
    let loneAppends: Int
    /// Pages read, hot.
    let pages: Int
    /// Seconds of rows at a fixed rate.
    let openSeconds: Double
    /// What comes a second in those.
    let rates: Rates
    /// Messages of the cold rows.
    let coldMessages: Int
    /// What the process may add to its memory and to the page cache in them; nil for no limit.
    let coldLimitBytes: Int?
    /// Seconds of cold pages at most.
    let coldSeconds: Double
    /// Messages in the log and the memtable when a store is killed.
    let backlog: Int
    /// Tables of 1 MB when many are opened.
    let tables: Int
    /// Sizes of the rows that use a store as a small program does.
    var library: Library = .standard
    /// Interleaved runs; the median counts.
    var runs: Int

    /// Arrivals a second in rows at a fixed rate, the same for all engines: what the slowest of
    /// them sustains.
    struct Rates: Sendable {
        /// Look-ups, from two threads.
        let reads: Double
        /// Seeks with 50 steps, from two threads.
        let seeks: Double
        /// Writes beside either, from one thread; 116 B each.
        let writes: Double
        /// Pages, from two threads.
        let pages: Double
        /// The same with nothing in the page cache.
        let coldPages: Double
        /// Messages beside those, and beside dedup look-ups, from four threads, synced.
        let appends: Double
        /// Messages beside the pages that nobody waits for.
        let imports: Double

        static let standard = Rates(
            reads: 8_000, seeks: 2_000, writes: 16_000, pages: 2_000, coldPages: 400, appends: 500,
            imports: 8_000)
    }

    /// These describe a way of using a store, so they do not grow with the scale.
    struct Library: Sendable {
        /// Large rows in the store of `quiet-store` and `short-runs`; `deletes` has twice as many.
        let rows: Int
        /// Flushes of `quiet-store`.
        let flushes: Int
        /// Openings of `short-runs`.
        let runs: Int
        /// Jobs that pass through the queue.
        let jobs: Int
        /// Puts of each task and each thread in one turn of `async-writes`.
        let puts: Int
        /// Seconds that a store gets to free the space of deleted rows.
        let spaceSeconds: Int

        static let standard: Library = Library(
            rows: 50_000, flushes: 12, runs: 70, jobs: 150_000, puts: 500, spaceSeconds: 60)
    }

    /// Whether it works at all: for tests.
    static let smoke = Scale(
        name: "smoke", keys: 500, reads: 200, seeks: 20, conversations: 20, messages: 3_000,
        loneAppends: 20, pages: 20, openSeconds: 0.1,
        rates: Rates(
            reads: 500, seeks: 200, writes: 1_000, pages: 200, coldPages: 50, appends: 100,
            imports: 500),
        coldMessages: 300, coldLimitBytes: nil, coldSeconds: 0.1, backlog: 300,
        tables: 2,
        library: Library(rows: 100, flushes: 5, runs: 5, jobs: 300, puts: 3, spaceSeconds: 0),
        runs: 1)
    /// About six minutes.
    static let quick = Scale(
        name: "quick", keys: 1_000_000, reads: 300_000, seeks: 30_000, conversations: 10_000,
        messages: 200_000, loneAppends: 10_000, pages: 40_000, openSeconds: 5,
        rates: .standard, coldMessages: 1_000_000, coldLimitBytes: 32 << 20, coldSeconds: 4,
        backlog: 80_000, tables: 100, runs: 1)
    /// About twenty minutes: as quick, three times.
    static let medium = Scale(
        name: "medium", keys: 1_000_000, reads: 300_000, seeks: 30_000, conversations: 10_000,
        messages: 200_000, loneAppends: 10_000, pages: 40_000, openSeconds: 6,
        rates: .standard, coldMessages: 1_000_000, coldLimitBytes: 32 << 20, coldSeconds: 5,
        backlog: 80_000, tables: 200, runs: 3)
    /// Ten times the data, three runs.
    static let full = Scale(
        name: "full", keys: 10_000_000, reads: 2_000_000, seeks: 200_000, conversations: 10_000,
        messages: 2_000_000, loneAppends: 100_000, pages: 300_000, openSeconds: 30,
        rates: .standard, coldMessages: 10_000_000, coldLimitBytes: 400 << 20, coldSeconds: 30,
        backlog: 80_000, tables: 1_000, runs: 3)

    /// Seconds of dedup look-ups. A rate needs less time than a percentile.
    var dedupSeconds: Double { openSeconds * 0.4 }

    /// The messages of an append row, which then takes about as long with any number of writers.
    func appends(_ workload: Workload) -> Int {
        loneAppends * (workload.writers == 1 ? 1 : workload.writers == 8 ? 4 : 12)
    }

    /// What a workload's data is, for results.
    func data(of workload: Workload, bodies: String) -> String {
        switch workload.family {
        case .chat, .expiry, .space:
            return "\(conversations) conversations, Zipf 0.99, \(messages) messages before; "
                + "bodies 36-300 B: \(bodies)"
        case .cold:
            return
                "cold rows: \(coldMessages) messages, \(MemoryBudget.cold.bytes >> 20) MiB of "
                + "write buffers and cache, and a control group for the page cache; where the "
                + "details name none, the files leave the page cache every 20 ms"
        case .restart:
            return "restart: \(backlog) messages in the log and the memtable; files as the kill "
                + "left them, in the page cache"
        case .tables: return "open-tables: \(tables) MB of ascending rows in tables of about 1 MB"
        case .disk: return "300 B"
        case .library:
            return "library rows: \(MemoryBudget.library.bytes >> 20) MiB of write buffers and "
                + "cache; \(library.rows) values of 1,000 B that do not compress, for deletes "
                + "twice as many; a queue of \(library.jobs) jobs"
        case .sequential, .plain:
            return "\(keys) keys of 16 B, values of 100 B that compress to half"
        }
    }

    /// Seconds that a row takes about, measured on two cores: what the time left is reckoned by.
    func seconds(_ workload: Workload) -> Double {
        switch workload {
        case .fillseq: Double(keys) * 5e-6
        case .fillrandom: Double(keys) * 11e-6
        case .overwrite: Double(keys) * 13e-6
        case .readrandom: Double(reads) * 15e-6
        case .readmissing: Double(reads) * 15e-6
        case .readseq, .readreverse: Double(keys) * 1e-6
        case .seekrandom: Double(seeks) * 60e-6
        case .readwhilewriting, .seekrandomwhilewriting: openSeconds + 1
        case .chatAppend1, .chatAppend8, .chatAppend64, .bareFdatasync:
            Double(loneAppends) * 3e-4 + 1.5
        case .chatPage, .chatPageBorrowed: Double(pages) * 40e-6
        case .chatDedup: dedupSeconds
        case .chatMixed: openSeconds + 1
        case .checkpoint: 0.5 + Double(messages) * 1e-6
        case .chatPageCold, .chatMixedCold: coldSeconds + 1
        case .chatExpiry: Double(pages) / 8 * 100e-6 + 1
        case .chatExpirySpace: Double(messages) * 5e-6
        case .restart: Double(backlog) * 60e-6 + 1
        case .openTables: Double(tables) * 0.05 + 0.5
        case .quietStore, .shortRuns, .deletes: Double(library.rows) * 60e-6
        case .asyncWrites: Double(library.puts) * 5e-3
        case .queue: Double(library.jobs) * 20e-6
        }
    }

    /// Seconds that a family's rows wait for their data.
    func loadSeconds(_ family: Family) -> Double {
        switch family {
        case .chat, .expiry, .space: Double(messages) * 30e-6
        case .cold: Double(coldMessages) * 30e-6
        default: 0
        }
    }
}
