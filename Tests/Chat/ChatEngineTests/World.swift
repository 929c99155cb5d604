import Bytes
import ChatModel
import LSMTree
import Simulation
import Testing

@testable import ChatEngine

/// An engine, its rows, and a clock that a test turns.
struct World {
    var engine: ChatEngine
    var rows = MemoryRows()
    var nowMs: Milliseconds = 1_000_000
    var events: [Event] = []
    var level = ShardLevel.newest
    /// Bytes of all batches so far, as a chain.
    var written: UInt64 = 0
    let limits: Limits
    /// Copies of a world would share it, so only a test that makes none sets it.
    var lists: ListCache?

    init(_ change: (inout Limits) -> Void = { _ in }) {
        var limits = Limits()
        change(&limits)
        self.limits = limits
        engine = ChatEngine(shard: 3, limits: limits)
    }

    var ask: ChatQueries<MemoryRows> {
        ChatQueries(rows, limits: limits, lists: lists, shards: ShardMap(only: 3))
    }

    /// Applies commands as one batch; and once more on an engine without caches, which must come to
    /// the same bytes, results and number of events.
    mutating func run(
        _ commands: [Command], sourceLocation: SourceLocation = #_sourceLocation
    ) throws -> [CommandResult] {
        let batch = CommandBatch(stampMs: nowMs, level: level, commands)
        var replica = ChatEngine(shard: engine.shard, limits: limits)
        let again = try replica.apply(batch, view: DeclaredRows(rows, of: commands))
        // The budget varies, so that attempts break off at every read.
        let applied =
            try engine.applyBriefly(batch, view: rows, rowsMax: Int(written % 16))
            ?? engine.apply(batch, view: rows)
        let bytes = applied.batch.withBytes { [UInt8]($0) }
        #expect(
            bytes == again.batch.withBytes { [UInt8]($0) }, "a replica wrote other bytes",
            sourceLocation: sourceLocation)
        #expect(applied.results == again.results, sourceLocation: sourceLocation)
        #expect(
            applied.events.map { "\(Told($0))" } == again.events.map { "\(Told($0))" },
            sourceLocation: sourceLocation)
        lists?.note(applied, of: 3)
        rows.apply(applied.batch)
        written = Checksum.xxh3(bytes, seed: written)
        events = applied.events
        return applied.results
    }

    @discardableResult
    mutating func run(
        _ command: Command, sourceLocation: SourceLocation = #_sourceLocation
    ) throws -> CommandResult {
        try #require(try run([command], sourceLocation: sourceLocation).first)
    }

    /// Sends text and gives the answer; fails when it is refused.
    @discardableResult
    mutating func send(
        _ text: String, by user: UserID, to conversation: ConversationID, cid: UInt64? = nil,
        media: [MediaReference] = [], sourceLocation: SourceLocation = #_sourceLocation
    ) throws -> Sent {
        let author = Author(user: user, cid: cid.map(Make.cid) ?? Make.cid(nowMs))
        nowMs += 1
        let result = try run(
            .message(
                in: conversation, peer: nil, by: author,
                .send(MessageContent(text: text, media: media))),
            sourceLocation: sourceLocation)
        guard case .sent(let sent) = result else {
            Issue.record("not sent: \(result)", sourceLocation: sourceLocation)
            throw Stop()
        }
        return sent
    }

    /// Founds a group owned by the first.
    mutating func group(_ users: [UserID], number: UInt64 = 1) throws -> ConversationID {
        let conversation = Make.conversation(number)
        try run(
            .conversation(
                .createGroup(
                    NewGroup(
                        conversation: conversation, creator: users[0],
                        members: Array(users.dropFirst()), title: "group"))))
        return conversation
    }

    /// Opens a direct conversation.
    mutating func direct(
        _ user: UserID, _ peer: UserID, number: UInt64 = 2
    ) throws -> ConversationID {
        let conversation = Make.conversation(number)
        try run(.conversation(.createDirect(conversation: conversation, by: user, peer: peer)))
        return conversation
    }

    /// Works off all feeds' work, as a leader would.
    mutating func workOff() throws {
        let all = Slot(rawValue: 0)...Slot(rawValue: 0x3FFF)
        while let conversation = try ask.feeds.conversationsWithWork(slots: all, limit: 1).first {
            let work = try #require(try ask.feeds.feedWork(of: conversation))
            _ = try run(work.touches.map { .feed(.touchFeed(user: $0.user, touch: $0.touch)) })
            try run(
                .feed(.clearWork(conversation: conversation, work: .feeds, change: work.change)))
        }
    }

    func text(_ conversation: ConversationID, _ seq: EntrySequence, asker: UserID) throws -> String?
    {
        let page = try ask.page(of: conversation, asker: asker, anchor: .around(seq), limit: 1)
        guard case .message(let message)? = page?.entries.first?.body else { return nil }
        return message.content.text
    }

    /// Whether any key or value holds these bytes.
    func holds(_ bytes: some Collection<UInt8>) -> Bool {
        rows.keyspaces.joined().contains { ($0.key + $0.value).firstRange(of: bytes) != nil }
    }

    /// The entries told, with those who hear.
    var told: [(entry: Entry, audience: [UserID])] {
        events.compactMap { event in
            guard case .entry(let entry, let audience) = event else { return nil }
            return (entry, audience.members)
        }
    }
}

