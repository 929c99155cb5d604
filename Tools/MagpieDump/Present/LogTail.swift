import Bytes
import RaftCore
import RecordLog
import Replication
import ShardStore

/// The entries of a directory's log that its tables do not have yet.
///
/// One pass finds the ``LogCoverage`` of each shard, and a second streams the entries that count.
/// Unlike a start, it keeps none in memory, knows where each lies, and reads up to any damage.
struct LogTail {
    /// Where an entry lies.
    struct Origin {
        let file: String
        let offset: UInt64
        let shard: GroupID
        let index: LogIndex
        /// False if the files cannot prove it. The log stores no commit index, so above the tables
        /// only the durable entries of a sole voter are certain.
        let isCommitted: Bool

        var words: String {
            "entry \(index) of shard \(shard)" + (isCommitted ? "" : ", may not be committed")
        }

        var fields: JSONObject {
            ["shard": shard, "index": index, "isCommitted": isCommitted]
        }
    }

    /// The entries that each shard has only in the log.
    private(set) var ranges: [GroupID: ClosedRange<LogIndex>] = [:]
    let positions: [GroupID: ShardPosition]
    private let log: LogInspector
    private var coverage: [GroupID: LogCoverage] = [:]
    private var segments: [LogInspector.Segment] = []

    /// Reads the log of a data directory, and reports what keeps entries from being replayed.
    init(of data: String, places: Places, report: Report) throws {
        let state = try places.currentManifest(in: data + "/tree")?.uncheckedShape().state
        let known = (try? state.map(CutStateFormat.decode)) ?? []
        positions = Dictionary(known.map { ($0.shard, $0) }) { $1 }
        log = LogInspector(places: places, report: .silent)
        guard places.has(data + "/log"), try !places.segments(data + "/log").isEmpty else { return }
        var living: [LogInspector.Segment] = []
        coverage = try LogInspector(places: places, report: report).coverage(data + "/log") {
            if $0.header != nil { living.append($0) }
        }
        segments = living
        for (shard, found) in coverage.sorted(by: { $0.key < $1.key }) {
            if positions[shard]?.owns(found) == false { continue }
            let tables = positions[shard]?.lastApplied ?? LogBase(index: 0, term: 0)
            let last = found.lastIndex(after: tables)
            if last > tables.index { ranges[shard] = (tables.index + 1)...last }
            if let missing = found.missing(after: tables) {
                report.addCorrupt(
                    file: data + "/log",
                    expected:
                        "entries \(missing.lowerBound)…\(missing.upperBound) of group \(shard)",
                    found: "none")
            }
        }
    }

    var count: Int { ranges.values.reduce(0) { $0 + $1.count } }

    /// The number of shards as of the tables.
    var shardCount: Int { positions.isEmpty ? coverage.count : positions.count }

    /// Visits the entries that are only in the log, each once and in the order of its shard.
    func forEach(_ visit: (Entry, Origin) -> Void) throws {
        if ranges.isEmpty { return }
        var next = ranges.mapValues(\.lowerBound)
        var soleVoters = Set(ranges.keys.filter(isSoleVoter))
        try scan { shard, entry, segment, offset in
            guard entry.index == next[shard], ranges[shard]?.contains(entry.index) == true
            else { return }
            next[shard] = entry.index &+ 1
            if entry.kind == .configuration,
                !isAlone(in: Configuration.decode(entry.payload), shard)
            {
                soleVoters.remove(shard)
            }
            let isDurable = offset < segment.mark || segment.id != segments.last?.id
            let origin = Origin(
                file: segment.path, offset: offset, shard: shard, index: entry.index,
                isCommitted: isDurable && soleVoters.contains(shard))
            visit(entry, origin)
        }
    }

    /// Visits the entries that the tables have too, and that the log has not dropped yet.
    func forEachApplied(_ visit: (Entry, Origin) -> Void) throws {
        try scan { shard, entry, segment, offset in
            guard entry.index <= positions[shard]?.index ?? 0 else { return }
            visit(
                entry,
                Origin(
                    file: segment.path, offset: offset, shard: shard, index: entry.index,
                    isCommitted: true))
        }
    }

    private func isSoleVoter(of shard: GroupID) -> Bool {
        if let position = positions[shard], position.index > 0 {
            return isAlone(in: position.configuration, shard)
        }
        return coverage[shard].map { $0.voters == [$0.replica] } ?? false
    }

    private func isAlone(in configuration: Configuration?, _ shard: GroupID) -> Bool {
        guard let configuration, let replica = coverage[shard]?.replica else { return false }
        return !configuration.isJoint && configuration.voters == [replica]
    }

    /// Visits the entries that count. One that was copied comes more than once.
    private func scan(_ visit: (GroupID, Entry, LogInspector.Segment, UInt64) -> Void) throws {
        for segment in segments.showingProgress("reading the log") {
            _ = try log.readRaftRecords(segment.path) { whole, position in
                for (shard, replica, record) in whole.byGroup {
                    guard let found = coverage[shard], found.replica == replica else { continue }
                    for entry in record.run where found.term(at: entry.index) == entry.term {
                        visit(shard, entry, segment, position.offset)
                    }
                }
            }
        }
    }
}

extension Places {
    /// What the tables around a path lack, for the user of a command that reads only tables.
    func logTailNote(around path: String) -> String? {
        guard let data = dataDirectory(around: path),
            let count = try? LogTail(of: data, places: self, report: .silent).count, count > 0
        else { return nil }
        let remedy =
            isLibrary(data) ? "closing the store" : "`magpie admin flush` on the running node"
        return
            "\(counted(count, "entry is", "entries are")) only in the log: \(remedy) writes tables"
    }
}

extension Report {
    func noteLogTail(around path: String, _ places: Places) {
        if let text = places.logTailNote(around: path) { note(text) }
    }
}
