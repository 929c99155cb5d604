import ChatModel
import EncryptionCore
import Fuzz
import Testing

@testable import MagpieClient
@testable import MagpieEncryption

/// What the client makes of each lie that the design lists.
@Suite struct LyingServerTests {
    private let world: World
    private let ann, bob: TestDevice
    private let room = World.room

    init() async throws {
        let pair = try await Pair()
        (world, ann, bob) = (pair.world, pair.ann, pair.bob)
    }

    private func addCarl() async throws -> TestDevice {
        let carl = try await world.person(isMember: false)
        try await ann.keeper.add(carl.user, to: room)
        return carl
    }

    @Test("a member whom the server adds is asked about", arguments: [false, true])
    func addedMember(withKeyEpoch: Bool) async throws {
        let eve = try await world.person()
        if withKeyEpoch { try eve.forceKeyEpoch() }
        #expect(try await ann.asked() == [eve.user])
        #expect(try await ann.restarted().asked() == [eve.user])
    }

    @Test("a member whom the server hides gets no message", arguments: [false, true])
    func hiddenMember(isVouchedFor: Bool) async throws {
        let eve = try await world.person()
        try (isVouchedFor ? bob : eve).forceKeyEpoch()
        world.state.members.remove(eve.user)
        try await ann.send("three")
        #expect(try await eve.texts().last == "🔒")
    }

    @Test("a swapped identity is asked about, and what it signs is marked")
    func swappedIdentity() async throws {
        let fake = try bob.another()
        _ = try await fake.encryption.replaceKeys()
        try await fake.send("it is me")
        #expect(try await ann.asked() == [bob.user])
        #expect(try await ann.warnings() == [[], [], .otherKeys])
    }

    @Test("a key epoch that a swapped identity signs lets nobody in")
    func swappedSigner() async throws {
        let (genuine, fake) = (world.state.identities[bob.user], try bob.another())
        _ = try await fake.encryption.device.makeKeys(isFirst: false)
        let eve = try await world.person()
        try fake.forceKeyEpoch()
        world.state.identities[bob.user] = genuine
        #expect(try await ann.asked() == [eve.user])
    }

    @Test("an approval accepts the keys that its question showed, and no later ones")
    func swapAfterQuestion() async throws {
        _ = try await bob.encryption.replaceKeys()
        let questions = try await ann.keeper.questions(in: room)
        _ = try await bob.another().encryption.replaceKeys()
        try await ann.keeper.approve(questions)
        #expect(try await ann.asked() == [bob.user])
    }

    @Test("the safety number is that of the pin, whatever the server says now")
    func safetyNumber() async throws {
        let pinned = try await ann.encryption.contacts.safetyNumber(with: bob.user).digits
        _ = try await bob.encryption.replaceKeys()
        #expect(try await ann.encryption.contacts.safetyNumber(with: bob.user).digits == pinned)
    }

    @Test("a replayed key epoch is not written under")
    func replay() async throws {
        let first = world.state
        try await ann.keeper.remove(addCarl().user, from: room)
        world.state.keyEpochs = first.keyEpochs
        try await ann.send("three")
        #expect(world.state.keyEpochs.count == 2)
    }

    @Test("a skipped key epoch breaks the chain, so its new members are asked about")
    func skip() async throws {
        let carl = try await addCarl()
        try ann.forceKeyEpoch()
        world.state.keyEpochs.remove(at: 1)
        #expect(try await bob.asked() == [carl.user])
    }

    @Test("a removal that the server ignores holds, also through another member's key epoch")
    func ignoredRemoval() async throws {
        let carl = try await addCarl()
        world.state.ignoresRemovals = true
        try await ann.keeper.remove(carl.user, from: room)
        #expect(try await ann.asked() == [carl.user])
        try bob.forceKeyEpoch()
        #expect(try await ann.restarted().asked() == [carl.user])
    }

    @Test("an ignored removal holds on a device that had not heard of that member's coming")
    func ignoredRemovalOfNewcomer() async throws {
        try ann.forceKeyEpoch()
        let carl = try await addCarl()
        world.state.ignoresRemovals = true
        try await bob.keeper.remove(carl.user, from: room)
        #expect(try await bob.asked() == [carl.user])
    }

    @Test("a key epoch that the server keeps after a removal is renewed")
    func keptKeyEpoch() async throws {
        let carl = try await addCarl()
        try await bob.send("three")
        world.state.members.remove(carl.user)
        try await bob.send("four")
        #expect(try await carl.texts().suffix(2) == ["three", "🔒"])
    }

