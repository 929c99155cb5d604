import Bytes
import ChatModel
import Testing

@testable import ChatEngine
@testable import NodeCore
@testable import ShardStore

@Suite struct SourceFrameTests {
    private static func id<Kind>(_ number: UInt64) -> Identifier<Kind> {
        Identifier(high: number, low: number)
    }

    private static func entry(_ body: EntryBody) -> Entry {
        Entry(conversation: id(9), seq: 7, m: 3, cid: id(8), from: id(1), atMs: 300, body: body)
    }

    /// The second member may not read what came before entry 5.
    private static let audience = Audience(
        ascending: [id(1), id(2), id(3)],
        reaches: [.all, .init(first: 5, earlier: Stretches()), .all])
    private static let edit = Event.entry(
        entry(.edit(target: 4, content: MessageContent(text: "new"))), audience: audience)

    /// Any bytes are refused, or read as something that is written and read back the same.
    private func mutate<Value: Portable>(_ value: Value) throws {
        #expect(try Value(unpacking: value.packed).packed == value.packed)
        var (random, refused) = (SplitMix64(seed: 47), 0)
        for _ in 0..<3_000 {
            var bytes = value.packed
            bytes[Int.random(in: bytes.indices, using: &random)] = .random(
                in: 0...255, using: &random)
            if Int.random(in: 0..<4, using: &random) == 0 {
                bytes.removeLast(.random(in: bytes.indices, using: &random))
            }
            if let read = try? Value(unpacking: bytes) {
                #expect(try Value(unpacking: read.packed).packed == read.packed)
            } else {
                refused += 1
            }
        }
        #expect((100..<2_900).contains(refused))
    }

    @Test("Damaged frames to a source never trap")
    func toSource() throws {
        let shards = [ShardVersion(2, in: ShardMap(dataShards: 4))]
        let wanted = WantedRows(keyspace: .entries, lower: [1], upper: [2], bytesMax: 9)
        try mutate(
            SourceFrame<NoteToSource>(
                link: 1, number: 2,
                notes: [
                    .subscribe(2, after: 300), .unsubscribe(2),
                    .users([Self.id(1)], areOnline: true), .command(number: 1, .last, [1, 2]),
                    .release(read: 4),
                    .request(
                        number: 2, read: 4, asker: nil,
                        SourceRequest(shards: shards, body: .rows([wanted], isFirst: true))),
                    .request(
                        number: 3, read: 4, asker: Self.id(1),
                        SourceRequest(shards: shards, body: .question(.list, [5]))),
                ]))
    }

    @Test("Damaged frames from a source never trap")
    func fromSource() throws {
        let (user, id): (UserID, ConversationID) = (Self.id(1), Self.id(9))
        let events: [Event] = [
            Self.edit, .entries(id, 2...9, audience: Self.audience),
            .mark(id, MarkView(user: user, delivered: 2, read: 1), audience: nil),
            .listed(user: user, id, head: 3), .own(user: user, id, OwnSettings()),
            .relation(user: user, RelationView(user: user, state: .friends, isBlocked: true)),
        ]
        let sent = Sent(
            conversation: id, seq: 1, m: 1, atMs: 2, cid: Self.id(8), isDuplicate: false)
        try mutate(
            SourceFrame<NoteFromSource>(
                link: 1, number: 2,
                notes: [
                    .subscribed(2, hasGap: true), .unsubscribed(2),
                    .applied(AppliedEntry(shard: 2, events: events)),
                    .typing(id, user, Self.audience),
                    .result(number: 1, .success(.sent(sent))),
                    .result(number: 2, .failure(.slotMoved)), .reply(number: 3, .success([1])),
                ]))
    }

    @Test("Damaged reports of holdings never trap")
    func holdings() throws {
        let lead = HoldingReport.Lead(term: 2, commitIndex: 300, voters: [7], members: [7, 9])
        try mutate(
            HoldingReport(
                epoch: 3, wantsReports: true,
                splits: [Split(parent: 1, child: 5, slot: .last, turn: 4)],
                items: [.init(shard: 1, name: 7, isLocal: true, lead: lead)]))
    }

    @Test("An edit goes only to nodes with members, and still hides its text from newcomers")
    func narrowing() throws {
        #expect(Self.edit.narrowed(to: [Self.id(4)], smallGroupMembers: 10) == nil)
        let narrow = try #require(
            Self.edit.narrowed(to: [Self.id(2), Self.id(3), Self.id(4)], smallGroupMembers: 10))
        let heard = try AppliedEntry(unpacking: AppliedEntry(shard: 1, events: [narrow]).packed)
        guard case .entry(_, let audience)? = heard.events.first else { throw ServiceError.notHeld }
        #expect(audience.split(at: 4).readers == [Self.id(3)])
        #expect(audience.split(at: 4).others == [Self.id(2)])
    }

    @Test("Commands gather behind two batches of their shard, and a new shard overtakes none")
    func gathering() {
        var gathering = CommandGathering()
        func send(_ number: UInt64, to shard: ShardID, answered: UInt64 = 0) -> [UInt64] {
            gathering.add(number, bytes: 1, for: shard)
            return gathering.takeDue { $0 <= answered }
        }
        #expect((1...4).map { send($0, to: 1) } == [[1], [2], [], []])
        #expect(send(5, to: 1, answered: 1) == [3, 4, 5])
        #expect(send(6, to: 1).isEmpty)
        #expect(send(7, to: 2) == [6, 7])
        #expect(send(8, to: 1).isEmpty)
        #expect(send(9, to: 2) == [9])
    }

    @Test("A backlog replays what it has whole, and says when it has not")
    func backlog() {
        var backlog = EventBacklog(behind: AppliedEntry(shard: 1, index: 4))
        for second in 5...8 {
            backlog.append(
                AppliedEntry(shard: 1, index: UInt64(second)), commandBytes: 1_000, second: second)
        }
        #expect(backlog.entries(after: 3) == nil)
        #expect(backlog.entries(after: 4)?.map(\.index) == [5, 6, 7, 8])
        backlog.trim(before: 7, bytesMax: .max)
        #expect(backlog.entries(after: 5) == nil)
        #expect(backlog.entries(after: 6)?.map(\.index) == [7, 8])
        backlog.trim(before: 0, bytesMax: 2_000)
        #expect(backlog.entries(after: 6) == nil)
        #expect(backlog.entries(after: 9)?.isEmpty == true)
    }
}
