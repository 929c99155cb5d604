import Bytes
import LSMTree
import Platform
import SortedTable

/// The past of a tree: sizes from its history, and single tables from its manifest's last edits.
struct Timeline {
    private struct Edit {
        let change: ShapeChange
        let added: [UInt64]
        let removed: [TreeShape.Listed]
    }

    private let samples: [ShapeSample]
    private var edits: ArraySlice<Edit> = []
    /// How many more tables the edits may name.
    private var room: Int

    /// A history that cannot be read is no damage.
    init(tree: String, _ files: any FileSystem, tablesMax: Int) {
        let bytes = try? files.contents(
            of: tree + "/" + ShapeHistoryFormat.name, bytesMax: ShapeHistoryFormat.bytesMax)
        samples = ShapeHistoryFormat.decode(bytes ?? [])
        room = tablesMax
    }

    /// Takes the edits of a sound manifest.
    mutating func read(_ manifest: ManifestFile) throws {
        var shape = TreeShape()
        try manifest.read { offset, record in
            defer { _ = shape.apply(record, at: offset) }
            guard let change = ShapeChange(record) else { return }
            let removed = record.removals.compactMap { shape.byID[$0.fileID] }
            edits.append(
                Edit(
                    change: change, added: record.additions.map(\.summary.fileID), removed: removed)
            )
            room -= record.additions.count + removed.count
            while room < 0, let old = edits.popFirst() {
                room += old.added.count + old.removed.count
            }
        }
    }

    /// The tables that the edits took from a level.
    var removed: [TableSummary] { edits.flatMap(\.removed).map(\.summary) }

    var fields: JSONObject {
        let times = Dictionary(samples.map { ($0.change, $0.atMs) }) { $1 }
        let steps = edits.map { edit -> JSONObject in
            Self.fields(edit.change, atMs: times[edit.change]) + [
                "added": edit.added.map(TableName.make),
                "removed": Self.places(edit.removed),
            ]
        }
        let history = samples.map { sample -> JSONObject in
            let levels = sample.levels.map { level -> JSONList in
                JSONList([
                    KeyText.keyspaceName(level.keyspace), level.level, level.tables, level.bytes,
                ])
            }
            return Self.fields(sample.change, atMs: sample.atMs) + [
                "step": sample.totals.changes, "flushed": sample.totals.flushedBytes,
                "merged": sample.totals.mergedBytes, "levels": levels,
            ]
        }
        return ["edits": steps, "history": history]
    }

    /// The name and level of each table.
    static func places(_ tables: [TreeShape.Listed]) -> [JSONList] {
        tables.map { JSONList([TableName.make($0.summary.fileID), $0.level]) }
    }

    private static func fields(_ change: ShapeChange, atMs: WallMilliseconds?) -> JSONObject {
        [
            "kind": "\(change.kind)", "keyspace": KeyText.keyspaceName(change.keyspace),
            "level": change.level, "bytes": change.bytes, "atMs": atMs,
        ]
    }
}
