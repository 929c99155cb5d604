import Bytes
import ChatModel
import Fuzz
import Testing

/// The layouts of end-to-end encryption, as far as they can be checked without cryptography.
@Suite struct EncryptionLayoutTests {
    private let conversation = ConversationID(high: 5, low: 6)

    private func users(_ count: Int) -> [UserID] {
        (0..<count).map { UserID(high: UInt64($0), low: 1) }
    }

    private func record(members count: Int) -> KeyEpochRecord {
        Samples.record(
            conversation, number: 0x0102_0304, after: Samples.hash(0xAA), by: users(1)[0],
            for: users(count))
    }

    @Test("The fields of a record lie at the offsets of the format")
    func offsets() {
        let record = record(members: 2)
        let bytes = record.bytes
        #expect(bytes.count == 102 + 2 * 146 + 64 && bytes[0] == 1 && bytes[101] == 2)
        #expect(Array(bytes[1..<17]) == conversation.bytes && bytes[17..<21] == [1, 2, 3, 4])
        #expect(Array(bytes[21..<53]) == Samples.hash(0xAA))
        #expect(Array(bytes[53..<69]) == users(1)[0].bytes)
        #expect(Array(bytes[69..<101]) == record.commitment)
        #expect(Array(bytes[248..<394]) == users(2)[1].bytes + Samples.identity(1).bytes)
        #expect(record.signedBytes == Array("magpie/1 epoch\0".utf8) + bytes[..<394])
        #expect(record.signature == Array(bytes[394...]))
    }

    @Test("A record that breaks one rule of the layout is refused")
    func refusals() {
        let good = record(members: 2).bytes
        func with(_ range: Range<Int>, _ bytes: some Collection<UInt8>) -> [UInt8] {
            var changed = good
            changed.replaceSubrange(range, with: bytes)
            return changed
        }
        let (first, second) = (Array(good[102..<248]), Array(good[248..<394]))
        let hundred = record(members: 100).bytes
        var tooMany = Array(hundred.dropLast(64)) + UserID(high: 100, low: 1).bytes
        tooMany += Samples.identity(1).bytes + hundred.suffix(64)
        tooMany[101] = 101
        let wrong: [String: [UInt8]] = [
            "version": with(0..<1, [2]), "number 0": with(17..<21, [0, 0, 0, 0]),
            "a signer who is not listed": with(53..<54, [9]), "no member": with(101..<394, [0]),
            "descending": with(102..<394, second + first), "twice": with(102..<394, first + first),
            "a compressed point": with(118..<119, [2]), "another": with(183..<184, [3]),
            "a byte more": good + [0], "101 members": tooMany,
        ]
        for (name, bytes) in wrong { #expect(KeyEpochRecord(bytes) == nil, "\(name)") }
        for length in good.indices { #expect(KeyEpochRecord(Array(good[..<length])) == nil) }
    }

    @Test("Any record comes back from its bytes, and changed bytes never trap", arguments: 1...20)
    func random(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        func bytes(_ count: Int) -> [UInt8] {
            (0..<count).map { _ in UInt8.random(in: 0...255, using: &random) }
        }
        let members = try (0..<Int.random(in: 1...100, using: &random)).map { _ in
            KeyEpochRecord.Member(
                user: UserID(hash: bytes(16)),
                identity: try #require(PublicIdentity([4] + bytes(64) + [4] + bytes(64))))
        }
        let (number, previous) = (UInt32.random(in: 1...UInt32.max, using: &random), bytes(32))
        let body = KeyEpochRecord.body(
            conversation: conversation, number: number, previousHash: previous,
            signer: members[0].user, commitment: bytes(32), members: members)
        let record = try #require(KeyEpochRecord(body + bytes(64)), "seed \(seed)")
        #expect(record.members == members.sorted { $0.user < $1.user }, "seed \(seed)")
        #expect(record.signer == members[0] && record.number == number, "seed \(seed)")
        #expect(record.previousHash == previous, "seed \(seed)")
        #expect(members.allSatisfy { record.identity(of: $0.user) == $0.identity }, "seed \(seed)")
        for _ in 0..<20 {
            var wrong = record.bytes
            wrong[Int.random(in: 0..<250, using: &random)] = bytes(1)[0]
            _ = FuzzTarget.encryptedLayout.run(wrong)
        }
    }

    @Test("Messages, identities, wrapped keys and key backups have only their lengths")
    func lengths() {
        func accepted(_ counts: some Sequence<Int>, _ accepts: ([UInt8]) -> Bool) -> [Int] {
            counts.filter { accepts([UInt8](repeating: 4, count: $0)) }
        }
        #expect(accepted(0...500) { PublicIdentity($0) != nil } == [130])
        #expect(accepted(0...500) { WrappedKey($0) != nil } == [125])
        let backups = accepted(0...500) {
            OwnIdentity(version: 1, identity: [], backup: $0).hasBackupLength
        }
        #expect(backups == Array(stride(from: 92, through: 396, by: 16)))
        let messages = accepted([1, 188, 189, 40_960, 40_961]) {
            EncryptedMessage([1] + $0.dropFirst()) != nil
        }
        #expect(messages == [189, 40_960])
        #expect(accepted([0, 189]) { EncryptedMessage($0) != nil } == [])
    }
}
