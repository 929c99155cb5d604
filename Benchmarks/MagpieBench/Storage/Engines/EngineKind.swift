/// A column of the table.
enum EngineKind: String, CaseIterable, Sendable {
    case magpie
    case rocksdb
    case rocksdbTuned = "rocksdb-tuned"
    case rocksdbZstd = "rocksdb-zstd"
    case leveldb

    /// The engines of a list after commas; `rocksdb` stands for all of its columns.
    static func parse(_ text: String) throws -> [EngineKind] {
        var named = try text.split(separator: ",", omittingEmptySubsequences: false).map(engine)
        if named.contains(.rocksdb) { named += [.rocksdbTuned, .rocksdbZstd] }
        return allCases.filter(named.contains)
    }

    /// Opens, or makes, a store and gives it to `job`, by concrete types, so that the loops are
    /// compiled for each engine.
    func run<Job: EngineJob>(_ job: inout Job) throws {
        #if canImport(CRocksDB)
            if isRocksDB {
                return try job.perform(self) {
                    try RocksEngine($0, isTuned: self != .rocksdb, usesZstd: self == .rocksdbZstd)
                }
            }
        #endif
        #if canImport(CLevelDB)
            if self == .leveldb { return try job.perform(self) { try LevelEngine($0) } }
        #endif
        if let missingAdvice { throw UsageError(missingAdvice) }
        try job.perform(self) { try MagpieEngine($0) }
    }

    private var isRocksDB: Bool { self != .magpie && self != .leveldb }

    /// True when a checkpoint is one call.
    var hasCheckpoints: Bool { self != .leveldb }

    /// False where a store at rest stays so until it is used. LevelDB has no timers, and those of
    /// RocksDB start a compaction only after days.
    var hasTimers: Bool { self == .magpie }

    /// What to install when the engine is not linked; nil when it is.
    var missingAdvice: String? {
        let library = isRocksDB ? "librocksdb-dev" : "libleveldb-dev"
        guard version == nil else { return nil }
        return "\(rawValue) is not linked: use Tools/bench, or install \(library) and build again"
    }

    /// Name and version of what is measured; nil when the engine is not linked.
    var version: String? {
        #if canImport(CRocksDB)
            if isRocksDB { return RocksEngine.version }
        #endif
        #if canImport(CLevelDB)
            if self == .leveldb { return LevelEngine.version }
        #endif
        return self == .magpie ? "Magpie \(Versions.magpie)" : nil
    }

    /// How the engine is set up, for the results.
    var settings: String {
        switch self {
        case .magpie:
            "production defaults: write buffers 4 x 32 MiB, cache 64 MiB, blocks 8 KiB "
                + "(plain rows 4), filters 10 bits, lz4, for chat rows zstd on the last level, "
                + "log segments 8 MiB; every turn of the log synced, also in fills"
        case .rocksdb:
            "stock: write buffers 2 x 64 MiB, cache 64 MiB, default compression, no filter, "
                + "checksums verified"
        case .rocksdbTuned:
            "tuned: write buffers 2 x 64 MiB, cache 64 MiB with index and filters in it (level 0 "
                + "pinned), lz4 below the top two levels, dynamic level bytes, full filter 10 "
                + "bits, bytes_per_sync 1 MiB, 2 background jobs, pipelined write, 4 "
                + "recycled logs, prefix extractor and bounds on pages"
        case .rocksdbZstd: "as tuned, with zstd on the last level"
        case .leveldb:
            "write buffers 2 x 64 MiB, cache 64 MiB, snappy, filter 10 bits, checksums verified"
        }
    }
}
