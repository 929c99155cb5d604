import ChatModel
import EncryptionCore
import Testing

@testable import MagpieClient
@testable import MagpieEncryption

/// Keys that were replaced open nothing new, also after a restore that knows nothing of that.
@Suite struct ReplacedKeysTests {
    private let world: World
    private let ann, bob: TestDevice
    private let backup: World.State
    private let room = World.room

    init() async throws {
        let pair = try await Pair()
        (world, ann, bob, backup) = (pair.world, pair.ann, pair.bob, pair.world.state)
    }

    /// Bob replaces his keys on a new device, without his phrase.
    private func losePhrase() async throws -> TestDevice {
        let anew = try bob.another()
        _ = try await anew.encryption.replaceKeys()
        return anew
    }

    @Test("a connected writer asks, although the owner of the new keys could not renew")
    func withoutRenewal() async throws {
        try await ann.send("three")
        _ = try await bob.another().encryption.device.makeKeys(isFirst: false)
        #expect(await code { try await ann.send("four", looksAnew: false) } == "needs_approval")
    }

    @Test(
        "keys that come back are refused, whether or not the new ones were approved",
        arguments: [false, true])
    func comeBack(isApproved: Bool) async throws {
        let anew = try await losePhrase()
        #expect(try await ann.asked() == [bob.user])
        if isApproved { try await ann.approveAll() }
        world.state = backup
        let later = try ann.restarted()
        #expect(await code { try await later.approveAll() } == "conflict")
        #expect(try await later.asked() == [bob.user])

        anew.reconnect()
        await anew.encryption.finishRenewals()
        try await later.approveAll()
        try await later.send("three")
        #expect(try await bob.texts().last == "🔒")
        #expect(try await anew.texts().last == "three")
    }

    @Test("the safety number that their owner tells lets keys count again")
    func vouchedFor() async throws {
        _ = try await losePhrase()
        try await ann.approveAll()
        world.state = backup
        let question = try #require(await ann.keeper.questions(in: room).first)
        #expect(question.hasReplacedKeys && question.hasNewKeys)
        #expect(
            await code { try await ann.keeper.approve(question, safetyNumber: "1") } == "conflict")
        let told = try await bob.encryption.contacts.safetyNumber(with: ann.user).digits
        try await ann.keeper.approve(question, safetyNumber: told)
        try await ann.send("three")
        #expect(try await bob.texts().last == "three")
    }

    @Test("a new device knows replaced keys from the key epochs")
    func knownFromKeyEpochs() async throws {
        _ = try await losePhrase()
        let second = try ann.another()
        try await second.encryption.unlock(ann.phrase)
        try await second.send("three")
        world.state = backup
        #expect(await code { try await second.approveAll() } == "conflict")
    }

    @Test("a conversation is not newly encrypted for keys that came back")
    func newConversation() async throws {
        world.state.keyEpochs = []
        let second = try ann.another()
        try await second.encryption.unlock(ann.phrase)
        _ = try await second.encryption.contacts.safetyNumber(with: bob.user)
        _ = try await losePhrase()
        #expect(try await second.keeper.questions(in: room).count == 1)
        world.state.identities = backup.identities
        #expect(await code { try await second.keeper.encrypt(room, for: nil) } == "needs_approval")
    }

    @Test("a device whose keys were replaced stays locked when they come back")
    func ownKeys() async throws {
        _ = try await losePhrase()
        _ = try await bob.messages()
        world.state = backup
        let later = try bob.restarted()
        #expect(await code { try await later.send("three") } == "locked")
        #expect(await code { try await later.encryption.unlock(bob.phrase) } == "locked")
        _ = try await later.encryption.replaceKeys()
        try await later.send("three")
    }

    @Test("a device that replaced a lost phrase posts its keys again", arguments: [false, true])
    func lostPhrase(turnsUp: Bool) async throws {
        let anew = try await losePhrase().restarted()
        let phrase = anew.phrase
        world.state = backup
        if turnsUp { try await anew.encryption.unlock(bob.phrase) }
        try await anew.send("three")
        try await bob.another().encryption.unlock(phrase)
        #expect(try await bob.texts().last == "🔒")
    }

    @Test("no key is shared with verified keys that were replaced since")
    func sharing() async throws {
        let contacts = ann.encryption.contacts
        let number = try await contacts.safetyNumber(with: bob.user).digits
        try await contacts.verify(bob.user, safetyNumber: number)
        try await losePhrase().send("three")
        #expect(
            await code { try await contacts.shareKeys(with: bob.user, in: room) }
                == "permission_denied")
        #expect(try await bob.texts().last == "🔒")
    }

    @Test("a read mark stops before an unread message that is locked, until that opens")
    func readMark() async throws {
        world.state.read = 1
        try await ann.send("three")
        let anew = try await losePhrase()
        #expect(try await anew.warnings() == [.locked, .locked, .locked])
        #expect(anew.encryption.lastReadable(in: room) == 1)
        anew.encryption.hear(.mark(room, MarkView(user: bob.user, delivered: 2, read: 2)))
        #expect(anew.encryption.lastReadable(in: room) == 2)
        try await anew.encryption.unlock(bob.phrase)
        #expect(try await anew.texts() == ["one", "two", "three"])
        #expect(anew.encryption.lastReadable(in: room) == .max)
    }
}