extension World {
    /// Offline work needs a tree, so a copy of the rows goes into one.
    func offline<Value>(_ body: (OfflineRows) throws -> Value) throws -> Value {
        let tree = try Tree.open(
            fileSystem: SimulatedFileSystem(), directory: "/tree",
            options: TreeOptions(keyspaces: KeySchema.all), scheduler: SimulatedScheduler(seed: 1),
            onFailure: { Issue.record("the tree failed: \($0)") })
        defer { tree.close() }
        var batch = WriteBatch()
        for keyspace in [Keyspace.entries, .conversations, .accounts] {
            for row in rows.keyspaces[Int(keyspace.rawValue)] {
                batch.put(keyspace, key: row.key, value: row.value)
            }
        }
        tree.apply(batch)
        return try body(OfflineRows(tree, shards: ShardMap(dataShards: 1)))
    }

    /// Mends a conversation, and takes its rows back, but not its entries.
    mutating func mend(_ conversation: ConversationID) throws {
        let before = self
        try before.offline { mended in
            var mending = ConversationMending(conversation, in: mended, atMs: before.nowMs)
            _ = try mending.run(isTouched: true, hasAllEntries: false, listers: [])
            let keys = before.rows.keyspaces[Int(Keyspace.conversations.rawValue)].map(\.key)
            for key in keys + [KeySchema.head(conversation)] {
                rows.put(.conversations, key, try mended.queries.view.get(.conversations, key))
            }
        }
        engine.forgetCaches()
    }
}

struct Stop: Error {}

/// An event as a value that can be compared.
struct Told: CustomStringConvertible {
    let event: Event
    init(_ event: Event) { self.event = event }
    var description: String {
        switch event {
        case .entry(let entry, let audience): "\(entry) \(audience.members)"
        case .mark(let conversation, let mark, let audience):
            "\(conversation) \(mark) \(audience?.members ?? [])"
        default: "\(event)"
        }
    }
}

/// Identifiers made of small numbers.
enum Make {
    static let names = Names(secret: [UInt8](repeating: 7, count: 32), key: [])

    /// User `number`, with the device of that number.
    static func account(_ number: UInt64, shownAs name: String = "Somebody") -> NewAccount {
        NewAccount(
            user: user(number), name: "user\(number)", displayName: name, credential: [1],
            device: device(number), deviceName: "phone")
    }
    static func user(_ number: UInt64) -> UserID {
        UserID(high: number &* 0x9E37_79B9_7F4A_7C15, low: number)
    }
    static func conversation(_ number: UInt64) -> ConversationID {
        ConversationID(high: number &* 0xC2B2_AE3D_27D4_EB4F, low: number)
    }
    static func cid(_ number: UInt64) -> ClientMessageID {
        ClientMessageID(high: 7, low: number)
    }
    static func device(_ number: UInt64) -> DeviceID { DeviceID(high: 9, low: number) }
    static func blob(_ number: UInt64) -> BlobID { BlobID(high: number << 50, low: number) }
    static func users(_ count: UInt64) -> [UserID] { (1...count).map(user) }
}

/// The code with which a question is refused, or nil.
func refusal<Value>(of question: () throws -> Value) throws -> ErrorCode? {
    do {
        _ = try question()
        return nil
    } catch let error as ServiceError {
        return error.code
    }
}

extension CommandResult {
    /// The code of a refusal, or nil.
    var code: ErrorCode? {
        guard case .refused(let error) = self else { return nil }
        return error.code
    }
}
