import ChatEngine
import ChatModel
import LSMTree
import MagpieStore
import Platform
import RaftCore

/// A directory's log, applied in memory over its tables. No file changes. The memory is bounded by
/// the node's memtables, which hold the same rows.
final class Replay {
    let tail: LogTail
    /// The rows of tables and log together.
    let snapshot: Snapshot
    /// The shards as of the tables.
    let tableShards: Result<ShardMap, any Error>
    /// The rows that each entry wrote, in the order of the log.
    private let writes: [(origin: LogTail.Origin, rows: WriteBatch)]
    private let tree: Tree

    /// A shard's replay ends at the first entry that cannot be applied, which is reported.
    init(of data: String, places: Places, report: Report) throws {
        let tail = try LogTail(of: data, places: places, report: report)
        let tree = try places.readTree(in: data + "/tree")
        for (_, error) in tree.damagedTables { report.add(failure: error, reading: data) }
        let count = UInt32(min(max(tail.shardCount - 1, 1), 1_024))
        tableShards = Result { try ShardMap(of: tree.snapshot(), presentShards: count) }
        do {
            writes = try Self.apply(
                tail, to: tree, shards: tableShards, isLibrary: places.isLibrary(data), report)
        } catch {
            tree.close()
            throw error
        }
        (self.tail, self.tree, snapshot) = (tail, tree, tree.snapshot())
    }

    deinit { tree.close() }

    /// Returns nil, and reports why, if the tree does not open.
    static func attempt(_ data: String, places: Places, report: Report) throws -> Replay? {
        var replay: Replay?
        do {
            try report.guarding(data) {
                replay = try Replay(of: data, places: places, report: report)
            }
        } catch TreeError.unknownKeyspace {
            // Benchmarks have keyspaces and commands of their own.
        }
        if replay == nil { report.note("the tree does not open, so the log is left out") }
        return replay
    }

    private static func apply(
        _ tail: LogTail, to tree: Tree, shards map: Result<ShardMap, any Error>, isLibrary: Bool,
        _ report: Report
    ) throws -> [(origin: LogTail.Origin, rows: WriteBatch)] {
        var engines: [UInt32: ChatEngine] = [:]
        func replay(_ payload: [UInt8], of shard: UInt32) throws -> WriteBatch {
            if isLibrary {
                var rows = WriteBatch()
                try CommandBatch(decoding: payload).commands.visit {
                    try StoreBatchFormat.decode($0, into: &rows)
                }
                tree.apply(rows)
                return rows
            }
            var engine =
                try engines.removeValue(forKey: shard)
                ?? ChatEngine(shard: UInt16(clamping: shard), in: map.get())
            defer { engines[shard] = engine }
            return try engine.replay(payload, into: tree)
        }
        var writes: [(origin: LogTail.Origin, rows: WriteBatch)] = []
        var stopped: Set<UInt32> = []
        try tail.forEach { entry, origin in
            guard entry.kind == .command, !stopped.contains(origin.shard) else { return }
            do {
                let rows = try replay(entry.payload, of: origin.shard)
                // A batch reserves room, which a long log of small entries would multiply.
                var kept = WriteBatch(capacity: rows.byteCount)
                kept.append(rows)
                writes.append((origin, kept))
            } catch {
                stopped.insert(origin.shard)
                report.note(
                    "shard \(origin.shard) is shown without its entries from \(entry.index) on")
                report.add(failure: error, reading: origin.file, at: origin.offset)
            }
        }
        return writes
    }

    /// Visits each row that the log wrote, oldest first.
    func forEachRow(_ visit: (WriteBatch.Row, LogTail.Origin) -> Void) {
        for (origin, rows) in writes { rows.forEach { visit($0, origin) } }
    }
}

extension Places {
    /// Opens a tree for reading, whatever tables it lacks. The caller closes it.
    func readTree(in directory: String) throws -> Tree {
        var options = TreeOptions(keyspaces: KeySchema.all + [.store])
        options.blockCacheBytes = 32 << 20
        options.opensDespiteDamage = true
        return try Tree.read(
            fileSystem: fileSystem, directory: directory, options: options,
            scheduler: ThreadScheduler(), onFailure: { _ in })
    }

    /// A tree's own estimate of its dead bytes, from a sample of its rows; nil if it does not open.
    func garbage(ofTree directory: String) -> TreeGarbage? {
        guard let tree = try? readTree(in: directory) else { return nil }
        defer { tree.close() }
        return tree.sampledGarbage()
    }
}
