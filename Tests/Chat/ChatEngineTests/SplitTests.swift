import Bytes
import ChatModel
import LSMTree
import Testing

@testable import ChatEngine

/// Rows whose shards are split, beside rows whose shard never is.
@Suite struct SplitTests {
    private struct Rows {
        var rows = MemoryRows()
        var map = ShardMap(dataShards: 1)
        var nowMs: Milliseconds = 1_000_000
        var level = ShardLevel.newest

        var ask: ChatQueries<MemoryRows> { ChatQueries(rows, shards: map) }

        @discardableResult
        mutating func run(_ command: Command, in shard: UInt32? = nil) throws -> CommandResult {
            var engine = ChatEngine(
                shard: UInt16(shard ?? (map.shard(of: command))), in: map)
            let applied = try engine.apply(
                CommandBatch(stampMs: nowMs, level: level, [command]),
                view: OwnRows(rows, of: UInt32(engine.shard), in: map))
            rows.apply(applied.batch)
            map = try map.read(in: rows)
            return applied.results[0]
        }

        /// A split at a shard's first slot is one by kind.
        mutating func reserve(at slot: Slot) throws {
            let parent = map.shard(of: slot)
            let split = Split(
                parent: parent, child: map.nextShard, slot: slot,
                isByKind: slot == map.slots(of: parent)?.lowerBound)
            #expect(try run(.cluster(.split(.reserve, split))) == .done)
        }

        mutating func step() throws -> Split.Step? {
            guard let (step, split) = try ask.cluster.nextSplitStep() else { return nil }
            try #require(try run(.cluster(.split(step, split))) == .done)
            return step
        }

        mutating func split(at slot: UInt16) throws {
            try reserve(at: Slot(rawValue: slot))
            while try step() != nil {}
        }

        /// The rows of all shard tables, without the numbers of their shards.
        func tables() throws -> [[UInt8]] {
            var found: [[UInt8]] = []
            try rows.scan(.meta, from: [], to: [0xFF], isReversed: false) { key, value in
                if ShardTable.followsSlot([UInt8](key)) {
                    found.append(Array(key.dropFirst(18)) + value)
                }
                return true
            }
            return found.sorted { $0.lexicographicallyPrecedes($1) }
        }
    }

    /// The rows of the meta shard and of one other.
    private struct MetaAndShard: RowView {
        let rows: Rows
        let shard: UInt32

        private func view(_ key: [UInt8]) -> OwnRows {
            let isMeta = key.starts(with: KeySchema.bounds(shard: 0).lower)
            return OwnRows(rows.rows, of: isMeta ? 0 : shard, in: rows.map)
        }

        func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
            try view(key).get(keyspace, key)
        }

