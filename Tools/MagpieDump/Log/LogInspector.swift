import Bytes
import Platform
import RaftCore
import RecordLog
import Replication

/// The `log` commands: segments of the replicated log, read only.
///
/// A segment's own marks prove corruption inside it. Between segments, each header says where the
/// log left the one before, so a predecessor that ends earlier is corruption.
struct LogInspector {
    let places: Places
    let report: Report
    var text: ChatText?

    /// One segment as it was read.
    struct Segment {
        let path: String
        let id: UInt64
        var header: SegmentHeader?
        var records = 0
        var end: UInt64 = 0
        var mark: UInt64 = 0
        var cutBytes: UInt64 = 0
        /// Segments below were released, as its records say last.
        var floor: UInt64 = 0
        var isReadable = false
    }

    /// `log dump`: every record in words.
    func dump(_ path: String, showsPayload: Bool = false) throws {
        let all = try paths(path)
        let spares = try Set(segmentsForReuse(all))
        for path in all {
            report.addHeading(file: path)
            // A spare may be wiped in part, which is no damage.
            let reader =
                spares.contains(path) ? LogInspector(places: places, report: .silent) : self
            let segment = try reader.read(path) { position, type, payload in
                let offset = position.offset
                let words = Self.words(type, payload)
                let bytes = showsPayload ? "\n    " + Hex.encode(payload) : ""
                report.add(
                    "record", "  \(offset)  \(words)  \(payload.count) bytes\(bytes)",
                    ["offset": offset, "type": type, "words": words, "bytes": payload.count]
                        + (showsPayload ? ["payload": Hex.encode(payload)] : [:]))
                for line in text?.describe(recordOfType: type, payload) ?? [] {
                    report.add("command", "    \(line)", ["text": line])
                }
            }
            addEnd(segment)
        }
    }

    /// `log verify`: every record, and the links between the segments.
    func verify(_ path: String) throws {
        var byDirectory: [(directory: String, segments: [Segment])] = []
        let all = try paths(path)
        let reusable = try Set(segmentsForReuse(all))
        for path in all {
            if reusable.contains(path) {
                report.add(
                    "reusable", "spare: \(path): released, and kept for reuse",
                    ["file": path])
                continue
            }
            let segment = try readRaftRecords(path) { _, _ in }
            let directory = Places.directory(path)
            if byDirectory.last?.directory == directory {
                byDirectory[byDirectory.count - 1].segments.append(segment)
            } else {
                byDirectory.append((directory, [segment]))
            }
        }
        for (_, segments) in byDirectory { verifyChain(segments) }
    }

    /// What the log under `path` holds of each group. Corruption is reported.
    ///
    /// Without the superblock, the replica that wrote a group's last record counts as the node's.
    func coverage(
        _ path: String, afterEach visit: (Segment) -> Void = { _ in }
    ) throws -> [GroupID: LogCoverage] {
        let all = try paths(path)
        let reusable = try Set(segmentsForReuse(all))
        var groups: [GroupID: LogCoverage] = [:]
        for path in all where !reusable.contains(path) {
            let segment = try readRaftRecords(path) { whole, position in
                for (group, replica, record) in whole.byGroup {
                    if groups[group]?.replica != replica {
                        groups[group] = LogCoverage(replica: replica)
                    }
                    groups[group]?.apply(record, at: position)
                }
            }
            visit(segment)
        }
        return groups
    }

    /// Segments below what the newest living one says was released: they wait to be written anew,
    /// and may be wiped in part. Recovery never looks at them.
    private func segmentsForReuse(_ paths: [String]) throws -> [String] {
        var floors: [String: UInt64] = [:]
        // Only its successors know that a single segment was released.
        let folder = paths.count == 1 ? Places.directory(paths[0]) : nil
        let family = folder.flatMap { folder in places.names(folder)?.map { folder + "/" + $0 } }
        for path in (family ?? paths).reversed() {
            let directory = Places.directory(path)
            guard floors[directory] == nil, Places.id(Places.name(path), ending: ".log") != nil
            else { continue }
            let segment = try LogInspector(places: places, report: .silent).read(path) { _, _, _ in
            }
            if segment.header != nil { floors[directory] = segment.floor }
        }
        return paths.filter { path in
            guard let id = Places.id(Places.name(path), ending: ".log"),
                let floor = floors[Places.directory(path)]
            else { return false }
            return id < floor
        }
    }

    private func paths(_ path: String) throws -> [String] {
        let paths = try places.segments(path)
        if paths.isEmpty { throw UsageMistake("there is no log segment under \(path)") }
        return paths
    }

