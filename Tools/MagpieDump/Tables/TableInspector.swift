import Bytes
import Platform
import SortedTable

/// The `sst` commands: one table after another.
struct TableInspector {
    let places: Places
    let report: Report
    var keys = KeyText()

    /// Opens each table that `path` stands for; corruption is reported, and the next one follows.
    func each(_ path: String, _ body: (String, TableReader) throws -> Void) throws {
        let paths = try places.tables(path)
        if paths.isEmpty { throw UsageMistake("there is no table under \(path)") }
        for path in paths.showingProgress("reading tables") {
            try report.guarding(path) { try body(path, open(path)) }
        }
    }

    /// Opens a table under the id of its name, or, when its name is not a table's, under the id
    /// that it states itself.
    func open(_ path: String) throws -> TableReader {
        let file = try places.fileSystem.open(path, .read)
        let name = Places.name(path)
        let id = try TableName.fileID(name) ?? TableReader.storedFileID(file) ?? 0
        return try TableReader.open(
            file: file, fileID: id, cache: BlockCache(budgetBytes: 8 << 20, shardsMax: 1))
    }

    /// Opens a table that the manifest of a tree lists.
    func open(_ table: TableSummary, in tree: String) throws -> TableReader {
        try open(tree + "/" + TableName.make(table.fileID))
    }

    /// `sst check`: everything that can be checked, for every table.
    func check(_ path: String) throws {
        try each(path) { path, reader in
            let digest = try reader.verify()
            let rows = reader.properties.rows
            report.add(
                "table",
                "ok: \(path): \(rows) rows, \(reader.bytes) bytes, digest \(digest.hex)",
                ["file": path, "rows": rows, "bytes": reader.bytes, "digest": digest.hex])
        }
    }

    /// `sst scan`: rows in order.
    ///
    /// - Parameters:
    ///   - from: the first user key.
    ///   - to: the user key to stop before.
    ///   - limit: rows at most, over all tables.
    func scan(
        _ path: String, from: [UInt8]? = nil, to: [UInt8]? = nil, limit: Int = .max,
        showsValues: Bool = true
    ) throws {
        var left = limit
        try each(path) { path, reader in
            if left == 0 { return }
            report.addHeading(file: path)
            for tombstone in reader.rangeTombstones {
                add(tombstone, keyspace: reader.properties.keyspace, file: path)
            }
            try SoundRows(reader: reader, file: path, report: report).visit(from: from) { row in
                if let to, !InternalKey.userKey(row.key).lexicographicallyPrecedes(to) {
                    return false
                }
                add(row, of: reader, file: path, showsValue: showsValues)
                left -= 1
                return left > 0
            }
        }
    }

    /// `sst raw`: every block and row with its place.
    func raw(_ path: String) throws {
        try each(path) { path, reader in
            report.addHeading(file: path)
            let keyspace = reader.properties.keyspace
            try TableDump.write(
                reader, soundLayout(of: reader, file: path),
                keyText: { keys.describe($0, keyspace: keyspace) },
                valueText: { keys.hex(value: $1, of: $0, keyspace: keyspace) ?? "<needs --hex>" },
                boundText: { keys.hex(internalKey: $0, keyspace: keyspace) },
                { line in report.add("line", line, ["text": line]) })
        }
    }

    /// `sst props`: what the table says of its rows.
    func properties(_ path: String) throws {
        try each(path) { path, reader in
            let fields = TableDump.fields(reader.properties) {
                keys.hex(internalKey: $0, keyspace: reader.properties.keyspace)
            }
            let keyspace = KeyText.keyspaceName(reader.properties.keyspace)
            let width = fields.map(\.name.count).max() ?? 0
            let smallest = bound(reader.properties.smallest, of: reader)
            let largest = bound(reader.properties.largest, of: reader)
            let bounds = keys.isHex ? [:] : ["smallest": smallest, "largest": largest]
            let lines = fields.map { name, value in
                let gap = String(repeating: " ", count: width - name.count + 2)
                return "  \(name)\(gap)\(bounds[name] ?? value)"
            }
            let members: [(String, any JSONWritable)] = fields.map { name, value in
                if let number = UInt64(value) { (name, number) } else { (name, value) }
            }
            report.add(
                "properties",
                "\(path) (\(keyspace), \(reader.bytes) bytes):\n" + lines.joined(separator: "\n"),
                ["file": path, "keyspaceName": keyspace]
                    + JSONObject(
                        members: members + [("smallestWords", smallest), ("largestWords", largest)])
            )
        }
    }

