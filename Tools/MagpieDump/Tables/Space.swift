import Bytes
import ChatEngine
import ChatModel
import LSMTree
import MagpieStore
import SortedTable

/// What a space report has a line for.
enum SpaceGrouping: String, CaseIterable {
    case keyspace, level, conversation, user, prefix

    /// Whether it reads the rows, and not only what each table says of itself.
    var readsRows: Bool { self != .keyspace && self != .level }
}

/// Where the bytes of tables are.
///
/// The bytes of keys and values are counted row by row. What a row takes on the disk can't be told
/// (it shares blocks, and their compression, with its neighbours); so each group of rows is charged
/// its table's file in the proportion of its raw bytes. The charges of all groups add up to the
/// files.
///
/// The log's rows come first, and then the tables in the order of their first keys. A partition
/// before that key is complete, and joins the rest unless it is among the largest. So memory holds
/// only the partitions of overlapping tables.
struct SpaceTally {
    /// One line.
    struct Share: Equatable {
        var rows: UInt64 = 0
        var deletes: UInt64 = 0
        var rangeDeletes: UInt64 = 0
        /// Bytes of internal keys: user key and trailer.
        var keyBytes: UInt64 = 0
        var valueBytes: UInt64 = 0
        /// The share of the files.
        var tableBytes: Double = 0
        /// What of that is no data block: index, filters, properties, footer.
        var overheadBytes: Double = 0
        /// The rows of tables that no read returns, and their share of the files.
        var deadRows: UInt64 = 0
        var deadBytes: Double = 0
        /// The rows that are only in the log, their bytes, and those that may not be committed.
        var logRows: UInt64 = 0
        var logBytes: UInt64 = 0
        var unsureRows: UInt64 = 0

        /// What the lines are ordered by.
        var weight: Double { tableBytes + Double(logBytes) }

        static func += (left: inout Share, right: Share) {
            left.rows += right.rows
            left.deletes += right.deletes
            left.rangeDeletes += right.rangeDeletes
            left.keyBytes += right.keyBytes
            left.valueBytes += right.valueBytes
            left.tableBytes += right.tableBytes
            left.overheadBytes += right.overheadBytes
            left.deadRows += right.deadRows
            left.deadBytes += right.deadBytes
            left.logRows += right.logRows
            left.logBytes += right.logBytes
            left.unsureRows += right.unsureRows
        }
    }

    /// The name of a line, and the partition or prefix that has all its rows, if one has.
    struct Name: Hashable {
        let text: String
        var partition: [UInt8]?
        /// Whether ``partition`` is the start of keys of the library.
        var isOfLibrary: Bool = false
    }

    /// What is known of the dead bytes.
    enum Dead {
        case unknown, estimated, counted
    }

    private let grouping: SpaceGrouping
    private let depth: Int
    private let top: Int
    private(set) var dead: Dead = .unknown
    private var shares: [Name: Share] = [:]
    private(set) var total = Share()
    /// The largest of the complete lines, largest first.
    private(set) var lines: [(key: Name, value: Share)] = []
    /// The sum of the other complete lines, and their number.
    private(set) var rest: (share: Share, count: Int) = (Share(), 0)

    init(_ grouping: SpaceGrouping, depth: Int = 1, top: Int) {
        (self.grouping, self.depth, self.top) = (grouping, depth, top)
    }

    /// Takes all rows of a table that belongs to no known tree, so that none counts as dead.
    mutating func add(_ reader: TableReader, keys: KeyText) throws {
        if grouping.readsRows { return try add(rowsOf: reader, judge: nil, keys) }
        add(whole: reader, level: 0)
    }

