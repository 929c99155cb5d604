import ChatEngine
import ChatModel
import Fuzz
import Testing

/// Identities, key epochs and shared keys. ``ChatEngineModelTests`` has most of the refusals.
@Suite struct KeyEpochTests {
    private let ann = Make.user(1)
    private let bob = Make.user(2)
    private let carl = Make.user(3)
    private var world: World
    private let group: ConversationID

    init() throws {
        world = try World(accounts: 3)
        group = try world.group([ann, bob])
    }

    private func identity(_ version: UInt32) -> OwnIdentity {
        OwnIdentity(
            version: version, identity: Samples.identity(UInt8(version)).bytes,
            backup: Array("backup \(version)".utf8))
    }

    private func numbers(for user: UserID, after: UInt32 = 0) throws -> (all: [UInt32], more: Bool)
    {
        let page = try #require(
            try world.ask.encryption.keyEpochs(of: group, asker: user, after: after))
        return (page.keyEpochs.compactMap { KeyEpochRecord($0.record)?.number }, page.hasMore)
    }

    @Test mutating func anAccountKeepsTwentyIdentitiesUntilItIsDeleted() throws {
        for version in 1...21 as ClosedRange<UInt32> {
            #expect(try world.run(.encryption(.addIdentity(bob, identity(version)))) == .done)
        }
        #expect(try world.ask.encryption.identities(of: bob) == (2...21).reversed().map(identity))
        #expect(try world.run(.encryption(.addIdentity(bob, identity(20)))) == .done)
        #expect(try world.run(.encryption(.addIdentity(bob, identity(23)))).code == .conflict)
        #expect(try world.ask.encryption.identity(of: bob) == identity(21).identity)
        try world.change(bob, .delete(erasesMessages: false))
        #expect(try world.ask.encryption.identity(of: bob) == nil && !world.holds("backup".utf8))
    }

    @Test mutating func nothingOfEncryptionIsAppliedBeforeLevel3() throws {
        var older = World()
        older.level = .second
        let group = try older.group([ann, bob])
        let refused = CommandResult.refused(.olderNodes)
        #expect(try older.run(older.keyEpoch(in: group, by: ann)) == refused)
        #expect(try older.run(.encryption(.addIdentity(ann, identity(1)))) == refused)
        #expect(try older.change(.send(.encrypted(under: 1)), by: ann, in: group) == refused)
    }

    @Test mutating func aRepeatOfTheNewestRecordChangesNothingAndOfAnEarlierOneIsStale() throws {
        let first = try world.keyEpoch(in: group, by: ann)
        try world.run(first)
        #expect(world.told.map(\.entry.body) == [.encryption(.init(keyEpoch: 1))])
        #expect(try world.run(first) == .done && world.told.isEmpty)
        try world.renew(group, by: bob)
        #expect(try world.run(first).code == .staleKeyEpoch)
    }

    @Test mutating func aRecordMustListThePresentIdentities() throws {
        let record = Samples.record(
            group, number: 1, after: KeyEpochRecord.noHash, by: ann, for: [ann, bob])
        func code(_ world: World) throws -> ErrorCode? {
            try refusal { try world.ask.encryption.isNew(record, hash: Samples.hash(1)) }
        }
        try world.run(.encryption(.addIdentity(ann, identity(1))))
        #expect(try code(world) == .staleKeyEpoch)
        try world.run(.encryption(.addIdentity(bob, identity(1))))
        #expect(try code(world) == nil)
        try world.run(.encryption(.addIdentity(bob, identity(2))))
        #expect(try code(world) == .staleKeyEpoch)
    }

    @Test mutating func anEncryptedGroupHasAtMostAHundredMembers() throws {
        let users = Make.users(101)
        let large = try world.group(users, number: 7)
        let hundred = Array(users.prefix(100))
        #expect(try world.run(world.keyEpoch(in: large, by: ann, for: hundred)).code == .conflict)
        try world.run(
            .conversation(
                .changeMembers(conversation: large, by: ann, users: [users[100]], role: nil)))
        try world.renew(large, by: ann)
        let back = Command.encryption(.addMember(large, by: ann, user: users[100], .member))
        #expect(try world.run(back).code == .conflict)
        try world.run(
            .conversation(.changeMembers(conversation: large, by: bob, users: [bob], role: nil)))
        #expect(try world.run(back) == .done)
    }

    @Test mutating func aDeletedAccountLeavesAndMakesTheKeyEpochStale() throws {
        try world.renew(group, by: ann)
        try world.workOff()
        try world.change(bob, .delete(erasesMessages: false))
        try world.doChores(of: bob)
        let old = try world.change(.send(.encrypted(under: 1)), by: ann, in: group)
        #expect(old.code == .staleKeyEpoch)
        try world.renew(group, by: ann)
        #expect(try world.change(.send(.encrypted(under: 2)), by: ann, in: group).code == nil)
    }

    @Test mutating func pagesHaveWhatListsTheAskerAndForMembersTheNewest() throws {
        for _ in 1...25 { try world.renew(group, by: ann) }
        #expect(try numbers(for: bob) == (Array(1...25), false))
        try world.run(
            .conversation(.changeMembers(conversation: group, by: ann, users: [bob], role: nil)))
        try world.renew(group, by: ann)
        #expect(try numbers(for: ann) == (Array(1...25), true))
        #expect(try numbers(for: ann, after: 25) == ([26], false))
        #expect(try numbers(for: ann, after: .max) == ([], false))
        #expect(try numbers(for: bob) == (Array(1...25), false))
        #expect(try world.ask.conversation(group, asker: bob)?.keyEpoch == 25)
        #expect(try world.ask.encryption.keyEpochs(of: group, asker: carl, after: 0) == nil)
        try world.run(.encryption(.addMember(group, by: ann, user: bob, .member)))
        #expect(try numbers(for: bob) == (Array(1...25), true))
        let newest = try world.ask.encryption.keyEpochs(of: group, asker: bob, after: 25)
        #expect(newest?.keyEpochs.map(\.keys) == [[]])
    }

    @Test mutating func aSharedKeyReplacesOnlyThatOfItsGiver() throws {
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: ann, users: [carl], role: .member)))
        try world.renew(group, by: ann)
        for (giver, key) in [(ann, 7), (carl, 8), (ann, 9)] as [(UserID, UInt8)] {
            let shared = SharedKeys(user: bob, keys: [.init(keyEpoch: 1, key: [key])])
            try world.run(.encryption(.shareKeys(group, by: giver, shared)))
            #expect(
                world.told.map(\.entry.body) == [.encryption(.init(keyEpoch: 1, sharedWith: bob))])
        }
        let page = try world.ask.encryption.keyEpochs(of: group, asker: bob, after: 0)
        #expect(page?.keyEpochs.first?.keys == [[1] + bob.bytes, [9], [8]])
    }
}
