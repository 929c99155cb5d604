import Bytes
import RaftCore
import Replication
import ShardStore

/// `db positions`: how far each directory has every shard, in its tables and in its log; what an
/// operator looks at when a quorum is lost. Read only.
struct PositionInspector {
    let places: Places
    let report: Report

    /// What a directory has of one shard.
    private struct Shard {
        var replica: ReplicaID = 0
        var tables = LogBase(index: 0, term: 0)
        var last = LogBase(index: 0, term: 0)
        var term: Term = 0
        var isVacant = false
    }

    /// Lists every shard of every directory, and which directory has most of it.
    func positions(_ paths: [String]) throws {
        var best: [GroupID: (index: LogIndex, term: Term, path: String)] = [:]
        for path in paths {
            let shards = try read(path)
            report.add("directory", "\(path):", ["directory": path])
            for (id, shard) in shards.sorted(by: { $0.key < $1.key }) {
                if shard.isVacant {
                    report.addVacant(id)
                    continue
                }
                add(id, shard)
                let known = best[id]
                let isLonger =
                    known.map { (shard.last.term, shard.last.index) > ($0.term, $0.index) } ?? true
                if isLonger { best[id] = (shard.last.index, shard.last.term, path) }
            }
        }
        guard paths.count > 1 else { return }
        for (id, winner) in best.sorted(by: { $0.key < $1.key }) {
            report.add(
                "longest",
                "shard \(id): \(winner.path) has most, up to \(winner.index)/\(winner.term)",
                ["shard": id, "directory": winner.path, "index": winner.index, "term": winner.term])
        }
    }

    private func add(_ id: GroupID, _ shard: Shard) {
        report.add(
            "shard",
            "    shard \(id)  tables \(shard.tables.index)/\(shard.tables.term)"
                + "  log \(shard.last.index)/\(shard.last.term)  term \(shard.term)"
                + "  replica \(shard.replica) of node \(shard.replica >> 48)",
            [
                "shard": id, "applied": shard.tables.index, "appliedTerm": shard.tables.term,
                "last": shard.last.index, "lastTerm": shard.last.term, "term": shard.term,
                "replica": shard.replica, "node": shard.replica >> 48,
            ])
    }

    private func read(_ path: String) throws -> [GroupID: Shard] {
        var positions: [GroupID: ShardPosition] = [:]
        for manifest in try places.manifests(path) {
            try report.guarding(manifest.directory) { try manifest.read { _, _ in } }
            for position in manifest.positions { positions[position.shard] = position }
        }
        var shards = positions.mapValues {
            Shard(
                replica: $0.loggedReplica, tables: $0.lastApplied, last: $0.lastApplied,
                isVacant: $0.isVacant)
        }
        if try places.segments(path).isEmpty { return shards }
        for (id, log) in try LogInspector(places: places, report: report).coverage(path)
        where positions[id]?.owns(log) != false {
            var shard = shards[id] ?? Shard()
            (shard.replica, shard.term) = (log.replica, log.hardState.term)
            if let run = log.runs.last, run.last > shard.tables.index,
                !log.isStale(after: shard.tables)
            {
                shard.last = LogBase(index: run.last, term: run.term)
            }
            shards[id] = shard
        }
        return shards
    }
}
