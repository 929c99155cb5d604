import Bytes
import ChatEngine
import ChatModel
import LSMTree
import MagpieStore
import Platform
import ShardStore
import SortedTable

/// `db verify`: the logical content of a directory's tables, keyspace by keyspace, as a digest; and
/// against another directory, row by row.
///
/// Two replicas have other tables on other levels, but the same rows at the same positions. Rows
/// that are in a node's log only are not looked at.
struct TreeComparison {
    /// Ranges that a keyspace is divided into, by slot: where a digest differs, one sees where.
    static let rangeSlots = 1024

    let places: Places
    let report: Report
    var keys = KeyText()
    /// Wall milliseconds: rows that expired before are as good as gone.
    var now: UInt64 = 0

    private struct Content {
        let directory: String
        let tables: [TableSummary]
        let positions: [ShardPosition]
    }

    /// Prints rows and digest of every keyspace.
    func digest(_ path: String) throws {
        try report.guarding(path) {
            let content = try read(path)
            add(content)
            for options in Self.keyspaces(of: content.tables).showingProgress("reading keyspaces") {
                var rows = try visible(content, options)
                var digests: [UInt64] = []
                var count: UInt64 = 0
                while let key = rows.key {
                    count += 1
                    let range = Self.range(of: key)
                    while digests.count <= range { digests.append(0) }
                    digests[range] = Self.digest(key, rows.value, after: digests[range])
                    try rows.advance()
                }
                add(options, count, digests)
            }
        }
    }

    /// Compares two directories. A difference is corruption when both are at the same positions.
    func compare(_ path: String, with other: String, shown: Int = 10) throws {
        try report.guarding(path) {
            let (left, right) = (try read(path), try read(other))
            add(left)
            add(right)
            let isComparable = left.positions.elementsEqual(right.positions) {
                // Replicas of one shard have different ids and generations.
                ($0.shard, $0.index, $0.term, $0.isVacant) == (
                    $1.shard, $1.index, $1.term, $1.isVacant
                )
            }
            if !isComparable {
                report.add(
                    "positions",
                    "The positions differ: rows of the entries between them differ too, and prove "
                        + "nothing.",
                    ["areEqual": false])
            }
            let gaps = try gaps(in: left) + gaps(in: right)
            for options in Self.keyspaces(of: left.tables + right.tables).showingProgress(
                "comparing keyspaces")
            {
                let skipped = gaps.filter { $0.lies(in: options.keyspace) }
                let count = try compare(left, right, options, without: skipped, shown: shown)
                if count > 0, isComparable {
                    report.addCorrupt(
                        file: right.directory,
                        expected: "the rows of \(options.name) that \(left.directory) has",
                        found: "\(count) differences")
                }
            }
        }
    }

    // MARK: Reading

    /// The library's keyspace, the chat's, or both.
    private static func keyspaces(of tables: [TableSummary]) -> [KeyspaceOptions] {
        let count = tables.count { $0.keyspace == Keyspace.store.rawValue }
        if count == 0 { return KeySchema.all }
        return count == tables.count ? [.store] : KeySchema.all + [.store]
    }

    private func read(_ path: String) throws -> Content {
        let manifests = try places.manifests(path)
        guard let manifest = manifests.first, manifests.count == 1 else {
            throw UsageMistake("under \(path) there are \(manifests.count) trees, not one")
        }
        let shape = try manifest.uncheckedShape()
        return Content(
            directory: manifest.directory, tables: shape.tables.map(\.summary),
            positions: try shape.state.map(CutStateFormat.decode) ?? [])
    }

    /// Reports the shards that a directory leaves to other nodes, and returns their keys.
    private func gaps(in content: Content) throws -> [KeyRange] {
        let vacant = content.positions.filter(\.isVacant).map(\.shard)
        if vacant.isEmpty { return [] }
        report.add(
            "skipped", "Not compared: \(ShardMap.name(vacant)), which \(content.directory) lacks.",
            ["directory": content.directory, "shards": vacant.count])
        let map = try TableRows(around: content.directory, places: places).readShards()
        return vacant.flatMap(map.ranges)
    }