    /// Follows the links from the last living segment down.
    private func verifyChain(_ segments: [Segment]) {
        for segment in segments where segment.isReadable {
            addEnd(segment)
        }
        guard var current = segments.last(where: { $0.header != nil }) else { return }
        // What the newest segment says was released may be gone, whatever older ones say.
        let floor = current.floor
        while let header = current.header, header.previous > 0, header.previous >= floor {
            guard let before = segments.first(where: { $0.id == header.previous }),
                before.header != nil
            else {
                // A single segment was asked for: its neighbours are not ours to miss.
                if segments.count > 1 {
                    report.addCorrupt(
                        file: current.path,
                        expected: "the segment before it, \(header.previous.hex)",
                        found: "no such living segment")
                }
                return
            }
            if before.isReadable, before.end < header.previousEnd {
                report.addCorrupt(
                    file: before.path, offset: before.end,
                    expected: "records up to \(header.previousEnd), as \(current.path) says",
                    found: "the last readable one ends here")
            }
            current = before
        }
    }

    /// Decodes the records of a segment, up to any damage, which is reported.
    func readRaftRecords(
        _ path: String, _ visit: (RaftLogFormat.Record, LogPosition) -> Void
    ) throws -> Segment {
        try read(path) { (position, type, payload) throws(LogError) in
            let isHeader = type == RecordFormat.segmentHeaderType
            let bytes = isHeader ? SegmentHeader.owner(in: payload) : payload
            guard isHeader ? !bytes.isEmpty : type < RecordFormat.releaseType else { return }
            visit(try RaftLogFormat.decode(type: type, bytes, at: position), position)
        }
    }

    private func read(_ path: String, _ visit: SegmentLog.Visit) throws -> Segment {
        let file = try places.fileSystem.open(path, .read)
        defer { file.close() }
        guard let id = Places.id(Places.name(path), ending: ".log") else {
            throw UsageMistake("\(path) is not named as a segment is: 16 hexadecimal digits.log")
        }
        var segment = Segment(path: path, id: id)
        try report.guarding(path) {
            let summary = try RecordFileReader.readAll(file, id: id) {
                (position, type, payload) throws(LogError) in
                if type == RecordFormat.segmentHeaderType {
                    guard let header = SegmentHeader(payload) else {
                        throw .rejected(position, "no segment header of version 1")
                    }
                    (segment.header, segment.floor) = (header, header.first)
                } else if let floor = RecordFormat.releasedFloor(type: type, payload) {
                    segment.floor = max(segment.floor, floor)
                }
                try visit(position, type, payload)
                segment.records += 1
            }
            segment.end = summary.end
            segment.mark = summary.mark
            segment.cutBytes = summary.cutBytes
            segment.isReadable = true
        }
        return segment
    }

    private func addEnd(_ segment: Segment) {
        guard segment.isReadable else { return }
        let life = segment.header == nil ? "spare" : "ok"
        report.add(
            "segment",
            "\(life): \(segment.path): \(segment.records) records up to \(segment.end), "
                + "durable mark \(segment.mark), then \(segment.cutBytes) bytes without records",
            [
                "file": segment.path, "isAlive": segment.header != nil, "records": segment.records,
                "end": segment.end, "mark": segment.mark, "cutBytes": segment.cutBytes,
            ])
    }

    /// A record in words.
    private static func words(_ type: UInt8, _ payload: UnsafeRawBufferPointer) -> String {
        switch type {
        case RecordFormat.segmentHeaderType:
            guard let header = SegmentHeader(payload) else { return "header of another version" }
            let states = try? RaftLogFormat.decode(type: type, SegmentHeader.owner(in: payload))
            return "segment header  previous \(header.previous.hex) up to "
                + "\(header.previousEnd), first \(header.first.hex)"
                + (states.map { "  " + words($0) } ?? "")
        case RecordFormat.markType: return "mark"
        case RecordFormat.releaseType: return "release"
        default:
            do {
                return words(try RaftLogFormat.decode(type: type, payload))
            } catch {
                return "type \(type), not a Raft record: \(error)"
            }
        }
    }

    private static func words(_ record: RaftLogFormat.Record) -> String {
        switch record {
        case .entries(let group, let replica, let entries):
            "entries  " + words(group, replica, entries)
        case .copies(let group, let replica, let entries):
            "copies  " + words(group, replica, entries)
        case .hardState(let group, let replica, let state):
            "hard state  group \(group) replica \(replica) term \(state.term) vote "
                + (state.vote.map { "\($0)" } ?? "none")
        case .reset(let group, let replica, let base):
            "reset  group \(group) replica \(replica) base \(base.index)/\(base.term)"
        case .states(let states):
            "states of \(states.count) groups"
                + states.map { state in
                    "\n    group \(state.group) replica \(state.replica) term "
                        + "\(state.hardState.term) base \(state.baseIndex)/\(state.baseTerm) "
                        + "voters \(state.voters.map { "\($0)" }.joined(separator: ","))"
                }.joined()
        }
    }

    private static func words(_ group: GroupID, _ replica: ReplicaID, _ entries: [Entry]) -> String
    {
        let bytes = entries.reduce(0) { $0 + $1.payload.count }
        let range = "\(entries.first?.index ?? 0)…\(entries.last?.index ?? 0)"
        return "group \(group) replica \(replica) index \(range) term \(entries.last?.term ?? 0), "
            + "\(bytes) bytes of commands"
    }
}
