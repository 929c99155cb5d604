import Bytes
import LSMTree
import MagpieStore
import SortedTable

/// What the page says of single tables and of keyspaces.
struct PageTables {
    private static let keyLengthMax: Int = 160

    private let keys: KeyText
    private var summaries: [UInt64: TableSummary] = [:]
    private var blocks: [UInt64: JSONObject] = [:]

    init(_ tables: [TableSummary], keys: KeyText) {
        self.keys = keys
        for table in tables { summaries[table.fileID] = table }
    }

    /// Reads every block of a table, and reports the damaged ones.
    mutating func read(
        _ table: TableSummary, in tree: String, runsMax: Int, _ inspector: TableInspector
    ) throws {
        let (path, report) = (tree + "/" + TableName.make(table.fileID), inspector.report)
        let problems = report.problems
        var fields: JSONObject = [:]
        try report.guarding(path) {
            let layout = try inspector.open(path).layout { report.add(failure: $0, reading: path) }
            fields = BlockMap(layout).fields(runsMax: runsMax) { describe($0[...], table.keyspace) }
        }
        guard summaries[table.fileID] != nil else { return }
        blocks[table.fileID] = fields + ["isDamaged": report.problems > problems]
    }

    /// The tables by name. A key's place is its rank among all bounds, as keys have no distances.
    var fields: JSONObject {
        let bounds = Set(summaries.values.flatMap { [$0.smallestUserKey, $0.largestUserKey] })
            .sorted { $0.lexicographicallyPrecedes($1) }
        let ranks = Dictionary(uniqueKeysWithValues: zip(bounds, 0...))
        var all: JSONObject = [:]
        for (id, table) in summaries.sorted(by: { $0.key < $1.key }) {
            let (first, last, own) = (table.smallestUserKey, table.largestUserKey, table.properties)
            let fields: JSONObject = [
                "keyspace": KeyText.keyspaceName(table.keyspace), "bytes": table.bytes,
                "rawBytes": own.rawBytes, "rows": own.rows, "deletes": own.deletes,
                "rangeDeletes": own.rangeDeletes, "maxSequence": own.maxSequence,
                "first": describe(first, table.keyspace), "last": describe(last, table.keyspace),
                "from": ranks[first, default: 0], "to": ranks[last, default: 0],
            ]
            all.members.append((TableName.make(id), fields + blocks[id, default: [:]]))
        }
        return all
    }

    /// The totals of each keyspace.
    static func keyspaces(of tables: [TableSummary]) -> [JSONObject] {
        let groups = Dictionary(grouping: tables, by: \.keyspace).sorted { $0.key < $1.key }
        return groups.map { keyspace, tables -> JSONObject in
            func sum(_ field: KeyPath<TableSummary, UInt64>) -> UInt64 {
                tables.reduce(0) { $0 &+ $1[keyPath: field] }
            }
            return [
                "name": KeyText.keyspaceName(keyspace), "tables": tables.count,
                "bytes": sum(\.bytes), "rows": sum(\.properties.rows),
                "rawBytes": sum(\.properties.rawBytes),
                "dataBytes": sum(\.properties.dataBytes),
                "dataBlocks": sum(\.properties.dataBlocks),
                "compressedBlocks": sum(\.properties.compressedBlocks),
                "indexBytes": sum(\.properties.indexBytes),
                "filterBytes": sum(\.properties.filterBytes),
            ]
        }
    }

    private func describe(_ key: ArraySlice<UInt8>, _ keyspace: UInt8) -> String {
        // The library's keys may be anything, and hexadecimal digits would not hide them.
        if keyspace == Keyspace.store.rawValue, keys.text == nil, !keys.isHex {
            return "a key of \(key.count) bytes"
        }
        let words = keys.describe(Array(key), keyspace: keyspace).unicodeScalars
        return String(words.prefix(Self.keyLengthMax))
            + (words.count > Self.keyLengthMax ? "…" : "")
    }
}

extension TableProperties {
    fileprivate var rawBytes: UInt64 { rawKeyBytes &+ rawValueBytes }
}
