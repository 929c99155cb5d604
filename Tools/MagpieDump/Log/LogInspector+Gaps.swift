import Bytes
import RaftCore
import RecordLog
import Replication
import ShardStore

extension LogInspector {
    /// `log gaps`: for each group, which entries the log holds, by term, and which it does not;
    /// for each segment, what is proved durable.
    ///
    /// A hole is corruption when the manifest beside the log says that the tables do not have the
    /// entries. Without a manifest the tables are taken to have what lies before the first entry.
    func gaps(_ path: String) throws {
        var files: [UInt64: String] = [:]
        let coverage = try coverage(path) { segment in
            files[segment.id] = segment.path
            addMarks(segment)
        }
        let applied = appliedPositions(beside: path)
        for (group, found) in coverage.sorted(by: { $0.key < $1.key }) {
            add(group, found, files: files)
            if let position = applied[group], position.owns(found),
                let missing = found.missing(after: position.lastApplied)
            {
                report.addCorrupt(
                    file: path,
                    expected: "entries \(missing.lowerBound)…\(missing.upperBound) of group "
                        + "\(group), as the tables end at \(position.index)",
                    found: "none")
            }
        }
        for shard in applied.values.filter(\.isVacant).map(\.shard).sorted() {
            report.addVacant(shard)
        }
        for child in LogCoverage.children(in: coverage, missingFrom: applied.values) {
            report.addCorrupt(
                file: path, expected: "a position of group \(child) in the manifest", found: "none")
        }
    }

    /// How far the tables are, from the manifest under `path` or beside it; empty when there is
    /// none that can be read.
    private func appliedPositions(beside path: String) -> [GroupID: ShardPosition] {
        var directory = path
        if places.names(path) == nil { directory = Places.directory(path) }
        if Places.name(directory) == "log" { directory = Places.directory(directory) }
        let manifests = (try? places.manifests(directory)) ?? []
        return Dictionary(manifests.flatMap { $0.positions }.map { ($0.shard, $0) }) { $1 }
    }

    private func addMarks(_ segment: Segment) {
        guard segment.isReadable else { return }
        let unproved = segment.end - min(segment.end, segment.mark)
        report.add(
            "marks",
            "\(segment.path): records up to \(segment.end), proved durable up to \(segment.mark), "
                + "\(unproved) bytes unproved",
            [
                "file": segment.path, "end": segment.end, "mark": segment.mark,
                "unprovedBytes": unproved,
            ])
    }

    private func add(_ group: GroupID, _ coverage: LogCoverage, files: [UInt64: String]) {
        let entries = coverage.entries.map { "\($0.lowerBound)…\($0.upperBound)" } ?? "none"
        let vote = coverage.hardState.vote ?? 0
        report.add(
            "group",
            "group \(group)  replica \(coverage.replica)  entries \(entries)  base "
                + "\(coverage.base.index)/\(coverage.base.term)  term \(coverage.hardState.term) "
                + "vote \(vote == 0 ? "none" : "\(vote)"), "
                + "\(coverage.replacedCount) replaced or copied",
            [
                "group": group, "replica": coverage.replica,
                "first": coverage.entries?.lowerBound ?? 0,
                "last": coverage.entries?.upperBound ?? 0, "baseIndex": coverage.base.index,
                "baseTerm": coverage.base.term, "term": coverage.hardState.term, "vote": vote,
                "replaced": coverage.replacedCount,
            ])
        for run in coverage.runs where coverage.entries?.contains(run.first) == true {
            report.add(
                "term", "  term \(run.term): \(run.first)…\(run.last)",
                ["group": group, "term": run.term, "first": run.first, "last": run.last])
        }
        for hole in coverage.holes {
            let (first, last) = (hole.indexes.lowerBound, hole.indexes.upperBound)
            let (file, offset) = (files[hole.position.segment, default: ""], hole.position.offset)
            report.add(
                "hole", "  hole: \(first)…\(last), before \(file) at \(offset)",
                ["group": group, "first": first, "last": last, "file": file, "offset": offset])
        }
    }
}