    /// `sst layout`: the map of blocks.
    func layout(_ path: String) throws {
        try each(path) { path, reader in
            report.addHeading(file: path)
            let keyspace = reader.properties.keyspace
            let layout = try soundLayout(of: reader, file: path)
            for block in layout.blocks {
                addBlock(block, keyspace: keyspace)
            }
            report.add(
                "footer", "  \(layout.footerOffset)  footer, ends at \(layout.bytes)",
                ["offset": layout.footerOffset, "end": layout.bytes])
        }
    }

    /// `sst find`: all versions of all keys that start with `prefix`, and the range tombstones
    /// over them.
    func find(_ prefix: [UInt8], _ path: String) throws {
        try each(path) { path, reader in _ = try find(prefix, in: reader, label: path) }
    }

    /// The same in one open table; returns how many it found.
    func find(_ prefix: [UInt8], in reader: TableReader, label: String) throws -> Int {
        var found = 0
        var isKnown = true
        try report.guarding(label) {
            isKnown = try prefix.withUnsafeBytes { try reader.mayContain(prefix: $0) }
        }
        for tombstone in reader.rangeTombstones
        where tombstone.touches(prefix) {
            if found == 0 { report.addHeading(file: label) }
            found += 1
            add(tombstone, keyspace: reader.properties.keyspace, file: label)
        }
        guard isKnown else { return found }
        try SoundRows(reader: reader, file: label, report: report).visit(from: prefix) { row in
            guard InternalKey.userKey(row.key).starts(with: prefix) else { return false }
            if found == 0 { report.addHeading(file: label) }
            found += 1
            add(row, of: reader, file: label, showsValue: true)
            return true
        }
        return found
    }

    /// Reports the damaged blocks, and returns the others.
    private func soundLayout(of reader: TableReader, file: String) throws -> TableLayout {
        var errors: [TableError] = []
        let layout = try reader.layout { errors.append($0) }
        for error in errors { try report.guarding(file) { throw error } }
        return layout
    }

    // MARK: Lines

    private func bound(_ internalKey: [UInt8], of reader: TableReader) -> String {
        keys.describe(
            internalKey.dropLast(InternalKey.trailerBytes), keyspace: reader.properties.keyspace)
    }

    private func add(_ row: TableIterator, of reader: TableReader, file: String, showsValue: Bool) {
        let line = RowLine(
            keys: keys, keyspace: reader.properties.keyspace,
            key: [UInt8](InternalKey.userKey(row.key)), sequence: InternalKey.sequence(row.key),
            value: InternalKey.kind(row.key) == .delete ? nil : [UInt8](row.value),
            showsValue: showsValue)
        report.add("row", "  " + line.words, line.json + ["file": file])
    }

    private func add(_ tombstone: RangeTombstone, keyspace: UInt8, file: String) {
        let lower = keys.describe(tombstone.lower, keyspace: keyspace)
        let upper = keys.describe(tombstone.upper, keyspace: keyspace)
        report.add(
            "rangeDelete",
            "  range delete from \(lower) to before \(upper)  #\(tombstone.sequence)",
            [
                "lower": keys.hex(key: tombstone.lower, keyspace: keyspace),
                "upper": keys.hex(key: tombstone.upper, keyspace: keyspace),
                "sequence": tombstone.sequence, "file": file,
            ])
    }

    private func addBlock(_ block: BlockReport, keyspace: UInt8) {
        var range = ""
        if block.rows > 0, block.role == .data {
            let first = keys.describe([UInt8](block.firstKey.dropLast(8)), keyspace: keyspace)
            let last = keys.describe([UInt8](block.lastKey.dropLast(8)), keyspace: keyspace)
            range = "  \(first) … \(last)"
        }
        report.add(
            "block",
            "  \(block.handle.offset)  \(block.role)  \(block.handle.bytes) bytes "
                + "\(block.encoding), \(block.contentBytes) expanded, \(block.rows) rows\(range)",
            [
                "offset": block.handle.offset, "role": "\(block.role)", "bytes": block.handle.bytes,
                "encoding": "\(block.encoding)", "contentBytes": block.contentBytes,
                "rows": block.rows,
                "firstKey": keys.hex(internalKey: block.firstKey, keyspace: keyspace),
                "lastKey": keys.hex(internalKey: block.lastKey, keyspace: keyspace),
                "checksum": block.checksum.hex,
            ])
    }
}

extension RangeTombstone {
    /// Whether it covers a key that starts with `prefix`.
    func touches(_ prefix: [UInt8]) -> Bool {
        let isBelowUpper = prefix.lexicographicallyPrecedes(upper)
        let isAboveLower = !prefix.lexicographicallyPrecedes(lower) || lower.starts(with: prefix)
        return isBelowUpper && isAboveLower
    }
}