    private func visible(_ content: Content, _ options: KeyspaceOptions) throws -> VisibleRows {
        let keyspace = options.keyspace.rawValue
        let inspector = TableInspector(places: places, report: report, keys: keys)
        return try VisibleRows(
            content.tables.filter { $0.keyspace == keyspace }, keyspace: keyspace, now: now
        ) { summary in
            try inspector.open(summary, in: content.directory)
        }
    }

    /// How many keys differ.
    private func compare(
        _ left: Content, _ right: Content, _ options: KeyspaceOptions, without gaps: [KeyRange],
        shown: Int
    ) throws -> Int {
        var (a, b) = (try visible(left, options), try visible(right, options))
        var (rows, differences) = (0, 0)
        while let key = Self.lesser(a.key, b.key) {
            let isLeft = a.key == key
            let isRight = b.key == key
            let isShared = !gaps.contains {
                !key.lexicographicallyPrecedes($0.lower) && key.lexicographicallyPrecedes($0.upper)
            }
            if isShared { rows += 1 }
            if isShared, !isLeft || !isRight || a.value != b.value {
                differences += 1
                if differences <= shown {
                    let what = isLeft ? (isRight ? "other values" : "missing there") : "only there"
                    add(key, options, what)
                }
            }
            if isLeft { try a.advance() }
            if isRight { try b.advance() }
        }
        report.add(
            "compared", "  \(options.name): \(rows) keys, \(differences) differ",
            ["keyspace": options.name, "keys": rows, "differences": differences])
        return differences
    }

    private static func lesser(_ left: [UInt8]?, _ right: [UInt8]?) -> [UInt8]? {
        guard let left else { return right }
        guard let right else { return left }
        return right.lexicographicallyPrecedes(left) ? right : left
    }

    private static func range(of key: [UInt8]) -> Int {
        let slot = key.prefix(2).reduce(0) { $0 << 8 | Int($1) }
        return slot / rangeSlots
    }

    private static func digest(_ key: [UInt8], _ value: [UInt8], after seed: UInt64) -> UInt64 {
        Checksum.xxh3(value, seed: Checksum.xxh3(key, seed: seed))
    }

    // MARK: Lines

    private func add(_ content: Content) {
        report.add(
            "tree", "\(content.directory): \(content.tables.count) tables",
            ["directory": content.directory, "tables": content.tables.count])
        ManifestInspector(places: places, report: report, keys: keys)
            .addState(CutStateFormat.encode(content.positions))
    }

    private func add(_ options: KeyspaceOptions, _ rows: UInt64, _ digests: [UInt64]) {
        let whole = digests.reduce(UInt64(0)) { seed, digest in
            Checksum.xxh3(withUnsafeBytes(of: digest.littleEndian) { [UInt8]($0) }, seed: seed)
        }
        report.add(
            "digest", "  \(options.name): \(rows) rows, digest \(whole.hex)",
            ["keyspace": options.name, "rows": rows, "digest": whole.hex])
        for (range, digest) in digests.enumerated() where digest != 0 && options.keyspace != .store
        {
            let first = range * Self.rangeSlots
            report.add(
                "range",
                "    slots \(first)…\(first + Self.rangeSlots - 1): \(digest.hex)",
                ["keyspace": options.name, "firstSlot": first, "digest": digest.hex])
        }
    }

    private func add(_ key: [UInt8], _ options: KeyspaceOptions, _ what: String) {
        let words = keys.describe(key, keyspace: options.keyspace.rawValue)
        let bytes = keys.hex(key: key, keyspace: options.keyspace.rawValue)
        report.add(
            "difference", "    \(words): \(what)",
            ["keyspace": options.name, "key": bytes, "words": words, "what": what])
    }
}
