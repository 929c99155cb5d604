import ChatModel
import Routing
import Session
import Simulation
import Testing
import WireProtocol

@testable import ChatNode
@testable import NodeCore

/// What the node decides about end-to-end encryption before it proposes a command.
@Suite struct EncryptionTests {
    private func add(
        _ version: UInt8, by person: Identity, to world: SimulatedNode
    ) -> ServiceError? {
        let identity = KnownKeys.identity(version: version)
        return world.call {
            $0.routes.call(EncryptionCalls.addIdentity, identity, by: person, answer: $1)
        }?.error
    }

    /// For somebody who is alone in a conversation.
    private func keyEpoch(
        after newest: KeyEpoch? = nil, in room: ConversationID, by person: Identity
    ) -> KeyEpoch {
        let identity = KnownKeys.identity(version: 1).identity
        return KnownKeys.keyEpoch(
            after: newest.flatMap { KeyEpochRecord($0.record) }, in: room, by: person.user,
            for: [UserIdentity(user: person.user, identity: identity)])
    }

    private func post(
        _ keyEpoch: KeyEpoch, in room: ConversationID, by person: Identity, to world: SimulatedNode
    ) -> ErrorCode? {
        world.call {
            $0.routes.call(EncryptionCalls.beginKeyEpoch, (room, keyEpoch), by: person, answer: $1)
        }?
        .error?.code
    }

    @Test func anAccountTakesThreeIdentitiesADayEvenAcrossARestart() throws {
        let (world, ann, _) = try SimulatedNode.withAnnAndBob(seed: 1) {
            $0.limits.isRateLimited = true
        }
        for version in 1...3 as ClosedRange<UInt8> {
            #expect(add(version, by: ann, to: world) == nil)
        }
        world.stop()
        try #require(world.boot())
        #expect(add(3, by: ann, to: world) == nil)
        let refusal = try #require(add(4, by: ann, to: world))
        #expect(refusal.code == .rateLimited)
        world.machineClock.jump(milliseconds: Int64(try #require(refusal.retryAfterMs)))
        #expect(add(4, by: ann, to: world) == nil)
        world.stop()
    }

    @Test func aRecordNeedsItsSignatureAndAPointInEachKey() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 2)
        let (room, other) = (try world.group(of: [], by: ann), try world.group(of: [], by: ann))
        let good = keyEpoch(in: room, by: ann)
        #expect(post(good, in: room, by: ann, to: world) == .staleKeyEpoch)
        #expect(add(1, by: ann, to: world) == nil)
        var (forged, offCurve, keyless) = (good, good, good)
        forged.record[80] ^= 1
        offCurve.keys[0][64] ^= 1
        keyless.keys = []
        for wrong in [forged, offCurve, keyless, keyEpoch(in: other, by: ann)] {
            #expect(post(wrong, in: room, by: ann, to: world) == .invalidArgument)
        }
        #expect(post(good, in: room, by: bob, to: world) == .notFound)
        #expect(post(good, in: room, by: ann, to: world) == nil)
        world.stop()
    }

    @Test func withEncryptionOffOnlyWhatHasBegunGoesOn() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 3)
        let (room, plain) = (try world.group(of: [], by: ann), try world.group(of: [], by: ann))
        let first = keyEpoch(in: room, by: ann)
        #expect(add(1, by: ann, to: world) == nil)
        #expect(post(first, in: room, by: ann, to: world) == nil)
        world.stop()
        world.configure = { $0.offersEncryption = false }
        try #require(world.boot())
        #expect(add(1, by: bob, to: world)?.code == .permissionDenied)
        #expect(
            post(keyEpoch(in: plain, by: ann), in: plain, by: ann, to: world) == .permissionDenied)
        #expect(
            post(keyEpoch(after: first, in: room, by: ann), in: room, by: ann, to: world) == nil)
        #expect(add(2, by: ann, to: world) == nil)
        world.stop()
    }

    @Test func aSearchSkipsEncryptedMessagesAndSaysSo() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 5)
        let room = try world.group(of: [], by: ann)
        _ = world.send("earlier", to: .conversation(room), by: ann, cid: 1)
        let first = keyEpoch(in: room, by: ann)
        #expect(add(1, by: ann, to: world) == nil)
        #expect(post(first, in: room, by: ann, to: world) == nil)
        let hash = KnownKeys.hash(try #require(KeyEpochRecord(first.record)))
        let content = KnownKeys.content(under: hash, cid: .init(high: 1, low: 1))
        #expect(world.change(.send(content, to: .conversation(room), cid: 2), by: ann)?.sent != nil)
        let found = try world.search(SearchQuery(text: ""), for: ann)
        #expect(found.texts == ["earlier"] && found.isSealedNotSearched)
        #expect(try !world.search(SearchQuery(text: ""), for: bob).isSealedNotSearched)
        world.stop()
    }
}