    /// Takes all rows of a table of a tree.
    mutating func add(
        _ reader: TableReader, listed: TreeShape.Listed, finder: DeadRowFinder, keys: KeyText
    ) throws {
        guard grouping.readsRows else { return add(whole: reader, level: listed.level) }
        func count(readsYounger: Bool) throws {
            let judge = try finder.cursor(for: listed.summary, readsYounger: readsYounger)
            try add(rowsOf: reader, judge: judge, keys)
        }
        dead = .counted
        // Damage in a younger table is reported in that table's turn, and must not hide this one.
        if (try? count(readsYounger: true)) == nil { try count(readsYounger: false) }
    }

    /// Takes a tree's estimate of its dead bytes, once all its tables are there.
    mutating func add(_ garbage: TreeGarbage) {
        dead = .estimated
        for keyspace in garbage.keyspaces {
            for (number, level) in keyspace.levels.enumerated() {
                let name = name(ofKeyspace: keyspace.name, "level \(number)")
                guard let share = shares[name] else { continue }
                let bytes = min(Double(level.deadBytes), share.tableBytes - share.deadBytes)
                add(Share(deadBytes: bytes), to: name)
            }
        }
    }

    /// Takes a row that is only in the log.
    mutating func add(_ row: WriteBatch.Row, isCommitted: Bool, keys: KeyText) {
        var share = Share(rangeDeletes: 1)
        if row.kind != .rangeDelete {
            let (key, value) = (
                UInt64(row.key.count + InternalKey.trailerBytes), UInt64(row.value.count)
            )
            share = Share(
                rows: 1, deletes: row.kind == .delete ? 1 : 0, keyBytes: key, valueBytes: value,
                logRows: 1, logBytes: key + value, unsureRows: isCommitted ? 0 : 1)
        }
        let keyspace = row.keyspace.rawValue
        let line =
            grouping.readsRows
            ? name(Array(head(of: row.key, keyspace)), keyspace, keys)
            : name(ofKeyspace: KeyText.keyspaceName(keyspace), "log")
        add(share, to: line)
    }

    private mutating func add(_ share: Share, to name: Name) {
        shares[name, default: Share()] += share
        total += share
    }

    private mutating func add(whole reader: TableReader, level: Int) {
        let properties = reader.properties
        let share = Share(
            rows: properties.rows, deletes: properties.deletes,
            rangeDeletes: properties.rangeDeletes, keyBytes: properties.rawKeyBytes,
            valueBytes: properties.rawValueBytes, tableBytes: Double(reader.bytes),
            overheadBytes: Double(reader.bytes) - Double(properties.dataBytes))
        let keyspace = KeyText.keyspaceName(properties.keyspace)
        add(share, to: name(ofKeyspace: keyspace, "level \(level)"))
    }

    private mutating func add(
        rowsOf reader: TableReader, judge: DeadRowFinder.Cursor?, _ keys: KeyText
    ) throws {
        let (keyspace, first) = (reader.properties.keyspace, reader.firstUserKey)
        complete { name in
            name.partition.map { $0.lexicographicallyPrecedes(first) && !first.starts(with: $0) }
                ?? false
        }
        var byName: [Name: Share] = [:]
        for tombstone in reader.rangeTombstones {
            let head = tombstone.lower.withUnsafeBytes { Array(self.head(of: $0, keyspace)) }
            byName[name(head, keyspace, keys), default: Share()].rangeDeletes += 1
        }
        // Rows of a partition stand together: its name is made once.
        var partition: [UInt8] = []
        var current = Share()
        let rows = reader.makeIterator()
        try rows.seekToFirst()
        while rows.isValid {
            let head = head(of: InternalKey.userKey(rows.key), keyspace)
            if !head.elementsEqual(partition) {
                if current.rows > 0 {
                    byName[name(partition, keyspace, keys), default: Share()] += current
                }
                partition = [UInt8](head)
                current = Share()
            }
            current.rows += 1
            current.deletes += InternalKey.kind(rows.key) == .delete ? 1 : 0
            current.keyBytes += UInt64(rows.key.count)
            current.valueBytes += UInt64(rows.value.count)
            if try judge?.isDead(rows) == true {
                current.deadRows += 1
                current.deadBytes += Double(rows.key.count + rows.value.count)
            }
            try rows.next()
        }
        if current.rows > 0 { byName[name(partition, keyspace, keys), default: Share()] += current }
        charge(reader, byName)
    }

