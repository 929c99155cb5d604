/// A row of the table: one thing that an engine is measured at.
enum Workload: String, CaseIterable, Sendable {
    /// A fresh store, keys 0..<N in order.
    case fillseq
    /// A fresh store, N keys drawn from 0..<N.
    case fillrandom
    /// `fillrandom` again over what is there.
    case overwrite
    /// Look-ups of keys drawn from 0..<N.
    case readrandom
    /// Look-ups of keys that are not there: one byte longer than one that may be.
    case readmissing
    /// The whole store forwards.
    case readseq
    /// The whole store backwards.
    case readreverse
    /// A seek to a drawn key and 50 steps.
    case seekrandom
    /// `readrandom` at a fixed rate while a thread writes at a fixed rate.
    case readwhilewriting
    /// `seekrandom` at a fixed rate while a thread writes at a fixed rate.
    case seekrandomwhilewriting
    /// Records appended to a prefilled file, each with an fdatasync: the disk without an engine.
    case bareFdatasync = "bare-fdatasync"
    /// Messages appended by one writer, each commit synced.
    case chatAppend1 = "chat-append-1"
    /// By eight.
    case chatAppend8 = "chat-append-8"
    /// By 64.
    case chatAppend64 = "chat-append-64"
    /// The newest 50 messages of a conversation.
    case chatPage = "chat-page"
    /// The same without copies: each engine lends its values.
    case chatPageBorrowed = "chat-page-borrowed"
    /// Is a message there already? 99 of 100 are not; while messages are appended at a fixed rate.
    case chatDedup = "chat-dedup"
    /// Pages at a fixed rate while messages are appended at a fixed rate.
    case chatMixed = "chat-mixed"
    /// A second store of what is there, by hard links; a memtable is written out for it.
    case checkpoint
    /// `chat-page` with four times as much data as the process and its page cache may hold.
    case chatPageCold = "chat-page-cold"
    /// `chat-mixed` likewise.
    case chatMixedCold = "chat-mixed-cold"
    /// 50 rows from where a conversation was that has just been dropped with 30 % of all.
    case chatExpiry = "chat-expiry"
    /// How soon the disk has the space of what was dropped.
    case chatExpirySpace = "chat-expiry-space"
    /// From opening to the first page, after kill -9 with a memtable full of messages.
    case restart
    /// From opening until each of many tables has answered a look-up.
    case openTables = "open-tables"
    /// A filled store gets three small rows and a flush, twelve times.
    case quietStore = "quiet-store"
    /// A filled store is opened, gets one row and is closed, many times.
    case shortRuns = "short-runs"
    /// The first row is found behind many that were put and deleted.
    case queue
    /// Range deletes remove nine tenths of a store, which is then left alone.
    case deletes
    /// Synced puts from 64 tasks, beside the same from 64 threads.
    case asyncWrites = "async-writes"

    /// The workloads of a list after commas; `all` stands for each.
    static func parse(_ text: String) throws(UsageError) -> [Workload] {
        var named: Set<Workload> = []
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            if part == "all" {
                named.formUnion(allCases)
            } else if let workload = Workload(rawValue: String(part)) {
                named.insert(workload)
            } else {
                throw UsageError(
                    "no workload '\(part)'; there are: all, "
                        + allCases.map(\.rawValue).joined(separator: ", "))
            }
        }
        return allCases.filter(named.contains)
    }

    /// Writers of a workload that waits for each commit.
    var writers: Int {
        switch self {
        case .chatAppend8: 8
        case .chatAppend64, .asyncWrites: 64
        default: 1
        }
    }

    /// The memory of the engines.
    var budget: MemoryBudget {
        switch family {
        case .cold: .cold
        case .library: .library
        default: measure == .p99 ? .busy : .standard
        }
    }

    /// Workloads that share a store run together.
    var family: Family {
        switch self {
        case .fillseq: .sequential
        case .fillrandom, .overwrite, .readrandom, .readmissing, .readseq, .readreverse,
            .seekrandom, .readwhilewriting, .seekrandomwhilewriting:
            .plain
        case .bareFdatasync: .disk
        case .chatAppend1, .chatAppend8, .chatAppend64, .chatPage, .chatPageBorrowed, .chatDedup,
            .chatMixed, .checkpoint:
            .chat
        case .chatPageCold, .chatMixedCold: .cold
        case .chatExpiry: .expiry
        case .chatExpirySpace: .space
        case .restart: .restart
        case .openTables: .tables
        case .quietStore, .shortRuns, .queue, .deletes, .asyncWrites: .library
        }
    }

    /// What the row compares.
    var measure: Measure {
        switch self {
        case .readwhilewriting, .seekrandomwhilewriting, .chatMixed, .chatMixedCold: .p99
        case .restart, .openTables, .checkpoint: .milliseconds
        case .chatExpirySpace: .megabytes
        case .quietStore, .shortRuns: .detail("kB written")
        case .queue: .detail("us per look")
        case .deletes: .detail("bytes of tables per live byte")
        default: .rate
        }
    }

    /// Unit of what the row compares.
    var unit: String {
        switch measure {
        case .p99: "us p99"
        case .milliseconds: "ms"
        case .megabytes: "MB/s"
        case .detail(let name): name
        case .rate:
            switch self {
            case .readseq, .readreverse: "rows/s"
            case .chatPage, .chatPageBorrowed, .chatPageCold, .chatExpiry: "pages/s"
            case .chatAppend1, .chatAppend8, .chatAppend64: "messages/s"
            case .bareFdatasync: "syncs/s"
            default: "ops/s"
            }
        }
    }

    /// What one of `operations` is where it is not what the unit says.
    var operation: String {
        switch self {
        case .readseq, .readreverse: "row"
        case .chatPage, .chatPageBorrowed, .chatPageCold, .chatMixed, .chatMixedCold, .chatExpiry:
            "page"
        case .chatAppend1, .chatAppend8, .chatAppend64: "message"
        case .chatExpirySpace: "byte dropped"
        case .restart: "message recovered"
        case .openTables: "file opened"
        case .checkpoint: "table linked"
        case .bareFdatasync: "sync"
        case .quietStore: "flush"
        case .shortRuns: "run"
        case .queue: "look"
        case .deletes: "range deleted"
        default: "operation"
        }
    }

    /// False where an engine has nothing of the kind.
    func isOffered(by engine: EngineKind) -> Bool {
        switch self {
        case .checkpoint: engine.hasCheckpoints
        case .asyncWrites: engine == .magpie
        default: true
        }
    }
}

/// What a row compares.
enum Measure: Equatable, Sendable {
    /// Operations a second: more is better.
    case rate
    /// Microseconds at the 99th percentile, from the intended start: less is better.
    case p99
    /// Wall milliseconds: less is better.
    case milliseconds
    /// Operations are bytes; megabytes a second: more is better. 0: it did not come to an end.
    case megabytes
    /// The one of ``Measurement/details`` with this name: less is better.
    case detail(String)
}

/// Workloads that an engine performs in one turn. All but those of `library` share a store.
enum Family: CaseIterable, Sendable {
    case sequential
    case plain
    case disk
    case chat
    case cold
    case expiry
    case space
    case restart
    case tables
    case library
}