        func scan(
            _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
            _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) throws -> Bool
        ) throws {
            try view(lower).scan(keyspace, from: lower, to: upper, isReversed: isReversed, body)
        }
    }

    private static func command(_ random: inout SplitMix64) -> Command {
        let (number, owner) = (1 + random.next() % 40, Make.user(1))
        let (user, group) = (Make.user(2 + random.next() % 6), Make.conversation(number))
        let blob = Make.blob(number * 400)
        let commands: [Command] = [
            .user(
                .updateProfile(
                    user: Make.user(number),
                    change: ProfileChange(displayName: "Name \(random.next() % 9)"))),
            .conversation(
                .createGroup(
                    NewGroup(conversation: group, creator: owner, members: [user], title: "a b"))),
            .conversation(
                .changeMembers(conversation: group, by: owner, users: [user], role: .member)),
            .retention(group, .exempt(random.next() % 2 == 0)),
            .program(.addWebhook(group, Make.user(900 + number), by: nil)),
            .people(
                .relate(
                    pair: Make.conversation(100 + number), by: owner, peer: Make.user(1 + number),
                    .block(random.next() % 2 == 0))),
            .blob(
                .registerBlob(
                    BlobRecord(blob: blob, contentHash: [], uploader: owner, type: "", size: number)
                )),
            .blob(.setFate(blob, BlobFate(step: 2, .deleted))),
        ]
        return commands[Int(random.next() % UInt64(commands.count))]
    }

    @Test(
        "Tables, lists, usage and old positions are as without splits, at every step",
        arguments: 1...2 as ClosedRange<UInt64>)
    func likeUnsplit(seed: UInt64) throws {
        let map = try compare(splitAt: [8_000, 12_000, 3_000].map { Slot(rawValue: $0) }, seed)
        #expect(map.dataShards == [1, 4, 2, 3])
    }

    @Test("They are also when accounts get a shard of their own, and both kinds are split again")
    func byKindLikeUnsplit() throws {
        let slots = [
            Slot(rawValue: 0), Slot(rawValue: 5_000, of: .accounts), Slot(rawValue: 9_000),
        ]
        let map = try compare(splitAt: slots, 3)
        #expect(map.owners(of: .conversations) == [1, 4] && map.owners(of: .accounts) == [2, 3])
    }

    private func compare(splitAt slots: [Slot], _ seed: UInt64) throws -> ShardMap {
        var (plain, random) = (Rows(), SplitMix64(seed: seed))
        for number in 1...220 as ClosedRange<UInt64> {
            try plain.run(.user(.createAccount(Make.account(number, shownAs: "a b c d e f g h"))))
        }
        var (split, moves, owner) = (plain, 0, Make.user(1))
        var positions: [(FeedPosition, FeedPosition)] = []
        for slot in slots {
            try split.reserve(at: slot)
            while let step = try split.step() {
                if step == .moveRows { moves += 1 }
                positions.append(
                    (
                        try plain.ask.feeds.feedPosition(),
                        FeedPosition(token: try split.ask.feeds.feedPosition().token)
                    ))
                for _ in 0..<30 {
                    let command = Self.command(&random)
                    try #require(try split.run(command) == plain.run(command))
                }
                try #require(try split.tables() == plain.tables())
                let listing = Listing(limit: 200)
                #expect(try split.ask.accounts(listing).items == plain.ask.accounts(listing).items)
                #expect(try split.ask.blobs.usage(of: owner) == plain.ask.blobs.usage(of: owner))
                #expect(
                    try split.ask.list.conversations(of: owner).items
                        == plain.ask.list.conversations(of: owner).items)
                for (old, new) in positions {
                    #expect(
                        try split.ask.feeds.changes(for: owner, since: new).changed
                            == plain.ask.feeds.changes(for: owner, since: old).changed)
                }
            }
            #expect(try split.ask.cluster.misplacedTableRow() == nil)
        }
        #expect(moves > 4)
        #expect(try ShardMap(of: split.rows, presentShards: 4) == split.map)
        return split.map
    }

    @Test("Questions about accounts need no shard of conversations, and the parent has none left")
    func accountsApart() throws {
        var (rows, ann) = (Rows(), Make.user(1))
        try rows.run(.user(.createAccount(Make.account(1))))
        try rows.run(.user(.updateProfile(user: ann, change: ProfileChange(displayName: "Ann"))))
        try rows.split(at: 0)
        try rows.split(at: Slot.last.rawValue)
        #expect(try rows.run(.user(.createAccount(Make.account(2))), in: 1) == .refused(.slotMoved))
        let accounts = ChatQueries(MetaAndShard(rows: rows, shard: 2), shards: rows.map)
        #expect(try accounts.accounts(Listing(query: "ann")).items.count == 1)
        #expect(try accounts.relations.changedProfiles(since: 0, limit: 1) == [ann])
        #expect(try accounts.programs.bots(Listing()).items.isEmpty)
        #expect(throws: TreeError.self) { try accounts.groups(Listing(), asker: ann) }
        #expect(throws: TreeError.self) { try accounts.change(of: Make.conversation(1)) }
        #expect(throws: TreeError.self) {
            try ChatQueries(OwnRows(rows.rows, of: 1, in: rows.map)).user(ann)
        }
    }

    @Test("After any splits, fitting or not, a key lies in the ranges of its slot's owner only")
    func oneOwner() throws {
        var (map, random) = (ShardMap(dataShards: 3), SplitMix64(seed: 47))
        for _ in 0..<60 {
            let parent = 1 + UInt32(random.next() % UInt64(map.dataShards.count))
            let first = try #require(map.slots(of: parent)).lowerBound
            let isByKind = random.next() % 4 == 0
            let number = first.rawValue + (isByKind ? 0 : UInt16(random.next() % 2_000))
            let split = Split(
                parent: parent, child: map.nextShard, slot: Slot(rawValue: number, of: first.kind),
                isByKind: isByKind, turn: 1)
            map = map.with(map.splits + [split])
        }
        #expect(map.splits.count < 60 && map.splits.contains { $0.slot.kind == .accounts })
        let ranges = map.all.flatMap { shard in map.ranges(of: shard).map { (shard, $0) } }
        let firsts = map.dataShards.compactMap { map.slots(of: $0)?.lowerBound }
        for edge in firsts + firsts.map(\.previous) {
            for (kind, keyspace) in [
                (Slot.Kind.accounts, Keyspace.feeds), (.conversations, .media),
            ] {
                let slot = Slot(rawValue: edge.rawValue, of: kind)
                let key = KeySchema.bounds(slots: slot...slot).lower
                let owners = ranges.filter { _, range in
                    range.lies(in: keyspace) && !key.lexicographicallyPrecedes(range.lower)
                        && key.lexicographicallyPrecedes(range.upper)
                }
                #expect(owners.map(\.0) == [map.shard(of: slot)])
                #expect(map.dataShards[map.place(of: slot)] == map.shard(of: slot))
            }
        }
    }

    @Test("A command that lands in the parent behind the split is refused")
    func behindSplit() throws {
        var rows = Rows()
        try rows.split(at: Make.user(1).slot.rawValue)
        #expect(try rows.run(.user(.createAccount(Make.account(1))), in: 1) == .refused(.slotMoved))
        #expect(try rows.run(.user(.createAccount(Make.account(1))), in: 2) == .done)
        let seen = [2, 1].map { LastSeenRow(user: Make.user($0), atMs: 5) }
        #expect(try rows.run(.user(.setLastSeenBatch(seen))).code == .conflict)
    }

    @Test("No shard writes the last seen of a user of its parent, child or sibling")
    func lastSeenAcrossSplits() throws {
        var rows = Rows()
        for slot: UInt16 in [12_000, 6_000] { try rows.split(at: slot) }
        let users = Make.users(6)
        try #require(Set(users.map { rows.map.shard(of: $0.slot) }) == [1, 2, 3])
        for pair in users.flatMap({ first in users.map { [first, $0] } }) {
            let owners = Set(pair.map { rows.map.shard(of: $0.slot) })
            let seen = pair.map { LastSeenRow(user: $0, atMs: 5) }
            let result = try rows.run(.user(.setLastSeenBatch(seen)))
            #expect(owners.count == 1 ? result == .done : result.code == .conflict)
        }
    }

    @Test("A step that comes early, late or before level 3 changes nothing")
    func strayedSteps() throws {
        var rows = Rows(level: .second)
        let split = Split(parent: 1, child: 2, slot: Slot(rawValue: 9))
        #expect(try rows.run(.cluster(.split(.reserve, split))) == .refused(.olderNodes))
        rows.level = .third
        for step in [.reserve, .begin, .moveRows] as [Split.Step] {
            #expect(try rows.run(.cluster(.split(.finish, split))).code == .conflict)
            #expect(try rows.run(.cluster(.split(step, split))) == .done)
        }
        #expect(try rows.step() == .finish)
        for step in Split.Step.allCases {
            #expect(try rows.run(.cluster(.split(step, split))).code == .conflict)
        }
    }

    @Test("A position means the same on nodes that applied two splits in different order")
    func twoOrders() {
        let first = Split(parent: 1, child: 3, slot: Slot(rawValue: 4_000), turn: 10)
        let second = Split(parent: 2, child: 4, slot: Slot(rawValue: 12_000), turn: 20)
        let both = ShardMap(dataShards: 2).with([first, second])
        var position = FeedPosition(turns: [9, 25])
        position.set(22, of: 4, in: both.with([second]))
        #expect(position.token == "9.p..m")
        #expect(FeedPosition(token: "9.p..m").turns(in: both) == [9, 9, 25, 22])
        #expect(FeedPosition(turns: [12, 19]).turns(in: both) == [12, 10, 19, 19])
        #expect(position.turns(in: both.with([first])) == nil)
    }

    @Test("A file whose due times omit the child is dated again")
    func dueTimes() throws {
        var rows = Rows()
        let record = BlobRecord(
            blob: Make.blob(1), contentHash: [], uploader: Make.user(1), type: "", size: 1)
        try rows.run(.blob(.registerBlob(record)))
        try rows.run(.blob(.setFate(record.blob, BlobFate(step: 2, .due([1])))))
        #expect(try rows.ask.blobs.verdicts(unsentMs: 0).map(\.fate.state) == [.deleted])
        try rows.split(at: 8_000)
        #expect(try rows.ask.blobs.verdicts(unsentMs: 0).map(\.fate.state) == [.due([])])
    }

    @Test("The median halves the weight, and there is none beside one huge conversation")
    func median() {
        let all = Slot(rawValue: 0)...Slot.last
        #expect(all.median { UInt64(min($0.upperBound.rawValue + 1, 1_000)) }?.rawValue == 500)
        #expect(
            all.median {
                UInt64($0.upperBound.rawValue) + ($0.contains(Slot(rawValue: 7_000)) ? 1 << 30 : 0)
            } == nil)
    }
}
