import ChatEngine
import ChatModel
import LSMTree

/// The rows that a node would show: those of its tables, with its log applied in memory.
///
/// A forward scan passes over damaged blocks. A look-up of a lost row throws, because its absence
/// could revive what that row had erased.
final class PresentRows: RowView {
    let data: String
    let places: Places
    /// Nil if the tree does not open. Then the tables that do open answer alone.
    let replay: Replay?
    private let tables: TableRows
    private let salvage: Salvage?
    private let report: Report
    private var shards: ShardMap = .unknown
    private var reported: Set<String> = []

    /// `path` is a data directory, or any file or folder of its stores.
    init(around path: String, places: Places, report: Report = .silent) throws {
        data = places.dataDirectory(around: path) ?? path
        try places.expectExists(path)
        tables = try TableRows(around: data, places: places)
        (self.places, self.report) = (places, report)
        replay = try Replay.attempt(data, places: places, report: report)
        salvage = replay.map { Salvage($0.snapshot) }
        // Conversations and accounts are found without the table of slots.
        shards = (try? readShards()) ?? ShardMap(dataShards: 1)
    }

    var queries: ChatQueries<PresentRows> { ChatQueries(self, shards: shards) }

    /// The shards whose rows are on other nodes only.
    var vacant: [UInt32] { tables.vacant }

    func readShards() throws -> ShardMap {
        try replay?.tableShards.get().read(in: self) ?? tables.readShards()
    }

    /// Throws if the rows of a conversation, or else any rows, are on other nodes.
    func requireRows(of conversation: ConversationID? = nil) throws {
        try tables.requireRows(of: conversation)
    }

    /// The account with a user name. Directories of the first release have no index of them.
    func user(named name: String) throws -> UserID {
        var found: UserID?
        try scan(.accounts, from: [], to: [0xFF], isReversed: false) { key, _ in
            guard key.count == KeySchema.partitionBytes + 1, key.last == 0,
                let id = UserID(bytes: key.dropFirst(2).prefix(16)),
                try queries.user(id)?.username == UserName.fold(name)
            else { return true }
            found = id
            return false
        }
        guard let found else { throw UsageMistake("there is no user '\(name)'") }
        return found
    }

    /// Reports the reason for a failed read, unless it is known already.
    func add(_ error: any Error) {
        if case EngineError.missingRow = error, !reported.isEmpty { return }
        if reported.count > 1_000 { reported = [] }
        if reported.insert("\(error)").inserted { report.add(failure: error, reading: data) }
    }

    func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
        guard let replay, let salvage else { return try tables.get(keyspace, key) }
        do {
            return try replay.snapshot.get(keyspace, key)
        } catch {
            let rows = try salvage.rows(keyspace, from: key, to: key + [0], bytesMax: 1)
            var value: [UInt8]?
            _ = try rows.visit {
                value = Array($1)
                return false
            }
            guard value == nil, rows.isDamaged else { return value }
            // A lost account costs a name, and not the messages of that person.
            guard keyspace == .accounts else { throw error }
            add(error)
            return nil
        }
    }

    func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
        _ body: RowVisitor
    ) throws {
        guard let replay, let salvage, !isReversed else {
            let view: any RowView = replay?.snapshot ?? tables
            return try view.scan(keyspace, from: lower, to: upper, isReversed: isReversed, body)
        }
        var (next, bytes): ([UInt8]?, Int) = (lower, 256)
        while let key = next {
            let rows = try salvage.rows(keyspace, from: key, to: upper, bytesMax: bytes)
            if rows.isDamaged {
                // A plain read of the same keys names the file and the offset.
                do {
                    try replay.snapshot.scan(
                        keyspace, from: key, to: rows.next ?? upper, isReversed: false
                    ) { _, _ in true }
                } catch {
                    add(error)
                }
            }
            next = try rows.visit(body) ? rows.next : nil
            bytes = min(bytes * 8, 1 << 20)
        }
    }
}
