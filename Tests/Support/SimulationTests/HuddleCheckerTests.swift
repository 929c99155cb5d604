import ChatModel
import Simulation
import Testing

@Suite struct HuddleCheckerTests {
    private let ann = UserID(high: 1, low: 1)
    private let bob = UserID(high: 2, low: 2)
    private let group = ConversationID(high: 3, low: 3)
    private let cid = ClientMessageID(high: 4, low: 4)

    @Test func aMessageMustBeThereOnceAndForExactlyTheMembers() throws {
        let identity = UserIdentity(user: ann, identity: KnownKeys.identity(version: 1).identity)
        let first = KnownKeys.keyEpoch(after: nil, in: group, by: ann, for: [identity])
        let hash = KnownKeys.hash(try #require(KeyEpochRecord(first.record)))
        func problem(_ bodies: EntryBody...) -> String? {
            let start: [EntryBody] = [
                .membership(user: ann, change: .joined, role: .owner),
                .encryption(EncryptionChange(keyEpoch: 1)),
            ]
            let log = zip(EntrySequence(1)..., start + bodies).map {
                Entry(conversation: group, seq: $0, m: 0, cid: cid, from: ann, atMs: 1, body: $1)
            }
            return HuddleChecker(reader: ann, keyEpochs: [first])
                .problem(in: log, acknowledged: [cid: 3])
        }
        func message(under hash: [UInt8]) -> EntryBody {
            .message(Message(content: KnownKeys.content(under: hash, cid: cid), revision: 3))
        }
        let (good, join) = (
            message(under: hash), EntryBody.membership(user: bob, change: .joined, role: .member)
        )
        #expect(problem(good) == nil)
        #expect(problem() == "the message that was acknowledged as seq 3 is not there")
        #expect(problem(good, good) == "seq 4 repeats a message")
        #expect(problem(join, good) == "seq 4 is encrypted for others than the members")
        #expect(
            problem(message(under: KeyEpochRecord.noHash))
                == "seq 3 is not under the newest key epoch")
        #expect(problem(.encryption(.init(keyEpoch: 2))) == "key epoch 2 is not as it was posted")
    }
}