    /// Charges the file to the groups by their raw bytes; when there are no rows, by tombstones,
    /// which no read returns. The shares come with raw bytes as their `deadBytes`.
    private mutating func charge(_ reader: TableReader, _ byName: [Name: Share]) {
        let bytes = Double(reader.bytes)
        let overhead = bytes - Double(reader.properties.dataBytes)
        let hasRows = reader.properties.rows > 0
        func weight(_ share: Share) -> Double {
            Double(hasRows ? share.keyBytes + share.valueBytes : share.rangeDeletes)
        }
        let sum = max(1, byName.values.reduce(0) { $0 + weight($1) })
        for (name, var share) in byName {
            share.tableBytes = bytes * weight(share) / sum
            share.overheadBytes = overhead * weight(share) / sum
            share.deadBytes = hasRows ? bytes * share.deadBytes / sum : share.tableBytes
            add(share, to: name)
        }
    }

    private func name(ofKeyspace keyspace: String, _ place: String) -> Name {
        Name(text: grouping == .level ? "\(keyspace) \(place)" : keyspace)
    }

    /// The start of a key that decides its line: the library's prefix, or a partition and a byte.
    private func head(of key: UnsafeRawBufferPointer, _ keyspace: UInt8) -> UnsafeRawBufferPointer {
        keyspace == Keyspace.store.rawValue
            ? StoreText.prefix(of: key, depth: depth)
            : UnsafeRawBufferPointer(rebasing: key.prefix(KeySchema.partitionBytes + 1))
    }

    /// The line of the keys with this head.
    private func name(_ key: [UInt8], _ keyspace: UInt8, _ keys: KeyText) -> Name {
        if keyspace == Keyspace.store.rawValue {
            guard grouping == .prefix else { return Name(text: "other") }
            return Name(text: "0x" + Hex.encode(key), partition: key, isOfLibrary: true)
        }
        let partition = Array(key.prefix(KeySchema.partitionBytes))
        func line(_ text: String) -> Name { Name(text: text, partition: partition) }
        guard key.count >= KeySchema.partitionBytes,
            let owner = Identifier<UserKind>(bytes: key[2..<KeySchema.partitionBytes])
        else { return grouping == .prefix ? line("0x" + Hex.encode(key)) : Name(text: "other") }
        let text = keys.isHex ? "0x" + Hex.encode(partition) : "\(owner)"
        if grouping == .prefix { return line("\(KeyText.keyspaceName(keyspace)) \(text)") }
        return owns(key, Keyspace(rawValue: keyspace)) ? line(text) : Name(text: "other")
    }

    /// Whether the partition is of the kind that the report is about; see `KeySchema`.
    private func owns(_ key: [UInt8], _ keyspace: Keyspace) -> Bool {
        switch keyspace {
        case .entries, .conversations, .dedup, .work: grouping == .conversation
        case .media: grouping == .conversation && key.count > 18 && key[18] == 1
        case .accounts, .feeds, .presence: grouping == .user
        default: false
        }
    }

    /// Ranks the lines that get no more rows.
    mutating func complete(where isComplete: (Name) -> Bool = { _ in true }) {
        for line in shares.filter({ isComplete($0.key) }) {
            lines.append(line)
            shares[line.key] = nil
        }
        lines.sort { ($0.value.weight, $1.key.text) > ($1.value.weight, $0.key.text) }
        while lines.count > top, let last = lines.popLast() {
            rest.share += last.value
            rest.count += 1
        }
    }
}

extension TableReader {
    var firstUserKey: ArraySlice<UInt8> {
        properties.smallest.dropLast(InternalKey.trailerBytes)
    }
}
