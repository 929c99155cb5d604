import Bytes
import ChatModel
import EncryptionCore
import Fuzz
import Synchronization
import Testing

@testable import MagpieClient
@testable import MagpieEncryption

/// The rules of a device, beside a server that keeps its own.
@Suite struct HonestServerTests {
    private let room = World.room

    @Test("a second device is locked until it has the phrase, and sends no read marks")
    func secondDevice() async throws {
        let pair = try await Pair()
        let second = try pair.bob.another()
        #expect(try await second.warnings() == [.locked, .locked])
        #expect(second.encryption.lastReadable(in: room) == 0)
        #expect(await code { try await second.send("three") } == "locked")
        #expect(await code { try await second.encryption.unlock("no") } == "invalid_argument")
        #expect(
            await code { try await second.encryption.device.makeKeys(isFirst: true) } == "conflict")
        try await second.encryption.unlock(pair.bob.phrase)
        try await second.send("three")
        #expect(try await second.restarted().texts() == ["one", "two", "three"])
        #expect(try await second.warnings() == [[], [], []])
        #expect(second.encryption.lastReadable(in: room) == .max)
    }

    @Test("new keys lock other devices, renew at once, and their phrase opens all history")
    func replacedKeys() async throws {
        let pair = try await Pair()
        let (stolen, fresh) = (try pair.bob.another(), try pair.bob.another())
        try await stolen.encryption.unlock(pair.bob.phrase)
        let phrase = try await pair.bob.encryption.replaceKeys()
        #expect(pair.world.state.keyEpochs.count == 2)
        try await pair.ann.approveAll()
        try await pair.ann.send("three")
        #expect(try await stolen.texts() == ["one", "two", "🔒"])
        #expect(await code { try await stolen.send("four") } == "locked")
        try await fresh.encryption.unlock(phrase)
        #expect(try await fresh.texts() == ["one", "two", "three"])
    }

    @Test("keys that were stored and not posted are posted and renewed at the next start")
    func crashWhileReplacing() async throws {
        let pair = try await Pair()
        pair.world.state.refusal = ServiceError(.unavailable, "gone")
        #expect(await code { try await pair.bob.encryption.replaceKeys() } == "unavailable")
        pair.world.state.refusal = nil
        let later = try pair.bob.restarted()
        await later.encryption.finishRenewals()
        let newest = pair.world.state.keyEpochs.last?.record
        #expect(newest?.number == 2 && newest?.signer.identity == later.own.keys.identity)
        #expect(try !later.restarted().encryption.memory.read(\.owesRenewals))
    }

    @Test("what the server refuses leaves the keys, and a plain conversation, as they were")
    func refusals() async throws {
        let world = World()
        let ann = try await world.person()
        let phrase = ann.phrase
        world.state.refusal = ServiceError(.permissionDenied, "off")
        #expect(await code { try await ann.encryption.replaceKeys() } == "permission_denied")
        #expect(await code { try await ann.keeper.encrypt(room, for: nil) } == "permission_denied")
        #expect(try ann.restarted().phrase == phrase)
        try await ann.send("plain")
    }

    @Test("encryption is not turned on for a member whom the program did not name")
    func unnamedMember() async throws {
        let world = World()
        let (ann, _) = (try await world.person(), try await world.person())
        #expect(await code { try await ann.keeper.encrypt(room, for: []) } == "conflict")
        #expect(world.state.keyEpochs.isEmpty)
    }

    @Test("keys are shared only with a verified pin, and only those that its person had")
    func sharing() async throws {
        let pair = try await Pair()
        let (contacts, carl) = (
            pair.ann.encryption.contacts, try await pair.world.person(isMember: false)
        )
        try await pair.ann.keeper.add(carl.user, to: room)
        try await pair.ann.send("three")
        let old = try await carl.encryption.contacts.safetyNumber(with: pair.ann.user).digits
        try await contacts.verify(carl.user, safetyNumber: old)
        let anew = try carl.another()
        _ = try await anew.encryption.replaceKeys()
        try await pair.ann.approveAll()
        #expect(try await anew.warnings().last == .locked)
        #expect(
            await code { try await contacts.shareKeys(with: carl.user, in: room) }
                == "permission_denied")
        #expect(
            await code { try await contacts.verify(carl.user, safetyNumber: old) } == "conflict")
        let number = try await anew.encryption.contacts.safetyNumber(with: pair.ann.user).digits
        try await contacts.verify(carl.user, safetyNumber: number)
        #expect(try await contacts.shareKeys(with: carl.user, in: room) == 2)
        #expect(try await anew.texts() == ["🔒", "🔒", "three"])
    }

    @Test("members hear who was let in, and see who has gone or wrote long ago")
    func marks() async throws {
        let pair = try await Pair()
        let carl = try await pair.world.person(isMember: false)
        try await pair.ann.keeper.add(carl.user, to: room)
        try await carl.send("three")
        #expect(try await pair.bob.warnings() == [[], [], []])
        let admission = await pair.bob.encryption.surveyor.admissions.stream.first { _ in true }
        #expect(admission?.user == "\(carl.user)" && admission?.admittedBy == "\(pair.ann.user)")
        try await pair.ann.keeper.remove(carl.user, from: room)
        pair.world.state.entries[1].atMs += 24 * 3_600_000 + 1
        #expect(try await pair.bob.warnings() == [[], .late, .notAMemberNow])
        try await carl.keeper.review(room)
        try await pair.ann.edit(1, to: "uno")
        #expect(try await carl.warnings().first == .changedWhileAway)
    }

    @Test("somebody who came while the user was away is not called an intruder")
    func joinedWhileAway() async throws {
        let pair = try await Pair()
        let carl = try await pair.world.person(isMember: false)
        try await pair.ann.keeper.remove(pair.bob.user, from: room)
        for user in [carl.user, pair.bob.user] { try await pair.ann.keeper.add(user, to: room) }
        let eve = try await pair.world.person()
        try eve.forceKeyEpoch()
        let questions = try await pair.bob.keeper.questions(in: room)
        #expect(Set(questions.map(\.member.user)) == [carl.user, eve.user])
        #expect(questions.filter(\.hasJoinedWhileAway).map(\.member.user) == [carl.user])
    }

    @Test(
        "an edit keeps the reply and the files, of which only those that the server kept are shown")
    func edits() async throws {
        let pair = try await Pair()
        let upload = ChatFile(
            reference: MediaReference(blob: BlobID(high: 1, low: 1), name: "a.png"))
        #expect(throws: ChatError.self) { try pair.bob.encryption.check([upload], for: room) }
        let seq = try await pair.bob.send("thre", replyTo: 1, files: [upload])
        let outer = pair.world.state.entries[2].said
        #expect(outer.replyTo == nil && outer.mentions == [pair.ann.user])
        #expect(outer.media == [MediaReference(blob: BlobID(high: 7, low: 7), name: "")])
        try await pair.bob.restarted().edit(seq, to: "three")
        let events = try await pair.ann.encryption.read([pair.world.state.entries[3]]).map(
            ChatEvent.init)
        #expect(events == [.edited(conversation: "\(room)", seq: seq, text: "three")])
        let message = try #require(await pair.ann.messages().last)
        #expect(message.text == "three" && message.replyTo == 1)
        #expect(message.files.map(\.name) == ["a.png"])
        pair.world.state.entries[2].said.media = []
        #expect(try await pair.ann.messages().last?.files == [])
    }

    @Test("a send that meets new encryption or a stale key epoch is prepared again")
    func secondTries() async throws {
        let world = World()
        let (ann, bob) = (try await world.person(), try await world.person())
        try await bob.send("plain")
        try await ann.keeper.encrypt(room, for: nil)
        try await bob.send("one", looksAnew: false)
        world.state.isStale = true
        try await bob.send("two", looksAnew: false)
        #expect(world.state.keyEpochs.count == 2)
        #expect(try await ann.texts() == ["plain", "one", "two"])
        #expect(try await ann.warnings() == [.notEncrypted, [], []])
        #expect(await code { try await bob.edit(1, to: "late") } == "permission_denied")
    }

    @Test("after a restore to before everything, the keys return and encryption begins again")
    func restore() async throws {
        let pair = try await Pair()
        pair.world.change { ($0.identities, $0.keyEpochs, $0.entries) = ([:], [], []) }
        for device in [pair.ann, pair.bob] {
            device.reconnect()
            await device.encryption.finishRenewals()
        }
        try await pair.ann.keeper.encrypt(room, for: nil)
        try await pair.bob.send("again")
        #expect(try await pair.ann.texts() == ["again"])
    }

    @Test("nothing is written while the memory cannot be saved")
    func fullStore() async throws {
        let pair = try await Pair()
        let second = try pair.bob.another()
        try await second.encryption.unlock(pair.bob.phrase)
        second.store.isFull.store(true, ordering: .relaxed)
        #expect(try await second.texts() == ["one", "two"])
        #expect(await code { try await second.send("three") } == "read_only")
        second.store.isFull.store(false, ordering: .relaxed)
        try await second.send("three")
    }

    @Test("a record of the memory with any changed byte, or under another key, is refused")
    func damagedMemory() async throws {
        let records = try await Pair().ann.store.open()
        #expect(records.count == 4)
        for (key, record) in records {
            for index in record.indices {
                var changed = record
                changed[index] ^= 1
                #expect(throws: ServiceError.self) { try Memories.all(in: [key: changed]) }
            }
            let other = "\(UserID(high: 1, low: 1))" + key.dropFirst(36)
            #expect(throws: ServiceError.self) { try Memories.all(in: [other: record]) }
        }
    }

    @Test(
        "through random changes and crashes, each reads what was written to them",
        arguments: UInt64(0)..<4)
    func randomRun(seed: UInt64) async throws {
        var random = SplitMix64(seed: seed)
        let pair = try await Pair(seed: seed)
        let world = pair.world
        var devices = [pair.ann, pair.bob]
        for _ in 0..<2 { devices.append(try await world.person(isMember: false)) }
        var expected = [pair.ann.user: ["one", "two"], pair.bob.user: ["one", "two"]]
        for step in 0..<40 {
            let present = devices.indices.filter { world.state.members.contains(devices[$0].user) }
            let index = try #require(present.randomElement(using: &random))
            let (actor, other) = (
                devices[index], try #require(devices.randomElement(using: &random))
            )
            actor.reconnect()
            switch random.next() % 10 {
            case 0, 1: try await actor.keeper.add(other.user, to: room)
            case 2 where present.count > 1: try await actor.keeper.remove(other.user, from: room)
            case 3: WorldServer(world: world, user: actor.user).add(other.user, to: room)
            case 4: _ = try await actor.encryption.replaceKeys()
            case 5: devices[index] = try actor.restarted()
            default:
                try await actor.approveAll()
                try await actor.send("\(step)")
                for user in world.state.members { expected[user, default: []].append("\(step)") }
            }
        }
        for device in devices {
            #expect(try await device.texts().filter { $0 != "🔒" } == expected[device.user] ?? [])
        }
    }
}