    @Test("a former member whom the server brings back is asked about")
    func returnedMember() async throws {
        let carl = try await addCarl()
        world.state.members.remove(carl.user)
        _ = try await ann.messages()
        world.state.members.insert(carl.user)
        #expect(try await ann.asked() == [carl.user])
    }

    @Test("where encryption is denied, nothing is sent until the user says so")
    func denial() async throws {
        world.change { ($0.keyEpochs, $0.entries) = ([], []) }
        let later = try bob.restarted()
        #expect(try await later.asked() == [])
        try await later.keeper.allowPlainText(in: room)
        try await later.send("plain")
        #expect(world.state.entries.map(\.said.text) == ["plain"])
    }

    @Test("a device that has only read an encrypted message writes no plain text either")
    func denialAfterReading() async throws {
        let locked = try bob.another()
        _ = try await locked.messages()
        world.change { ($0.keyEpochs, $0.entries) = ([], []) }
        #expect(await code { try await locked.restarted().send("secret") } == "locked")
    }

    @Test("an invalid record stops writing")
    func invalidRecord() async throws {
        try bob.forceKeyEpoch()
        world.change { $0.keyEpochs[1].bytes[$0.keyEpochs[1].bytes.count - 1] ^= 1 }
        #expect(await code { try await ann.send("secret") } == "conflict")
        #expect(try await ann.texts() == ["one", "two"])
    }

    @Test("a third member of a direct conversation stops writing")
    func crowdedDirect() async throws {
        _ = try await addCarl()
        world.state.kind = .direct
        #expect(await code { try await bob.send("secret") } == "conflict")
    }

    enum Change: CaseIterable { case sender, cid, conversation, bytes, signature }

    @Test(
        "a changed message shows no content, and spares its neighbour", arguments: Change.allCases)
    func changedMessage(change: Change) async throws {
        var entries = world.state.entries
        switch change {
        case .sender: entries[0].from = bob.user
        case .cid: entries[0].cid = ClientMessageID(high: 1, low: 1)
        case .bytes: entries[0].said.encrypted?[60] ^= 1
        case .signature: entries[0].said.encrypted?[188] ^= 1
        case .conversation:
            entries[0].conversation = ConversationID(high: 8, low: 8)
            let moved = try await bob.encryption.read([entries[0]]).compactMap { ChatMessage($0) }
            #expect(moved.map(\.warnings) == [.unverified])
            return
        }
        entries[0].said.text = "what the server wants"
        world.state.entries = entries
        #expect(try await bob.texts() == ["🔒", "two"])
        #expect(try await bob.warnings() == [.unverified, []])
    }

    @Test("plain text is marked, and a plain edit is no edit")
    func plainText() async throws {
        world.state.entries[0].said = MessageContent(text: "planted")
        #expect(try await bob.warnings() == [.notEncrypted, []])
        var edit = world.state.entries[1]
        edit.body = .edit(target: 2, content: MessageContent(text: "planted"))
        #expect(try await ann.encryption.read([edit]).map(ChatEvent.init) == [.changed(by: edit)])
    }

    @Test("a repeated message is shown once")
    func repeatedMessage() async throws {
        var again = world.state.entries[0]
        again.seq = 3
        world.state.entries.append(again)
        #expect(try await bob.texts() == ["one", "two"])
        #expect(try await bob.encryption.read([again]).isEmpty)
    }

    @Test("a reply quotes no other message than its own")
    func movedOriginal() async throws {
        try await bob.send("yes", replyTo: 1)
        #expect(try await ann.messages().last?.replyTo == 1)
        world.change { ($0.entries[0].seq, $0.entries[1].seq) = (2, 1) }
        #expect(try await ann.restarted().messages().last?.replyTo == nil)
    }

    @Test("a device whose key backup was swapped stays locked")
    func swappedBackup() async throws {
        let eve = try await world.person(isMember: false)
        world.change { $0.identities[bob.user] = $0.identities[eve.user] }
        let fresh = try bob.another()
        #expect(await code { try await fresh.encryption.unlock(bob.phrase) } == "permission_denied")
        bob.reconnect()
        #expect(await code { try await bob.encryption.device.unlocked() } == "locked")
    }

    @Test("a server that shows earlier keys as the newest gets the device's own again")
    func earlierKeys() async throws {
        let (stolen, before) = (bob.phrase, world.state.identities[bob.user])
        let phrase = try await bob.encryption.replaceKeys()
        world.state.identities[bob.user] = before
        try await bob.encryption.unlock(stolen)
        #expect(bob.phrase == phrase)
        #expect(world.state.identities[bob.user]?[0].identity == bob.own.stored.identity)
    }
}
